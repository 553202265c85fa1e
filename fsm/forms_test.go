package fsm

import (
	"testing"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

func signedBy(name string) model.Opt[model.SigningScheme] {
	return model.Some(model.SigningScheme{Scheme: name})
}

// INV fsm-stored-forms-stay.
func TestProfile_formStyle(t *testing.T) {
	t.Parallel()
	form := model.Some(model.ContentTypeForm)
	w, l, _ := newWriterAt(t, model.LevelThree)
	stored := model.ProfilePatch{ContentType: form, Signature: signedBy("twilio")}
	mustDo(t, l.s, CreateProfile{head(epoch), newProfile(stored.Apply(testProfile("default", "p")), nil)}, raiseTo(model.FeatureLevel))
	for i, step := range []struct {
		patch model.ProfilePatch
		want  string
	}{
		{model.ProfilePatch{RateLimit: model.Some(5)}, scheme.FormBrackets},
		{model.ProfilePatch{ContentType: model.Some(model.ContentTypeForm + "; charset=utf-8")}, scheme.FormBrackets},
		{model.ProfilePatch{Signature: signedBy("github")}, scheme.FormBrackets},
		{model.ProfilePatch{FormStyle: model.Some(scheme.FormRepeated)}, scheme.FormRepeated},
		{model.ProfilePatch{FormStyle: model.Null[string]()}, scheme.FormBrackets},
		{model.ProfilePatch{ContentType: model.Null[string]()}, ""},
		// From here on it has begun to send forms after the upgrade.
		{model.ProfilePatch{ContentType: form}, scheme.FormJSON},
		{model.ProfilePatch{Signature: signedBy("twilio")}, scheme.FormRepeated},
		{model.ProfilePatch{Transform: model.Some("payload")}, scheme.FormBrackets},
		{model.ProfilePatch{FormStyle: model.Some(scheme.FormJSON)}, scheme.FormJSON},
		{model.ProfilePatch{FormStyle: model.Null[string](), Transform: model.Null[string]()}, scheme.FormRepeated},
		{model.ProfilePatch{Signature: signedBy("stripe")}, ""},
	} {
		if got := patched(t, w, step.patch).Effective().FormStyle; got != step.want {
			t.Errorf("step %d: got %q, want %q", i, got, step.want)
		}
	}
	if _, err := w.UpdateProfile(t.Context(), actor, "default", "p", model.ProfilePatch{FormStyle: model.Some("json")}); model.CodeOf(err) != model.CodeInvalid {
		t.Errorf("an unknown style: %v", err)
	}
}

// Deliveries without a profile follow the default scheme, unless that was stored below level four.
func TestDefaults_formStyle(t *testing.T) {
	t.Parallel()
	w, l, _ := newWriterAt(t, model.LevelThree)
	mustDo(t, l.s, SetDefaults{head(epoch), model.ProfileDefaults{Signing: model.SigningScheme{Scheme: "twilio"}}}, raiseTo(model.FeatureLevel))
	for i, step := range []struct {
		scheme, agent, want string
	}{
		{"twilio", "b", ""},
		{"github", "b", scheme.FormJSON},
		{"github", "c", scheme.FormJSON},
		{"", "", ""},
	} {
		to := model.ProfileDefaults{Signing: model.SigningScheme{Scheme: step.scheme}, UserAgent: step.agent}
		if err := (Defaults{w}).Set(t.Context(), actor, to); err != nil {
			t.Fatal(err)
		}
		if got, err := (Defaults{w}).Get(); err != nil || got.FormStyle() != step.want || got.Version() != to.Version() {
			t.Errorf("step %d: got %+v, %v, want %q", i, got, err, step.want)
		}
	}
}

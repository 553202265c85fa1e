package fsm

import (
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// INV fsm-endpoint-seen: whatever overtakes a change of an endpoint, also on objects that the change
// leaves alone, has it refused.
func TestTogether_endpointSeen(t *testing.T) {
	t.Parallel()
	h := head(epoch)
	for name, tc := range map[string]struct {
		first Command
		code  model.Code
	}{
		"profile changed":      {UpdateProfile{h, "default", "p", model.ProfilePatch{RateLimit: model.Some(5)}}, model.CodeChanged},
		"subscription added":   {CreateSubscription{h, testSub("default", "y", "p"), nil}, model.CodeChanged},
		"subscription changed": {ReplaceSubscription{h, testSub("default", "x", "p")}, model.CodeChanged},
		"subscription moved":   {ReplaceSubscription{h, testSub("default", "x", "q")}, model.CodeChanged},
		"subscription deleted": {DeleteSubscription{h, "default", "SMS", "x"}, model.CodeChanged},
		"another endpoint":     {CreateSubscription{h, testSub("default", "y", "q"), nil}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, l, _ := newWriter(t)
			mustDo(t, l.s, CreateProfile{h, newProfile(testProfile("default", "q"), nil)},
				CreateSubscription{h, testSub("default", "x", ""), new(newProfile(testProfile("default", "p"), nil))})
			p, _ := l.s.Profile("default", "p")
			x, _ := l.s.Subscription("default", "SMS", "x")
			l.before = func() { mustDo(t, l.s, tc.first) }
			_, err := w.Together(t.Context(), actor, []model.ObjectChange{
				{Account: "default", ID: "p", Seen: model.EndpointVersion(p, []model.Subscription{x}), Endpoint: true},
				{Subscription: new(testSub("default", "new", "p"))},
			}, nil, false)
			if _, missing := l.s.Subscription("default", "SMS", "new"); model.CodeOf(err) != tc.code || (missing == nil) != (err == nil) {
				t.Errorf("got %v, want %q; reading the new subscription: %v", err, tc.code, missing)
			}
		})
	}
}

func TestProfile_description(t *testing.T) {
	t.Parallel()
	w, l, _ := newWriter(t)
	mustDo(t, l.s, CreateProfile{head(epoch), newProfile(testProfile("default", "p"), nil)})
	describe := func(text string) model.Code {
		_, err := w.UpdateProfile(t.Context(), actor, "default", "p", model.ProfilePatch{Description: model.Some(text)})
		return model.CodeOf(err)
	}
	longest := strings.Repeat("ž\n", model.MaxProfileDescription/2)
	for text, want := range map[string]model.Code{longest: "", longest + "x": model.CodeInvalid, "a\x00b": model.CodeInvalid} {
		if got := describe(text); got != want {
			t.Errorf("%.10q of %d bytes: got %q, want %q", text, len(text), got, want)
		}
	}
	if p, err := l.s.Profile("default", "p"); err != nil || p.Description != longest {
		t.Errorf("stored %q: %v", p.Description, err)
	}
	if found, err := l.s.ListProfiles("default", model.ProfileFilter{Search: "Ž"}, 0, 1); err != nil || found.Total != 1 {
		t.Errorf("a search finds %d profiles: %v", found.Total, err)
	}
}

package model

import (
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// A field of the patch whose name or type differs from that of the profile would be dropped silently.
func TestProfilePatch_everyFieldApplies(t *testing.T) {
	t.Parallel()
	for f := range reflect.TypeFor[ProfilePatch]().Fields() {
		if f.Name == "Enabled" || f.Name == "Retry" || f.Name == "SealedHeaders" { // Apply has rules for them
			continue
		}
		value, _ := f.Type.FieldByName("Value")
		if target, _ := reflect.TypeFor[Profile]().FieldByName(f.Name); target.Type == nil || target.Type != value.Type {
			t.Errorf("ProfilePatch.%s is %v, but Profile has no such field of type %v", f.Name, f.Type, value.Type)
		}
	}
}

func TestProfileFields(t *testing.T) {
	t.Parallel()
	for _, f := range ProfileFields() {
		v := f.Of(&Profile{})
		if !v.IsValid() || !f.In(&ProfilePatch{}).IsValid() {
			t.Fatalf("%s: Profile and ProfilePatch must both have the field %s", f.Name, f.goName)
		}
		number, text := v.Type() == reflect.TypeFor[int]() && f.Min > 0 && f.Max >= f.Min, v.Type() == reflect.TypeFor[string]() && f.check != nil
		if f.Plain && !number && !text {
			t.Errorf("%s: a plain field is an int with Min above 0 and Max, or a string with a check", f.Name)
		}
	}
}

func TestProfilePatch_Apply(t *testing.T) {
	t.Parallel()
	sealed := map[string]Sealed{"Token": {1}}
	old := Profile{ID: "p", URL: "https://a.example", WindowSize: 30, RateLimit: 5, Retry: &Retry{Policy: RetryStandard}, SealedHeaders: sealed, Disabled: true, DisabledReason: ReasonGone}
	for name, tt := range map[string]struct {
		patch ProfilePatch
		want  func(p *Profile)
	}{
		"absent fields stay": {ProfilePatch{SealedHeaders: map[string]Sealed{}}, func(*Profile) {}},
		"values replace": {
			ProfilePatch{URL: Some("https://b.example"), Retry: Some(Retry{Policy: RetryInfobip})},
			func(p *Profile) { p.URL, p.Retry = "https://b.example", &Retry{Policy: RetryInfobip} },
		},
		"null clears":                    {ProfilePatch{WindowSize: Null[int](), Retry: Null[Retry]()}, func(p *Profile) { p.WindowSize, p.Retry = 0, nil }},
		"headers take their sealed ones": {ProfilePatch{Headers: Null[map[string]string]()}, func(p *Profile) { p.SealedHeaders = nil }},
		"null enables":                   {ProfilePatch{Enabled: Null[bool]()}, func(p *Profile) { p.Disabled, p.DisabledReason = false, "" }},
		"the switch ends the reason":     {ProfilePatch{Enabled: Some(false)}, func(p *Profile) { p.DisabledReason = "" }},
		"the switch brings a reason":     {ProfilePatch{Enabled: Some(false), DisabledReason: Some("x")}, func(p *Profile) { p.DisabledReason = "x" }},
	} {
		want := old
		tt.want(&want)
		if diff := cmp.Diff(want, tt.patch.Apply(old)); diff != "" {
			t.Errorf("%s: (-want +got)\n%s", name, diff)
		}
	}
}

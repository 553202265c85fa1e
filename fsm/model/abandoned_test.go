package model

import (
	"testing"
	"time"
)

func TestAbandoned(t *testing.T) {
	t.Parallel()
	a := Abandoned{URL: "https://a", Days: 5}
	for name, change := range map[string]func(*Profile){
		"":          func(*Profile) {},
		"moved":     func(p *Profile) { p.URL = "https://b" },
		"polled":    func(p *Profile) { p.Delivery = DeliveryPull },
		"recreated": func(p *Profile) { p.CreatedIndex++ },
		"paused":    func(p *Profile) { p.Paused = true },
		"resumed":   func(p *Profile) { p.ResumedAt = time.Unix(1, 0) },
	} {
		p := Profile{URL: a.URL}
		change(&p)
		if a.Is(&p) != (name == "") {
			t.Errorf("%q: Is = %v", name, a.Is(&p))
		}
	}
	for given, want := range map[string]string{a.Reason(): a.Reason(), a.Reason() + " and more": a.Reason(), "other": ReasonGone} {
		if got := CopiedReason(given); got != want {
			t.Errorf("%q is copied as %q", given, got)
		}
	}
}

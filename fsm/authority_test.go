package fsm

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

func authority(subject string, size int) model.CACertificate {
	return model.CACertificate{Subject: subject, ValidUntil: epoch, DER: make([]byte, size)}
}

// The authorities of a profile and the rate of a key are kept, cleared, audited and
// bounded.
func TestWriter_authoritiesAndRate(t *testing.T) {
	t.Parallel()
	w, l, _ := newWriter(t)
	s, by, ctx := l.s, model.Actor{Name: "system"}, t.Context()
	draft := func(id string, cas ...model.CACertificate) model.ProfileDraft {
		p := testProfile("default", id)
		p.CACertificates = cas
		return model.ProfileDraft{Profile: p}
	}
	patch := func(cas ...model.CACertificate) model.ProfilePatch {
		return model.ProfilePatch{CACertificates: model.Some(cas)}
	}
	k := testKey("default", "k", model.ScopeEventsWrite)
	corp := authority("CN=Corp", 9)
	refused := func(code model.Code, field string, err error) {
		t.Helper()
		e, _ := errors.AsType[*model.Error](err)
		if e == nil || e.Code != code || !strings.Contains(fmt.Sprint(e.Violations(), e.Field), field) {
			t.Errorf("%v, want %s of %s", err, code, field)
		}
	}
	update := func(p model.ProfilePatch) error {
		_, err := w.UpdateProfile(ctx, by, "default", "p", p)
		return err
	}
	updateKey := func(p model.KeyPatch) error {
		_, err := w.UpdateKey(ctx, by, "default", "k", p)
		return err
	}

	if _, err := w.CreateProfile(ctx, by, draft("p")); err != nil {
		t.Fatal(err)
	}
	if _, err := w.CreateKey(ctx, by, k); err != nil {
		t.Fatal(err)
	}
	if err := update(patch(corp, authority("CN=Next", 1))); err != nil {
		t.Fatal(err)
	}
	audit, err := s.ListAudit("default", 0, 1)
	if err != nil {
		t.Fatal(err)
	}
	day := epoch.UTC().Format("2006-01-02")
	if got := audit.Items[0].Changes[0]; got.After != "CN=Corp, valid until "+day+"; CN=Next, valid until "+day {
		t.Errorf("audit: %+v", got)
	}
	if err := s.View(func(v model.View) error {
		n := 0
		for p := range v.Trusting() {
			n += len(p.CACertificates)
		}
		if n != 2 {
			t.Errorf("%d authorities", n)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}

	many := make([]model.CACertificate, model.MaxCACertificates+1)
	for i := range many {
		many[i] = authority("CN=x", model.MaxCABytes/model.MaxCACertificates)
	}
	if err := update(patch(many[1:]...)); err != nil {
		t.Errorf("at both limits: %v", err)
	}
	refused(model.CodeInvalid, "caCertificates", update(patch(authority("CN=large", model.MaxCABytes+1))))
	for i := range many {
		many[i].DER = many[i].DER[:1]
	}
	refused(model.CodeInvalid, "at most 32 certificates", update(patch(many...)))
	if err := update(model.ProfilePatch{CACertificates: model.Null[[]model.CACertificate]()}); err != nil {
		t.Error(err)
	}
	if p, err := s.Profile("default", "p"); err != nil || p.CACertificates != nil {
		t.Errorf("not cleared: %+v, %v", p, err)
	}

	if err := updateKey(model.KeyPatch{RequestRate: model.Some(model.MaxRequestRate)}); err != nil {
		t.Error(err)
	}
	refused(model.CodeInvalid, "requestRate", updateKey(model.KeyPatch{RequestRate: model.Some(model.MaxRequestRate + 1)}))
	refused(model.CodeInvalid, "requestRate", updateKey(model.KeyPatch{RequestRate: model.Some(-1)}))
	if got, err := s.Key("k"); err != nil || got.RequestRate != model.MaxRequestRate {
		t.Errorf("%+v, %v", got, err)
	}
}

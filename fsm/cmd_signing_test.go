package fsm

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// Signing secrets follow the generation of their owner, whatever else of it changes,
// and those that were replaced sign on as long as was asked for. The audit log says
// who rotated and who looked, and no secret.
func TestWriter_signing(t *testing.T) {
	t.Parallel()
	w, l, sealer := newWriter(t)
	s := l.s
	ctx, by := t.Context(), model.Actor{Name: "key:root", From: "192.0.2.1", RequestID: "q"}
	if _, err := w.CreateAccount(ctx, by, model.Account{ID: "a"}); err != nil {
		t.Fatal(err)
	}
	if _, err := w.CreateProfile(ctx, by, model.ProfileDraft{Profile: testProfile("a", "p")}); err != nil {
		t.Fatal(err)
	}
	secrets := func(profileID string) model.SigningSecrets {
		t.Helper()
		owner, err := s.SigningOwner("a", profileID)
		if err != nil {
			t.Fatal(err)
		}
		out, err := sealer.SigningSecrets(owner)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	first := secrets("p") // there is one already
	for _, profileID := range []string{"p", ""} {
		before, until := secrets(profileID), epoch.Add(24*time.Hour)
		got, err := w.RotateSigning(ctx, by, "a", profileID, model.SuppliedSecret{}, until)
		if err != nil || got.Generation != 1 || !got.PreviousUntil.Equal(until) {
			t.Fatalf("rotated to %+v, %v", got, err)
		}
		if err := w.AuditSigning(ctx, by, "a", profileID); err != nil {
			t.Fatal(err)
		}
		now := secrets(profileID)
		if now.Secret == before.Secret || now.Previous != before.Secret || !now.PreviousUntil.Equal(until) {
			t.Errorf("of %q: the secrets after the rotation do not follow those before", profileID)
		}
		object := profileID
		if object == "" {
			object = "a"
		}
		page, err := s.ListAudit("a", 0, 2)
		if err != nil || len(page.Items) != 2 {
			t.Fatalf("the log of the account: %+v, %v", page, err)
		}
		for i, verb := range []string{".reveal", ".rotate"} {
			if r := page.Items[i]; !strings.HasSuffix(r.Action, verb) || r.Object != object || r.Actor != by.Name || r.ActorFrom != by.From {
				t.Errorf("record %d is %+v", i, r)
			}
		}
	}
	if c := mustAudit(t, s, "a", "profile.rotate").Changes; len(c) != 1 || c[0].Member != "signing" || c[0].After != `{"generation":1,"rotatedAt":"2026-01-02T03:04:05.001Z","previousRotatedAt":"2026-01-02T03:04:05.001Z","previousUntil":"2026-01-03T03:04:05Z"}` {
		t.Errorf("the record of the rotation has the changes %+v", c)
	}
	rotated := secrets("p")
	if _, err := w.UpdateProfile(ctx, by, "a", "p", model.ProfilePatch{URL: model.Some("https://other.test/")}); err != nil {
		t.Fatal(err)
	}
	if secrets("p") != rotated {
		t.Error("another URL changed the secret")
	}
	if _, err := w.DeleteProfile(ctx, by, "a", "p"); err != nil {
		t.Fatal(err)
	}
	if _, err := w.CreateProfile(ctx, by, model.ProfileDraft{Profile: testProfile("a", "p")}); err != nil {
		t.Fatal(err)
	}
	if again := secrets("p"); again.Secret == first.Secret || !again.Previous.IsZero() {
		t.Error("a profile that is created again has the secret of the one before")
	}
}

func mustAudit(tb testing.TB, s *Store, account, action string) model.AuditRecord {
	tb.Helper()
	page, err := s.ListAudit(account, 0, model.MaxPageSize)
	if err != nil {
		tb.Fatal(err)
	}
	for _, r := range page.Items {
		if r.Action == action {
			return r
		}
	}
	tb.Fatalf("no record of %s", action)
	return model.AuditRecord{}
}

// A restored backup takes the generation back. From feature level 3 on the same rotation at a
// later time gives another secret.
func TestWriter_signingAfterRestore(t *testing.T) {
	t.Parallel()
	for level, repeats := range map[uint64]bool{model.LevelTwo: true, model.LevelThree: false, model.FeatureLevel: false} {
		first, _, sealer := newWriterAt(t, level)
		restored, _, _ := newWriterAt(t, level)
		rotate := func(w *Writer, at, until time.Time) model.SigningSecrets {
			t.Helper()
			w.o.Now = func() time.Time { return at }
			s, err := w.RotateSigning(t.Context(), actor, "default", "", model.SuppliedSecret{}, until)
			if err != nil {
				t.Fatal(err)
			}
			out, err := sealer.SigningSecrets(model.SigningOwner{Account: "default", Signing: s})
			if err != nil {
				t.Fatal(err)
			}
			return out
		}
		leaked := rotate(first, epoch.Add(time.Minute), time.Time{})
		if next := rotate(first, epoch.Add(2*time.Minute), epoch.Add(time.Hour)); next.Previous != leaked.Secret {
			t.Errorf("level %d: the previous secret does not go on signing", level)
		}
		if got := rotate(restored, epoch.Add(3*time.Minute), time.Time{}); (got.Secret == leaked.Secret) != repeats {
			t.Errorf("level %d: the secret repeats: %t", level, !repeats)
		}
	}
}

// Nor does a profile that is created again after a restore get the secret of its lost namesake.
func TestSigning_namesakeAfterRestore(t *testing.T) {
	t.Parallel()
	for level, repeats := range map[uint64]bool{model.LevelTwo: true, model.LevelThree: false, model.FeatureLevel: false} {
		var made [2]model.Signing
		for i := range made {
			s := newStoreAt(t, level)
			mustDo(t, s, bootstrap())
			mustDo(t, s, CreateProfile{Header: head(epoch.Add(time.Duration(i) * time.Minute)), NewProfile: NewProfile{Profile: testProfile("default", "p")}})
			p, err := s.Profile("default", "p")
			if err != nil {
				t.Fatal(err)
			}
			made[i] = p.Signing
		}
		if (made[0] == made[1]) != repeats {
			t.Errorf("level %d: the secrets are derived from %+v", level, made)
		}
	}
}

// A supplied secret is proposed only sealed, and replaces the current one
// unless it is that one.
func TestWriter_suppliedSigningSecret(t *testing.T) {
	t.Parallel()
	w, l, sealer := newWriter(t)
	ctx, by := t.Context(), model.Actor{Name: "key:root"}
	supplied := func(text string) model.SuppliedSecret {
		return model.NewSuppliedSecret(model.NewSecret(text), "", &model.Violations{})
	}
	ok := func(_ any, err error) {
		t.Helper()
		if err != nil || bytes.Contains(l.last, []byte("canary")) {
			t.Fatalf("%v, proposed %s", err, l.last)
		}
	}
	has := func(secret, previous string) {
		t.Helper()
		owner, err := l.s.SigningOwner("a", "p")
		ok(nil, err)
		if got, err := sealer.SigningSecrets(owner); err != nil || got.Secret.Reveal() != secret || got.Previous.Reveal() != previous {
			t.Errorf("got %s and %s, want %s and %s: %v", got.Secret.Reveal(), got.Previous.Reveal(), secret, previous, err)
		}
	}
	ok(w.CreateAccount(ctx, by, model.Account{ID: "a"}))
	p := testProfile("a", "p")
	p.SigningSecret = supplied("canary 1")
	ok(w.CreateProfile(ctx, by, model.ProfileDraft{Profile: p}))
	ok(w.RotateSigning(ctx, by, "a", "p", supplied("canary 2"), epoch.Add(time.Hour)))
	has("canary 2", "canary 1")
	ok(w.UpdateProfile(ctx, by, "a", "p", model.ProfilePatch{SigningSecret: model.Some(supplied("canary 2")), URL: model.Some("https://elsewhere.example/")}))
	has("canary 2", "canary 1")
	ok(w.UpdateProfile(ctx, by, "a", "p", model.ProfilePatch{SigningSecret: model.Some(supplied("canary 3"))}))
	has("canary 3", "")
	log, err := l.s.ListAudit("a", 0, model.MaxPageSize)
	if text := fmt.Sprintf("%+v", log); err != nil || strings.Contains(text, "sealed") || !strings.Contains(text, "Member:"+memberSentTo) {
		t.Errorf("%s, %v", text, err)
	}
}

func TestWriter_auditSignings(t *testing.T) {
	t.Parallel()
	w, l, _ := newWriter(t)
	if err := w.AuditSignings(t.Context(), actor, "default", []string{"p", "q"}); err != nil {
		t.Fatal(err)
	}
	page, err := l.s.ListAudit("default", 0, 2)
	if err != nil {
		t.Fatal(err)
	}
	for i, id := range []string{"q", "p"} {
		if r := page.Items[i]; r.Action != "profile.reveal" || r.Object != id || r.Actor != actor.Name {
			t.Errorf("record %d is %+v", i, r)
		}
	}
}

package fsm

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

const headerCanary = "canary-of-a-header"

func withHeaders(id string) model.Profile {
	p := testProfile("default", id)
	p.Headers = map[string]string{"Authorization": "Bearer " + headerCanary, "x-api-key": "", "X-Shop": "north"}
	return p
}

func wantHeaders(t *testing.T, s *Store, sealer *seal.Sealer, id string, want map[string]string) {
	t.Helper()
	p, err := s.Profile("default", id)
	if err != nil || len(p.UnsealedHeaders()) > 0 {
		t.Fatalf("%s has %v in the clear: %v", id, p.UnsealedHeaders(), err)
	}
	if p, err = p.Opened(sealer.Open); err != nil || !maps.Equal(p.Headers, want) {
		t.Errorf("%s has the headers %v, %v, want %v", id, p.Headers, err, want)
	}
}

// INV fsm-secret-headers-sealed, for every way of writing a profile.
func TestWriter_sealsHeaders(t *testing.T) {
	t.Parallel()
	given := withHeaders("").Headers
	patch := model.ProfilePatch{Headers: model.Some(given)}
	together := func(ctx context.Context, w *Writer, c model.ObjectChange) error {
		c.Entity, c.Account = model.EntityProfile, "default"
		_, err := w.Together(ctx, actor, []model.ObjectChange{c}, nil, false)
		return err
	}
	for name, write := range map[string]func(context.Context, *Writer) (string, error){
		"create": func(ctx context.Context, w *Writer) (string, error) {
			_, err := w.CreateProfile(ctx, actor, model.ProfileDraft{Profile: withHeaders("new")})
			return "new", err
		},
		"with a subscription": func(ctx context.Context, w *Writer) (string, error) {
			_, err := w.CreateSubscription(ctx, actor, model.SubscriptionDraft{Subscription: testSub("default", "s", ""), Profile: &model.ProfileDraft{Profile: withHeaders("new")}})
			return "new", err
		},
		"update": func(ctx context.Context, w *Writer) (string, error) {
			_, err := w.UpdateProfile(ctx, actor, "default", "p", patch)
			return "p", err
		},
		"create together": func(ctx context.Context, w *Writer) (string, error) {
			return "new", together(ctx, w, model.ObjectChange{ID: "new", Profile: new(withHeaders("new"))})
		},
		"update together": func(ctx context.Context, w *Writer) (string, error) {
			return "p", together(ctx, w, model.ObjectChange{ID: "p", ProfilePatch: &patch})
		},
	} {
		for _, raised := range []bool{false, true} {
			w, l, sealer := newWriter(t)
			mustDo(t, l.s, SetFeatureLevel{head(epoch), model.LevelTwo}, CreateProfile{head(epoch), newProfile(testProfile("default", "p"), nil)})
			if raised { // and this node does not know yet
				l.elsewhere = func() error { return do(t, l.s, SetFeatureLevel{head(epoch), model.LevelThree}) }
			}
			id, err := write(t.Context(), w)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			file, err := os.ReadFile(l.s.o.Path)
			if err != nil {
				t.Fatal(err)
			}
			for what, b := range map[string][]byte{"command": l.last, "backup": snapshotOf(t, l.s), "file": file} {
				if bytes.Contains(b, []byte(headerCanary)) == raised || bytes.Contains(b, []byte("sealedHeaders")) != raised {
					t.Errorf("%s, level three %t: the %s has the header in the other form", name, raised, what)
				}
			}
			if raised {
				wantHeaders(t, l.s, sealer, id, given)
			}
		}
	}
	if !maps.Equal(given, withHeaders("").Headers) {
		t.Errorf("the caller's headers became %v", given)
	}
}

func TestWriter_changesSealedHeaders(t *testing.T) {
	t.Parallel()
	w, l, sealer := newWriter(t)
	mustDo(t, l.s, SetFeatureLevel{head(epoch), model.LevelThree})
	if _, err := w.CreateProfile(t.Context(), actor, model.ProfileDraft{Profile: withHeaders("p")}); err != nil {
		t.Fatal(err)
	}
	type headers = map[string]string
	set := func(h headers) model.ProfilePatch { return model.ProfilePatch{Headers: model.Some(h)} }
	first := withHeaders("p").Headers
	for _, tc := range []struct {
		name          string
		patch         model.ProfilePatch
		want          headers
		changes       bool
		auditedHeader bool
	}{
		{"the same", set(first), first, false, false},
		{"another member", model.ProfilePatch{Paused: model.Some(true)}, first, true, false},
		{"the mask", set(headers{"Authorization": model.SecretMask, "x-api-key": "", "X-Shop": "north"}), first, false, false},
		{"fewer", set(headers{"Authorization": "one"}), headers{"Authorization": "one"}, true, true},
		{"another value", set(headers{"Authorization": "two"}), headers{"Authorization": "two"}, true, true},
		{"no secret", set(headers{"X-Shop": "south"}), headers{"X-Shop": "south"}, true, true},
		{"again", set(first), first, true, true},
		{"none", model.ProfilePatch{Headers: model.Null[headers]()}, nil, true, true},
	} {
		plan, err := w.Together(t.Context(), actor, []model.ObjectChange{{Entity: model.EntityProfile, Account: "default", ID: "p", ProfilePatch: &tc.patch}}, nil, true)
		if err != nil || len(plan) > 0 != tc.changes {
			t.Errorf("%s: the plan is %+v, %v", tc.name, plan, err)
		}
		if _, err := w.UpdateProfile(t.Context(), actor, "default", "p", tc.patch); err != nil {
			t.Fatalf("%s: %v", tc.name, err)
		}
		wantHeaders(t, l.s, sealer, "p", tc.want)
		log, err := l.s.ListAudit("default", 0, 1)
		record := string(encodeRow(log.Items))
		if err != nil || strings.Contains(record, `"headers"`) != tc.auditedHeader || strings.Contains(record, "sealed") {
			t.Errorf("%s: the audit log has %s, %v", tc.name, record, err)
		}
	}
	if bytes.Contains(snapshotOf(t, l.s), []byte("sealedHeaders")) {
		t.Error("envelopes are left without their headers")
	}
	for value, want := range map[string]model.Code{strings.Repeat("é", model.MaxHeaderValue): "", strings.Repeat("é", model.MaxHeaderValue+1): model.CodeInvalid, "a\r\nb": model.CodeInvalid} {
		if _, err := w.UpdateProfile(t.Context(), actor, "default", "p", set(headers{"Cookie": value})); model.CodeOf(err) != want {
			t.Errorf("a value of %d bytes: %v", len(value), err)
		}
	}
	if _, err := w.UpdateProfile(t.Context(), actor, "default", "p", set(headers{"X-New-Key": model.SecretMask})); model.CodeOf(err) != model.CodeInvalid {
		t.Errorf("the mask for a header that is not stored: %v", err)
	}
	if _, err := w.UpdateProfile(t.Context(), actor, "default", "none", set(first)); model.CodeOf(err) != model.CodeNotFound {
		t.Errorf("no profile: %v", err)
	}
}

func TestWriter_SealStoredHeaders(t *testing.T) {
	t.Parallel()
	w, l, sealer := newWriter(t)
	h, s := head(epoch), l.s
	for i := range maxSealedRows + 1 { // the audit log has their values too
		mustDo(t, s, CreateProfile{h, newProfile(withHeaders(fmt.Sprint("p", i)), nil)})
	}
	if _, _, err := w.SealStoredHeaders(t.Context()); model.CodeOf(err) != model.CodeConflict {
		t.Errorf("below level three: %v", err)
	}
	mustDo(t, s, SetFeatureLevel{h, model.LevelThree})
	if err := do(t, s, SealHeaders{Header: h, Records: make([][]byte, maxSealedRows+1)}); model.CodeOf(err) != model.CodeLimit {
		t.Errorf("too many rows: %v", err)
	}
	before, _ := s.Profile("default", "p2")
	audit, _ := s.ListAudit("default", 1, model.MaxPageSize)
	same := []model.ObjectChange{{Entity: model.EntityProfile, Account: "default", ID: "p2", Seen: before.Version(), ProfilePatch: &model.ProfilePatch{Headers: model.Some(before.Headers)}}}
	wantNoPlan := func() {
		t.Helper()
		if plan, err := w.Together(t.Context(), actor, same, nil, true); err != nil || len(plan) > 0 {
			t.Errorf("the plan is %+v, %v", plan, err)
		}
	}
	wantNoPlan()
	if err := w.MaskStoredHeaders(t.Context()); err != nil {
		t.Fatal(err)
	}
	if now, _ := s.ListAudit("default", 1, model.MaxPageSize); !cmp.Equal(audit, now) {
		t.Errorf("the audit log reads differently:\n%s", cmp.Diff(audit, now))
	}
	edited := map[string]string{"Authorization": "edited"}
	l.before = func() { // between the look and the command
		if _, err := w.UpdateProfile(t.Context(), actor, "default", "p0", model.ProfilePatch{Headers: model.Some(edited)}); err != nil {
			t.Error(err)
		}
		mustDo(t, s, UpdateProfile{h, "default", "p1", model.ProfilePatch{RateLimit: model.Some(5)}})
	}
	for _, want := range [][2]int{{maxSealedRows - 1, 2}, {1, 0}, {0, 0}} {
		if sealed, left, err := w.SealStoredHeaders(t.Context()); err != nil || [2]int{sealed, left} != want {
			t.Fatalf("sealed %d and left %d, %v, want %v", sealed, left, err, want)
		}
	}
	wantHeaders(t, s, sealer, "p0", edited)
	wantHeaders(t, s, sealer, "p1", before.Headers)
	if after, _ := s.Profile("default", "p2"); !cmp.Equal(before, w.opened(after)) {
		t.Errorf("the profile has changed:\n%s", cmp.Diff(before, w.opened(after)))
	}
	wantNoPlan()
	backup, restored := snapshotOf(t, s), newStore(t)
	if err := restore(restored, backup); err != nil || bytes.Contains(backup, []byte(headerCanary)) {
		t.Errorf("the backup has a value in the clear, or: %v", err)
	}
	wantHeaders(t, restored, sealer, "p2", before.Headers)

	// An account whose data key does not open keeps its profile as it is, and holds up nobody.
	lost := withHeaders("p")
	lost.Account = "a"
	mustDo(t, s, CreateAccount{h, testAccount("a")}, CreateProfile{h, newProfile(lost, nil)}, CreateProfile{h, newProfile(withHeaders("late"), nil)})
	if sealed, left, err := w.SealStoredHeaders(t.Context()); err != nil || sealed != 1 || left != 1 {
		t.Errorf("sealed %d and left %d, %v", sealed, left, err)
	}
}

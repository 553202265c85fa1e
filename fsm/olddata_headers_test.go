package fsm

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/fsm/model"
)

// These tests seal the headers that releases 0.1 and 0.2 stored in plain text.

func TestWriter_SealStoredHeaders(t *testing.T) {
	t.Parallel()
	w, l, sealer := newWriterAt(t, 0)
	h, s := head(epoch), l.s
	for i := range maxSealedRows + 1 { // the audit log has their values too
		mustDo(t, s, CreateProfile{h, newProfile(withHeaders(fmt.Sprint("p", i)), nil)})
	}
	mustDo(t, s, SetFeatureLevel{h, model.FeatureLevel})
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
	backup, restored := snapshotOf(t, s), newStoreAt(t, 0)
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

package fsm

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/fsm/model"
)

// These tests erase the events of accounts that releases 0.1 and 0.2 deleted.

// INV fsm-erasure-spares-namesake.
func TestErasure_ofDeletedAccounts(t *testing.T) {
	t.Parallel()
	w, l, _ := newWriterAt(t, 0)
	e, s := Erasures{w}, l.s
	h, later := head(epoch), head(epoch.Add(time.Hour))
	for _, id := range []string{"gone", "again"} {
		mustDo(t, s, CreateAccount{h, testAccount(id)}, CreateUser{h, testUser(id, "u")}, DeleteAccount{h, id})
	}
	mustDo(t, s, CreateAccount{later, testAccount("again")}, CreateAccount{h, testAccount("a")})
	if err := do(t, s, startOf("a", "x")); model.CodeOf(err) != model.CodeConflict || len(unfinished(t, e)) != 0 {
		t.Errorf("below the level: %v", err)
	}
	mustDo(t, s, SetFeatureLevel{h, model.FeatureLevel}, TidyAuditLogs{Header: h, Close: []string{"gone", "again"}})
	for range 2 {
		if err := e.EraseDeleted(t.Context(), []string{"default", "a", "gone", "again"}); err != nil {
			t.Fatal(err)
		}
	}
	mustDo(t, s, CreateAccount{h, testAccount("gone")}, startOf("a", "x"), DeleteAccount{h, "a"}, CreateAccount{h, testAccount("a")})
	got := map[string]time.Time{}
	for _, x := range unfinished(t, e) {
		got[x.Account+" "+x.Of] = x.Before
	}
	if d := cmp.Diff(map[string]time.Time{"default gone": {}, "default again": later.At, "default a": {}}, got); d != "" || len(unfinished(t, e)) != 3 {
		t.Errorf("jobs (-want +got):\n%s", d)
	}
	for _, id := range []string{"gone", "a"} {
		a, _ := s.Account(id)
		if p, _ := e.List(id, 0, 1); a.EventName() == id || p.Total != 0 {
			t.Errorf("the new %s is called %s and has %d jobs", id, a.EventName(), p.Total)
		}
	}
	if err := do(t, s, startOf("a", "y")); model.CodeOf(err) != model.CodeNotFound {
		t.Errorf("a job for the predecessor: %v", err)
	}
}

package fsm

import (
	"slices"
	"strings"
	"testing"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// These tests read audit logs as releases 0.1 and 0.2 wrote them.

// Secret headers of a profile are masked when a record is made, and those that
// release 0.1 stored in clear when they are read.
func TestAudit_headers(t *testing.T) {
	t.Parallel()
	s := seededAt(t, 0)
	stored := func() (text string) {
		t.Helper()
		err := s.view(func(tx *bbolt.Tx) error {
			for _, v := range scanBack(tx, bAudit, prefix("default")) {
				text = string(v)
				return nil
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	p := testProfile("default", "old")
	p.Headers = map[string]string{"Authorization": "Bearer CANARY", "X-Shop": "orders"}
	for _, level := range []uint64{0, model.FeatureLevel} {
		if level > 0 {
			mustDo(t, s, SetFeatureLevel{head(epoch), level})
			p.ID = "new"
		}
		mustDo(t, s, CreateProfile{head(epoch), NewProfile{Profile: p}})
		if shown := strings.Contains(stored(), "CANARY"); shown != (level == 0) {
			t.Errorf("at level %d the record is stored as %s", level, stored())
		}
		want := model.AuditChange{Object: "profile " + p.ID, Member: "headers", After: `{"Authorization":"` + model.AuditMask + `","X-Shop":"orders"}`}
		if got := lastRecord(t, s).Changes; !slices.Contains(got, want) {
			t.Errorf("at level %d the log shows %+v", level, got)
		}
	}
}

// From level two on the numbers of an account's records count its own only, and
// go on after those that release 0.1 gave.
func TestAudit_numbers(t *testing.T) {
	t.Parallel()
	s := seededAt(t, 0)
	numbers := func(account string) (out []uint64) {
		p, err := s.ListAudit(account, 0, 3)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range p.Items {
			out = append(out, r.Index)
		}
		return out
	}
	mustDo(t, s, CreateUser{head(epoch), testUser("default", "u1")})
	last := numbers("default")[0]
	if last != s.AppliedIndex() {
		t.Errorf("below level two a record has the number %d, not the index %d of its command", last, s.AppliedIndex())
	}
	mustDo(t, s, SetFeatureLevel{head(epoch), model.FeatureLevel}, DeleteUser{head(epoch), "default", "u1"})
	last = numbers("default")[0]
	mustDo(t, s, CreateAccount{head(epoch), testAccount("shop")}) // in the log of default
	for _, name := range []string{"u2", "u3"} {
		mustDo(t, s, CreateUser{head(epoch), testUser("shop", name)}, CreateUser{head(epoch), testUser("default", "of default "+name)})
	}
	if got, want := numbers("shop"), []uint64{2, 1}; !slices.Equal(got, want) {
		t.Errorf("the new account has the records %v, want %v", got, want)
	}
	if got, want := numbers("default"), []uint64{last + 3, last + 2, last + 1}; !slices.Equal(got, want) {
		t.Errorf("the old account has the records %v, want %v", got, want)
	}
}

// Whatever comes before the leader has closed the old logs keeps them apart too.
func TestAudit_namesakeBeforeClosing(t *testing.T) {
	t.Parallel()
	for name, around := range map[string][2][]Command{
		"created": {nil, customer(2, "b")},
		"deleted": {customer(2, "b"), nil},
	} {
		s := newStoreAt(t, model.LevelTwo)
		s.limits.audit = 2
		mustDo(t, s, slices.Concat([]Command{bootstrap()}, customer(0, "a"), []Command{leaves(1)}, around[0])...)
		// The operator's log no longer says when the first one was deleted.
		mustDo(t, s, raiseTo(model.FeatureLevel), CreateUser{head(epoch), testUser("default", "x")})
		mustDo(t, s, slices.Concat(around[1], []Command{leaves(3)}, customer(4, "c", "d", "e"))...)
		wantAudit(t, s, model.AuditOfAll, "e d b@3 a@0")
		if p, err := s.ListAudit("shop", 0, 1); err != nil || p.Items[0].Index != 3 {
			t.Errorf("%s: the third record of the account is %+v, %v", name, p.Items, err)
		}
	}
}

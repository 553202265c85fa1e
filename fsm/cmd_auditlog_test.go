package fsm

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// customer is the commands of an account "shop" that is created on a day and gets users.
func customer(day int, users ...string) []Command {
	h, a := head(epoch.AddDate(0, 0, day)), testAccount("shop")
	a.Name = fmt.Sprint("Shop ", day)
	cs := []Command{CreateAccount{h, a}}
	for _, name := range users {
		cs = append(cs, CreateUser{h, testUser("shop", name)})
	}
	return cs
}

func leaves(day int) Command { return DeleteAccount{head(epoch.AddDate(0, 0, day)), "shop"} }

// wantAudit reads the records of "shop" in every way. Those of a deleted account are named with
// the day of its deletion.
func wantAudit(t *testing.T, s *Store, of model.AuditOwners, want string) {
	t.Helper()
	for _, in := range []model.Period{{}, {From: epoch}} {
		q := model.AuditQuery{Account: "shop", Of: of, In: in}
		page, err := s.QueryAudit(q, 0, model.MaxPageSize)
		if err != nil {
			t.Fatal(err)
		}
		var walked []model.AuditRecord
		for before, first := uint64(0), true; first || before != 0; first = false {
			part, err := s.QueryAuditBefore(q, before, 1)
			if err != nil || first && part.Total != page.Total {
				t.Fatalf("%+v: a part of %d, a page of %d: %v", q, part.Total, page.Total, err)
			}
			walked, before = append(walked, part.Items...), part.Next
		}
		for _, records := range [][]model.AuditRecord{page.Items, walked} {
			var got []string
			for _, r := range records {
				if !r.AccountDeletedAt.IsZero() {
					r.Object += fmt.Sprint("@", r.AccountDeletedAt.Sub(epoch).Hours()/24)
				}
				got = append(got, r.Object)
			}
			if strings.Join(got, " ") != want || page.Total != len(got) {
				t.Errorf("%+v: got %v of %d, want %s", q, got, page.Total, want)
			}
		}
	}
}

func wantDeleted(t *testing.T, s *Store, want ...string) {
	t.Helper()
	p, err := s.ListDeletedAccounts(0, model.MaxPageSize)
	var got []string
	for _, d := range p.Items {
		got = append(got, fmt.Sprintf("%s by %s: %d", d.Name, d.DeletedBy, d.Records))
	}
	if err != nil || !slices.Equal(got, want) || p.Total != len(want) {
		t.Errorf("deleted accounts: got %q of %d, %v, want %q", got, p.Total, err, want)
	}
}

// INV fsm-audit-own-life, at every level and after an upgrade.
func TestAudit_namesake(t *testing.T) {
	t.Parallel()
	for _, level := range []uint64{1, model.LevelTwo, model.LevelThree, model.FeatureLevel} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			t.Parallel()
			w, l, _ := newWriterAt(t, level)
			s := l.s
			mustDo(t, s, append(customer(0, "a", "b"), leaves(1))...)
			wantAudit(t, s, model.AuditOfCurrent, "")
			wantAudit(t, s, model.AuditOfDeleted, "b@1 a@1")
			mustDo(t, s, slices.Concat(customer(2), []Command{leaves(3)}, customer(4, "c"), []Command{leaves(5)}, customer(6, "d"))...)
			check := func() {
				t.Helper()
				wantAudit(t, s, model.AuditOfCurrent, "d")
				wantAudit(t, s, model.AuditOfDeleted, "c@5 b@1 a@1")
				wantAudit(t, s, model.AuditOfAll, "d c@5 b@1 a@1")
			}
			check()
			if level < model.LevelThree {
				wantDeleted(t, s)
				mustDo(t, s, raiseTo(model.FeatureLevel))
			}
			if err := w.CloseAuditLogs(t.Context()); err != nil {
				t.Fatal(err)
			}
			check()
			wantDeleted(t, s, "Shop 4 by system: 1", "Shop 0 by system: 2")
			at := s.AppliedIndex()
			if err := w.CloseAuditLogs(t.Context()); err != nil || s.AppliedIndex() != at {
				t.Errorf("closed again: %v", err)
			}
		})
	}
}

func TestAudit_retention(t *testing.T) {
	t.Parallel()
	const age = 10 * 24 * time.Hour
	w, l, _ := newWriterAt(t, model.LevelTwo)
	s := l.s
	forget := func(now time.Time) {
		t.Helper()
		w.o.Now = func() time.Time { return now }
		if err := w.ForgetAuditLogs(t.Context(), age); err != nil {
			t.Fatal(err)
		}
	}
	mustDo(t, s, append(customer(0, "a"), leaves(1))...)
	mustDo(t, s, raiseTo(model.FeatureLevel), TidyAuditLogs{Header: head(epoch.AddDate(0, 0, 20)), Close: []string{"shop", "shop", "default"}})
	mustDo(t, s, slices.Concat(customer(21, "b"), []Command{leaves(22)}, customer(23, "c"))...)

	forget(epoch.AddDate(0, 0, 30)) // the time of the first counts from the upgrade
	wantAudit(t, s, model.AuditOfAll, "c b@22 a@1")
	forget(epoch.AddDate(0, 0, 32))
	wantAudit(t, s, model.AuditOfAll, "c b@22")
	forget(epoch.AddDate(0, 0, 32).Add(time.Millisecond))
	wantAudit(t, s, model.AuditOfAll, "c")
	wantDeleted(t, s)

	mustDo(t, s, CreatePortalLink{head(epoch), model.PortalLink{ID: "link", Account: "shop", ExpiresAt: epoch.AddDate(1, 0, 0)}}, leaves(40))
	forget(epoch.AddDate(0, 0, 60))
	_ = s.view(func(tx *bbolt.Tx) error {
		for _, b := range buckets {
			for k := range scan(tx, b, nil) {
				listed := bytes.HasPrefix(k, erasedAccounts) // as long as the operator's list has its erasure
				if strings.Contains(string(k), "shop") && !listed || strings.Contains(string(k), "link") || strings.HasPrefix(string(k), "deleted.") {
					t.Errorf("%s still has %q", b, k)
				}
			}
		}
		return nil
	})
}

func TestTidyAuditLogs_limits(t *testing.T) {
	t.Parallel()
	w, l, _ := newWriterAt(t, model.LevelTwo)
	s, h := l.s, head(epoch)
	cs := slices.Concat(customer(0), slices.Repeat([]Command{AuditReplay{h, "shop", "a", ""}}, maxForgottenRecords+1), []Command{leaves(0)})
	for i := range maxClosedLogs {
		id := fmt.Sprint("t", i)
		cs = append(cs, CreateAccount{h, testAccount(id)}, AuditReplay{h, id, "a", ""}, DeleteAccount{h, id})
	}
	for part := range slices.Chunk(append(cs, raiseTo(model.FeatureLevel)), 500) {
		var batch []*raft.Log
		for i, c := range part {
			batch = append(batch, entry(t, s.AppliedIndex()+uint64(i)+1, c))
		}
		s.ApplyBatch(batch)
	}
	left := func() (logs, records int) {
		all, _ := s.ListDeletedAccounts(0, 1)
		shop, _ := s.QueryAudit(model.AuditQuery{Account: "shop", Of: model.AuditOfDeleted}, 0, 1)
		return all.Total, shop.Total
	}
	if err := do(t, s, TidyAuditLogs{Header: h, Close: make([]string, maxClosedLogs+1)}); model.CodeOf(err) != model.CodeLimit {
		t.Errorf("too many ids: %v", err)
	}
	mustDo(t, s, TidyAuditLogs{Header: h, Close: slices.Repeat([]string{"none"}, maxClosedLogs)})
	if err := w.CloseAuditLogs(t.Context()); err != nil {
		t.Fatal(err)
	}
	mustDo(t, s, TidyAuditLogs{Header: h, ForgetBefore: epoch.Add(time.Hour)})
	if logs, records := left(); logs != maxClosedLogs+1 || records != 1 {
		t.Errorf("one command left %d logs, and %d records of the first", logs, records)
	}
	if err := w.ForgetAuditLogs(t.Context(), -time.Hour); err != nil {
		t.Fatal(err)
	}
	if logs, records := left(); logs != 0 || records != 0 {
		t.Errorf("%d logs and %d records are left", logs, records)
	}
}

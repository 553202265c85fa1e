package fsm

import (
	"bytes"
	"context"
	"slices"
	"time"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// The records of a deleted account stay where they are, under its id. Its log is closed by a row
// in deletedAccounts that says where it ends; the counter of the id counts what comes after the last
// such row. Below feature level three nothing closes a log, so readers work out the same rows.

// Limits of one TidyAuditLogs.
const (
	maxClosedLogs       = 1_000  // ids
	maxForgottenRecords = 10_000 // and as many logs
)

var (
	kDeletedAccount = "deleted.account" // deleted.account 0 id 0 end; from feature level three on
	deletedOrder    = prefix("deleted.seq")

	deletedAccounts = table[model.DeletedAccount]{
		name: "deleted", rows: bCluster, seq: bCluster,
		key:   func(d *model.DeletedAccount) []byte { return append(prefix(kDeletedAccount, d.ID), be64(d.End)...) },
		scope: func(*model.DeletedAccount) []byte { return deletedOrder },
		meta:  func(d *model.DeletedAccount) *model.Meta { return &d.Meta },
	}
)

// TidyAuditLogs looks after the audit logs of deleted accounts. It needs feature level three,
// and leaves no audit record.
type TidyAuditLogs struct {
	Header
	// Close are ids of accounts that were deleted below that level.
	Close []string `json:"close,omitempty"`
	// ForgetBefore removes the logs that were closed before it, as far as one command goes.
	ForgetBefore time.Time `json:"forgetBefore,omitzero"`
}

func (TidyAuditLogs) tag() tag { return tagTidyAuditLogs }

func (TidyAuditLogs) record() (account, action, object string) { return "", "", "" }

func (c TidyAuditLogs) apply(t *txn) (any, error) {
	if len(c.Close) > maxClosedLogs {
		return nil, model.Errorf(model.CodeLimit, "one command closes the audit logs of at most %d ids", maxClosedLogs)
	}
	t.forgetLogs(c.ForgetBefore)
	var known deletions
	for _, id := range c.Close {
		t.closeLogs(unclosedLogs(t.tx, id, &known))
	}
	t.step = 0
	return nil, nil
}

// leave ends what would pass from an account that is about to be deleted to the next one with
// its id: its audit log, and its portal links, which count towards a limit.
func (t *txn) leave(a model.Account) {
	if t.level() < model.LevelThree {
		return
	}
	logs := unclosedLogs(t.tx, a.ID, &deletions{})
	if n := countOf(auditKeys(t.tx, a.ID, auditBegins(t.tx, a.ID), endOfLog)); n > 0 {
		logs = append(logs, model.DeletedAccount{ID: a.ID, Name: a.Name, DeletedAt: t.at(), DeletedBy: t.head.By.Name, End: t.index, Records: n})
	}
	t.closeLogs(logs)
	t.step = 0
	for _, id := range t.listed(bCluster, prefix(string(kPortalExpiry), a.ID)) {
		if l, ok := portalLink(t.tx, string(id)); ok {
			t.removeLink(l)
		}
	}
}

// closeLogs stores the rows of deleted accounts, each as a step of its own. Numbers begin
// anew where no record is left.
func (t *txn) closeLogs(logs []model.DeletedAccount) {
	for _, d := range logs {
		insert(t, deletedAccounts, &d)
		t.step++
		t.bump("audit", prefix(d.ID), -d.Records)
		if openRecords(t.tx, d.ID) == 0 {
			t.del(bCount, countKey("record", prefix(d.ID)))
		}
	}
}

// forgetLogs removes the logs that were closed before a time, the oldest first.
func (t *txn) forgetLogs(before time.Time) {
	for left := maxForgottenRecords; left > 0; {
		d, ok := oldestClosed(t.tx)
		if !ok || !d.CreatedAt.Before(before) {
			return
		}
		var old [][]byte
		for k := range auditKeys(t.tx, d.ID, 0, placeAt(d.End, 0)) {
			if old = append(old, bytes.Clone(k)); len(old) == left {
				break
			}
		}
		for _, k := range old {
			t.del(bAudit, k)
		}
		if d.Records -= len(old); len(old) == left && d.Records > 0 {
			t.put(bCluster, deletedAccounts.key(&d), encodeRow(d))
			return
		}
		remove(t, deletedAccounts, &d)
		left -= max(len(old), 1)
	}
}

func oldestClosed(tx *bbolt.Tx) (model.DeletedAccount, bool) {
	for _, k := range scan(tx, bCluster, deletedOrder) {
		return deletedAccounts.get(tx, k)
	}
	return model.DeletedAccount{}, false
}

// closedLogs are those of an id, the oldest first.
func closedLogs(tx *bbolt.Tx, id string) []model.DeletedAccount {
	return slices.Collect(deletedAccounts.all(tx, prefix(kDeletedAccount, id)))
}

// closedEnd is where the last closed log of an id ends.
func closedEnd(tx *bbolt.Tx, id string) place {
	pre := prefix(kDeletedAccount, id)
	if k, _ := lastBefore(tx.Bucket(bCluster).Cursor(), seqKey(pre, endOfLog)); bytes.HasPrefix(k, pre) {
		return placeAt(readUint(k[len(pre):]), 0)
	}
	return 0
}

// openRecords counts the records of an id behind closedEnd.
func openRecords(tx *bbolt.Tx, id string) int { return counter(tx, "audit", prefix(id)) }

// ListDeletedAccounts lists those whose audit logs are kept, the one that was closed last first.
func (s *Store) ListDeletedAccounts(page, size int) (model.Page[model.DeletedAccount], error) {
	return newest(s, deletedAccounts, deletedOrder, page, size)
}

// DeletedAccountsBefore goes on with ListDeletedAccounts at a place; 0 is the beginning.
func (s *Store) DeletedAccountsBefore(before uint64, size int) (model.Part[model.DeletedAccount], error) {
	return olderOf(s, deletedAccounts, deletedOrder, before, size)
}

// ForgetAuditLogs removes the audit logs of accounts that were deleted longer ago than age.
func (w *Writer) ForgetAuditLogs(ctx context.Context, age time.Duration) error {
	for {
		c := TidyAuditLogs{Header: w.head(model.Actor{Name: model.SystemActor})}
		c.ForgetBefore = c.At.Add(-age)
		due, err := read(w.o.Store, func(tx *bbolt.Tx) bool {
			d, ok := oldestClosed(tx)
			return ok && d.CreatedAt.Before(c.ForgetBefore)
		})
		if err != nil || !due {
			return err
		}
		if err := w.propose(ctx, c, nil); err != nil {
			return err
		}
	}
}

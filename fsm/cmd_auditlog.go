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

// clearID makes sure that a new account begins a log of its own.
func (t *txn) clearID(id string) {
	if t.level() >= model.LevelThree {
		t.closeLogs(unclosedLogs(t.tx, id, &deletions{}))
		t.step = 0
	}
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
func openRecords(tx *bbolt.Tx, id string) int {
	return int(readUint(tx.Bucket(bCount).Get(countKey("audit", prefix(id))))) //nolint:gosec // bounded by the limit
}

// unclosedLogs are those of the accounts with an id that were deleted below feature level
// three, the oldest first.
func unclosedLogs(tx *bbolt.Tx, id string, known *deletions) (logs []model.DeletedAccount) {
	from, to := closedEnd(tx, id), auditBegins(tx, id)
	for last := range auditRows(tx, id, from, to) {
		// Where the operator's log no longer has the deletion, the last record stands for it.
		guessed := model.DeletedAccount{ID: id, DeletedAt: auditTime(last.row), End: uint64(last.created>>stepBits) + 1}
		for _, d := range append(slices.Clip(known.of(tx, id)), guessed) {
			end := min(placeAt(d.End, 0), to)
			if d.Records = countOf(auditKeys(tx, id, from, end)); d.Records > 0 {
				logs, from = append(logs, d), end
			}
		}
		break
	}
	return logs
}

// deletions is what the operator's audit log says about deleted accounts. It is read when it
// is first needed.
type deletions struct {
	byID map[string][]model.DeletedAccount
}

// of lists the deletions of an id, the oldest first.
func (x *deletions) of(tx *bbolt.Tx, id string) []model.DeletedAccount {
	if x.byID != nil {
		return x.byID[id]
	}
	x.byID = map[string][]model.DeletedAccount{}
	_, action, _ := DeleteAccount{}.record()
	pre, mark := prefix(model.DefaultAccount), []byte(`"action":"`+action+`"`)
	for k, row := range scan(tx, bAudit, pre) {
		if !bytes.Contains(row, mark) { // in a text the quotes would be escaped
			continue
		}
		r := decodeRow[model.AuditRecord](bAudit, row)
		at, _ := placeIn(k[len(pre):])
		d := model.DeletedAccount{ID: r.Object, DeletedAt: r.At, DeletedBy: r.Actor, End: uint64(at >> stepBits)}
		for _, c := range r.Changes {
			if c.Object == "account "+d.ID && c.Member == "name" {
				d.Name = c.Before
			}
		}
		x.byID[d.ID] = append(x.byID[d.ID], d)
	}
	return x.byID[id]
}

// ListDeletedAccounts lists those whose audit logs are kept, the one that was closed last first.
// There are none below feature level three.
func (s *Store) ListDeletedAccounts(page, size int) (model.Page[model.DeletedAccount], error) {
	return newest(s, deletedAccounts, deletedOrder, page, size)
}

// DeletedAccountsBefore goes on with ListDeletedAccounts at a place; 0 is the beginning.
func (s *Store) DeletedAccountsBefore(before uint64, size int) (model.Part[model.DeletedAccount], error) {
	return olderOf(s, deletedAccounts, deletedOrder, before, size)
}

// CloseAuditLogs closes the logs of all accounts that were deleted below feature level three,
// which must be in force. Their retention begins now.
func (w *Writer) CloseAuditLogs(ctx context.Context) error {
	for from := []byte{}; from != nil && ctx.Err() == nil; {
		c := TidyAuditLogs{Header: w.head(model.Actor{Name: model.SystemActor})}
		err := w.o.Store.view(func(tx *bbolt.Tx) error {
			c.Close, from = unclosedIDs(tx, from)
			return nil
		})
		if err == nil && len(c.Close) > 0 {
			err = w.propose(ctx, c, nil)
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// unclosedIDs looks at up to maxClosedLogs ids, from a key of the audit records on. next is
// where to go on; nil: that were all.
func unclosedIDs(tx *bbolt.Tx, from []byte) (ids []string, next []byte) {
	c := tx.Bucket(bAudit).Cursor()
	for range maxClosedLogs {
		k, _ := c.Seek(from)
		if k == nil {
			return ids, nil
		}
		name, _, _ := bytes.Cut(k, []byte{0})
		id := string(name)
		for range auditKeys(tx, id, closedEnd(tx, id), auditBegins(tx, id)) {
			ids = append(ids, id)
			break
		}
		from = append(key(id), 1)
	}
	return ids, from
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

package fsm

import (
	"bytes"
	"context"
	"slices"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// Releases 0.1 and 0.2 deleted accounts without closing their audit logs. This file finds where those
// logs end, and closes them.

// clearID makes sure that a new account begins a log of its own.
func (t *txn) clearID(id string) {
	if t.level() >= model.LevelThree {
		t.closeLogs(unclosedLogs(t.tx, id, &deletions{}))
		t.step = 0
	}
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

// CloseAuditLogs closes the logs of all accounts that were deleted below feature level three.
// Their retention begins now.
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

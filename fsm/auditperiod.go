package fsm

import (
	"bytes"
	"cmp"
	"iter"
	"math"
	"time"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// QueryAudit lists the records that q selects, from the newest to the oldest.
func (s *Store) QueryAudit(q model.AuditQuery, page, size int) (model.Page[model.AuditRecord], error) {
	return readPage(s, page, size, func(tx *bbolt.Tx) model.Page[model.AuditRecord] {
		l := selectAudit(tx, q)
		p := newPager[model.AuditRecord](page, size, l.total())
		if p.skip < p.page.Total {
			for r := range l.before(endOfLog) {
				if p.wants() {
					p.page.Items = append(p.page.Items, l.record(r))
				}
				if p.full() {
					break
				}
			}
		}
		return p.page
	})
}

// QueryAuditBefore goes on with QueryAudit at a place; 0 is the beginning. That is not the number
// that the record has in its account.
func (s *Store) QueryAuditBefore(q model.AuditQuery, before uint64, size int) (model.Part[model.AuditRecord], error) {
	return readPage(s, 0, size, func(tx *bbolt.Tx) model.Part[model.AuditRecord] {
		l := selectAudit(tx, q)
		out := model.Part[model.AuditRecord]{Items: []model.AuditRecord{}}
		for r := range l.before(cmp.Or(place(before), endOfLog)) {
			if len(out.Items) == size {
				out.Next = uint64(r.created) + 1
				break
			}
			out.Items = append(out.Items, l.record(r))
		}
		if before == 0 || q.In != (model.Period{}) {
			out.Total = l.total()
		}
		return out
	})
}

// endOfLog is behind every record.
const endOfLog place = math.MaxUint64

// auditBegins is where the records of the account with an id begin. Those before are of
// deleted accounts.
//
// INV fsm-audit-own-life: an account's audit log has nothing from before it was created.
func auditBegins(tx *bbolt.Tx, id string) place {
	if id == model.DefaultAccount { // never deleted, and the cluster has records before it is there
		return 0
	}
	if a, ok := accounts.get(tx, key(id)); ok {
		return placeAt(a.CreatedIndex, 0)
	}
	return endOfLog
}

// auditRows runs over the records under an id from one place to before another, the newest first.
func auditRows(tx *bbolt.Tx, id string, from, to place) iter.Seq[found] {
	return func(yield func(found) bool) {
		log := sequence{scope: prefix(id), rows: tx.Bucket(bAudit).Cursor()}
		for more := log.at(lastBefore(log.rows, seqKey(log.scope, to))); more && log.created >= from; more = log.at(log.rows.Prev()) {
			if !yield(found{log.created, log.key}) {
				return
			}
		}
	}
}

// auditKeys runs over the keys of the same records, the oldest first.
func auditKeys(tx *bbolt.Tx, id string, from, to place) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		c, end := tx.Bucket(bAudit).Cursor(), seqKey(prefix(id), to)
		for k, _ := c.Seek(seqKey(prefix(id), from)); k != nil && bytes.Compare(k, end) < 0; k, _ = c.Next() {
			if !yield(k) {
				return
			}
		}
	}
}

func countOf[T any](all iter.Seq[T]) (n int) {
	for range all {
		n++
	}
	return n
}

// auditSelection is the records of a query in one transaction.
type auditSelection struct {
	tx       *bbolt.Tx
	q        model.AuditQuery
	begins   place // see auditBegins
	from, to place
	deleted  []model.DeletedAccount // whose records are among them, the oldest first
}

func selectAudit(tx *bbolt.Tx, q model.AuditQuery) auditSelection {
	l := auditSelection{tx: tx, q: q, begins: auditBegins(tx, q.Account), to: endOfLog}
	switch q.Of {
	case model.AuditOfCurrent:
		l.from = l.begins
		return l
	case model.AuditOfDeleted:
		l.to = l.begins
	case model.AuditOfAll:
	}
	l.deleted = append(closedLogs(tx, q.Account), unclosedLogs(tx, q.Account, &deletions{})...)
	return l
}

func (l auditSelection) before(end place) iter.Seq[found] {
	return func(yield func(found) bool) {
		for r := range auditRows(l.tx, l.q.Account, l.from, min(l.to, end)) {
			if (l.q.In == (model.Period{}) || l.q.In.Has(auditTime(r.row))) && !yield(r) {
				return
			}
		}
	}
}

func (l auditSelection) total() (n int) {
	id := l.q.Account
	if l.q.In != (model.Period{}) {
		return countOf(l.before(endOfLog))
	}
	for _, d := range l.deleted {
		n += d.Records
	}
	if l.q.Of != model.AuditOfDeleted {
		n += openRecords(l.tx, id) - countOf(auditKeys(l.tx, id, closedEnd(l.tx, id), l.begins))
	}
	return n
}

func (l auditSelection) record(x found) model.AuditRecord {
	r := decodeRow[model.AuditRecord](bAudit, x.row)
	maskChanges(r.Changes)
	for _, d := range l.deleted {
		if x.created < placeAt(d.End, 0) {
			r.AccountDeletedAt = d.DeletedAt
			break
		}
	}
	return r
}

func auditTime(row []byte) (at time.Time) {
	_ = at.UnmarshalJSON(rawMember(row, "at")) // zero for a record without a time
	return at
}

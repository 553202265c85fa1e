package fsm

import (
	"bytes"
	"cmp"
	"iter"
	"math"
	"slices"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// fewReferrers is how many rows are sorted for one part of a list of what refers
// to a target. A longer list is read in its order.
const fewReferrers = 1000

// sequence is one scope of a table on the way from its newest row to its oldest.
type sequence struct {
	scope   []byte
	rows    *bbolt.Cursor
	created place
	key     []byte
}

// at takes what the cursor found. It is false behind the oldest row.
func (q *sequence) at(k, v []byte) bool {
	if !bytes.HasPrefix(k, q.scope) {
		return false
	}
	at, ok := placeIn(k[len(q.scope):])
	q.created, q.key = at, v
	return ok
}

// before runs over the rows of some scopes together, from the newest that is before a
// place: its own place and the key of the row. 0 is the beginning.
func (t table[T]) before(tx *bbolt.Tx, scopes [][]byte, end place) iter.Seq2[place, []byte] {
	if end == 0 {
		end = math.MaxUint64
	}
	return func(yield func(place, []byte) bool) {
		var left []*sequence
		for _, scope := range scopes {
			q := &sequence{scope: scope, rows: tx.Bucket(t.seq).Cursor()}
			if q.at(lastBefore(q.rows, seqKey(scope, end))) {
				left = append(left, q)
			}
		}
		for len(left) > 0 {
			newest := 0
			for i, q := range left {
				if q.created > left[newest].created {
					newest = i
				}
			}
			q := left[newest]
			if !yield(q.created, q.key) {
				return
			}
			if !q.at(q.rows.Prev()) {
				left = slices.Delete(left, newest, newest+1)
			}
		}
	}
}

// lastBefore moves to the last key before end.
func lastBefore(c *bbolt.Cursor, end []byte) (k, v []byte) {
	if k, _ := c.Seek(end); k == nil {
		return c.Last()
	}
	return c.Prev()
}

// channelsOf are the scopes of an account's subscriptions.
func channelsOf(tx *bbolt.Tx, own []byte) (scopes [][]byte) {
	c := tx.Bucket(bSubscriptionSeq).Cursor()
	for k, _ := c.Seek(own); k != nil && bytes.HasPrefix(k, own); {
		scope := bytes.Clone(k[:len(own)+bytes.IndexByte(k[len(own):], 0)+1]) // a channel and 0
		scopes = append(scopes, scope)
		after := bytes.Clone(scope)
		after[len(after)-1]++
		k, _ = c.Seek(after)
	}
	return scopes
}

// first makes the first part of a list of its first page.
func (t table[T]) first(p model.Page[T], err error) (out model.Part[T], _ error) {
	out.Items, out.Total = p.Items, p.Total
	if n := len(p.Items); n > 0 && n < p.Total {
		out.Next = uint64(createdAt(t.meta(&p.Items[n-1])))
	}
	return out, err
}

// older is a later part of a list: at most size rows that fit, in the order of rows.
func (t table[T]) older(rows iter.Seq[found], fits func(row []byte) (created place, ok bool), size int) model.Part[T] {
	out := model.Part[T]{Items: []T{}}
	last := place(0)
	for x := range rows {
		if _, ok := fits(x.row); !ok {
			continue
		}
		if len(out.Items) == size {
			out.Next = uint64(last)
			break
		}
		last = x.created
		out.Items = append(out.Items, decodeRow[T](t.rows, x.row))
	}
	return out
}

// inOrder gives the rows of a sequence.
func (t table[T]) inOrder(tx *bbolt.Tx, scopes [][]byte, end place) iter.Seq[found] {
	return func(yield func(found) bool) {
		rows := tx.Bucket(t.rows)
		for created, k := range t.before(tx, scopes, end) {
			if !yield(found{created, rows.Get(k)}) {
				return
			}
		}
	}
}

// sorted gives those of a few rows that are before a place, in the order of the list;
// ok is false when there are more than a few.
func sorted(rows iter.Seq[[]byte], fits func(row []byte) (created place, ok bool), end place) (out iter.Seq[found], ok bool) {
	var few []found
	n := 0
	for row := range rows {
		if n++; n > fewReferrers {
			return nil, false
		}
		if created, ok := fits(row); ok && created < end {
			few = append(few, found{created, row})
		}
	}
	slices.SortFunc(few, func(a, b found) int { return cmp.Compare(b.created, a.created) })
	return slices.Values(few), true
}

// everything fits every row.
func everything([]byte) (created place, ok bool) { return 0, true }

// olderOf reads a part of a list that has no filters.
func olderOf[T any](s *Store, tb table[T], scope []byte, before uint64, size int) (model.Part[T], error) {
	if before == 0 {
		return tb.first(newest(s, tb, scope, 0, size))
	}
	return readPage(s, 0, size, func(tx *bbolt.Tx) model.Part[T] {
		return tb.older(tb.inOrder(tx, [][]byte{scope}, place(before)), everything, size)
	})
}

// SubscriptionsBefore goes on with ListSubscriptions at a place; 0 is the beginning.
func (s *Store) SubscriptionsBefore(account, channel string, f model.SubscriptionFilter, before uint64, size int) (model.Part[model.Subscription], error) {
	if before == 0 {
		return subscriptions.first(s.ListSubscriptions(account, channel, f, 0, size))
	}
	return readPage(s, 0, size, func(tx *bbolt.Tx) model.Part[model.Subscription] {
		var within []string
		scopes := channelsOf(tx, prefix(account))
		if channel != "" {
			within, scopes = []string{channel}, [][]byte{prefix(account, channel)}
		}
		fits := fitsSubscription(tx, s.Catalogue(), account, f, channel)
		rows := subscriptions.inOrder(tx, scopes, place(before))
		if f.ProfileID != "" {
			if few, ok := sorted(subscriptions.referring(tx, refProfile, account, f.ProfileID, within...), fits, place(before)); ok {
				rows = few
			}
		}
		return subscriptions.older(rows, fits, size)
	})
}

// ProfilesBefore goes on with ListProfiles at a place; 0 is the beginning.
func (s *Store) ProfilesBefore(account string, f model.ProfileFilter, before uint64, size int) (model.Part[model.Profile], error) {
	if before == 0 {
		return profiles.first(s.ListProfiles(account, f, 0, size))
	}
	return readPage(s, 0, size, func(tx *bbolt.Tx) model.Part[model.Profile] {
		fits := fitsProfile(f)
		rows := profiles.inOrder(tx, [][]byte{prefix(account)}, place(before))
		for _, by := range []struct{ kind, id string }{{refSecurity, f.SecurityID}, {refCertificate, f.CertificateID}} {
			if by.id == "" {
				continue
			}
			if few, ok := sorted(profiles.referring(tx, by.kind, account, by.id), fits, place(before)); ok {
				rows = few
				break
			}
		}
		return profiles.older(rows, fits, size)
	})
}

// SecurityBefore goes on with ListSecurity at a place; 0 is the beginning.
func (s *Store) SecurityBefore(account string, f model.SecurityFilter, before uint64, size int) (model.Part[model.Security], error) {
	if before == 0 {
		return securities.first(s.ListSecurity(account, f, 0, size))
	}
	return readPage(s, 0, size, func(tx *bbolt.Tx) model.Part[model.Security] {
		return securities.older(securities.inOrder(tx, [][]byte{prefix(account)}, place(before)), fitsSecurity(tx, account, f), size)
	})
}

// CertificatesBefore goes on with ListCertificates at a place; 0 is the
// beginning. The list is never sorted by id.
func (s *Store) CertificatesBefore(account string, f model.CertificateFilter, before uint64, size int) (model.Part[model.Certificate], error) {
	f.SortByID, f.Descending = false, false
	if before == 0 {
		return certificates.first(s.ListCertificates(account, f, 0, size))
	}
	return readPage(s, 0, size, func(tx *bbolt.Tx) model.Part[model.Certificate] {
		fitsID := fitsCertificate(tx, account, f)
		fits := func(row []byte) (place, bool) { return 0, fitsID(textMember(row, "id")) } // the sequence has the place
		return certificates.older(certificates.inOrder(tx, [][]byte{prefix(account)}, place(before)), fits, size)
	})
}

// AccountsBefore goes on with ListAccounts at a place; 0 is the beginning.
func (s *Store) AccountsBefore(before uint64, size int) (model.Part[model.Account], error) {
	return olderOf(s, accounts, nil, before, size)
}

// KeysBefore goes on with ListKeys at a place; 0 is the beginning.
func (s *Store) KeysBefore(account string, before uint64, size int) (model.Part[model.Key], error) {
	return olderOf(s, keys, prefix(account), before, size)
}

// UsersBefore goes on with ListUsers at a place; 0 is the beginning.
func (s *Store) UsersBefore(account string, before uint64, size int) (model.Part[model.User], error) {
	return olderOf(s, users, prefix(account), before, size)
}

package fsm

import (
	"bytes"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// read returns what fn finds in a read transaction.
func read[T any](s *Store, fn func(*bbolt.Tx) T) (out T, err error) {
	err = s.view(func(tx *bbolt.Tx) error {
		out = fn(tx)
		return nil
	})
	return out, err
}

// readPage is read for a page of a list, whose number and size it checks first.
func readPage[T any](s *Store, page, size int, fn func(*bbolt.Tx) T) (out T, err error) {
	if err := checkPage(page, size); err != nil {
		return out, err
	}
	return read(s, fn)
}

// one reads a row or answers CodeNotFound.
func one[T any](s *Store, tb table[T], keyParts ...string) (v T, err error) {
	err = s.view(func(tx *bbolt.Tx) error {
		v, err = tb.need(tx, keyParts...)
		return err
	})
	return v, err
}

func checkPage(page, size int) error {
	switch {
	case page < 0:
		return model.Invalid("page", "must be 0 or more")
	case size < 1 || size > model.MaxPageSize:
		return model.Invalid("size", "must be between 1 and %d", model.MaxPageSize)
	}
	return nil
}

// pager collects one page of what it is offered.
type pager[T any] struct {
	page model.Page[T]
	skip int
}

func newPager[T any](page, size, total int) *pager[T] {
	p := &pager[T]{page: model.Page[T]{Items: []T{}, Page: page, Size: size, Total: total}}
	p.skip = total // past the end, also where page*size would overflow
	if page <= total/size {
		p.skip = page * size
	}
	return p
}

func (p *pager[T]) full() bool { return len(p.page.Items) == p.page.Size }

// wants reports whether the next row belongs on the page.
func (p *pager[T]) wants() bool {
	if p.skip > 0 {
		p.skip--
		return false
	}
	return !p.full()
}

// newest lists a scope from the newest row to the oldest. It decodes the rows
// of the page only.
func newest[T any](s *Store, tb table[T], scope []byte, page, size int) (model.Page[T], error) {
	return newestBy(s, tb, scope, page, size, func(row []byte) T { return decodeRow[T](tb.rows, row) })
}

// newestBy is newest with a function that decodes the rows.
func newestBy[T any](s *Store, tb table[T], scope []byte, page, size int, decode func(row []byte) T) (model.Page[T], error) {
	return readPage(s, page, size, func(tx *bbolt.Tx) model.Page[T] {
		p := newPager[T](page, size, tb.count(tx, scope))
		if p.skip < p.page.Total {
			p.page.Items = make([]T, 0, min(size, p.page.Total-p.skip))
			byKey := tx.Bucket(tb.rows).Cursor()
			rows := scanBack(tx, tb.seq, scope)
			if older := p.page.Total - 1 - p.skip; older < p.skip { // the oldest row is nearer
				p.skip, rows = 0, scanBackFrom(tx, tb.seq, scope, older)
			}
			for _, k := range rows {
				if p.wants() {
					at, row := byKey.Seek(k)
					if !bytes.Equal(at, k) {
						damaged() // INV fsm-references-exist
					}
					p.page.Items = append(p.page.Items, decode(row))
				}
				if p.full() {
					break
				}
			}
		}
		return p.page
	})
}

// Subscription reads one subscription.
func (s *Store) Subscription(account, channel, id string) (model.Subscription, error) {
	return one(s, subscriptions, account, channel, id)
}

// Profile reads one profile.
func (s *Store) Profile(account, id string) (model.Profile, error) {
	return one(s, profiles, account, id)
}

// Security reads one security setting; its secrets are sealed.
func (s *Store) Security(account, id string) (model.Security, error) {
	return one(s, securities, account, id)
}

// Certificate reads one certificate; its key is sealed.
func (s *Store) Certificate(account, id string) (model.Certificate, error) {
	return one(s, certificates, account, id)
}

// Account reads one account.
func (s *Store) Account(id string) (model.Account, error) {
	return one(s, accounts, id)
}

// ListAccounts lists from the newest to the oldest.
func (s *Store) ListAccounts(page, size int) (model.Page[model.Account], error) {
	return newest(s, accounts, nil, page, size)
}

// Key reads one API key of any account.
func (s *Store) Key(id string) (model.Key, error) { return one(s, keys, id) }

// ListKeys lists from the newest to the oldest.
func (s *Store) ListKeys(account string, page, size int) (model.Page[model.Key], error) {
	return newest(s, keys, prefix(account), page, size)
}

// User reads one user of any account.
func (s *Store) User(username string) (model.User, error) {
	return one(s, users, username)
}

// ListUsers lists from the newest to the oldest.
func (s *Store) ListUsers(account string, page, size int) (model.Page[model.User], error) {
	return newest(s, users, prefix(account), page, size)
}

// TokenRevoked reports whether a token was ended early. It fails closed: a
// store that cannot be read calls every token revoked.
func (s *Store) TokenRevoked(id string) bool {
	revoked, err := read(s, func(tx *bbolt.Tx) bool { return tx.Bucket(bToken).Get(key(id)) != nil })
	return revoked || err != nil
}

// DataKey gives the wrapped data key of an account, for seal.NewSealer.
func (s *Store) DataKey(account string) (model.Sealed, bool) {
	a, err := s.Account(account)
	return a.DataKey, err == nil && len(a.DataKey) > 0
}

// FeatureLevel is the level that the cluster was raised to, 0 at first.
func (s *Store) FeatureLevel() (uint64, error) { return read(s, levelIn) }

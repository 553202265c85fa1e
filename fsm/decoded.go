package fsm

import (
	"strings"
	"sync"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// maxDecodedBytes is the size in the file of the rows that are kept decoded: the key, account and
// profile of over 20,000 customers. Beyond it random ones are forgotten.
const maxDecodedBytes = 24 << 20

// decoded keeps the rows that every event needs (key, account, profile) of one state.
//
// INV fsm-decoded-of-one-state: a store has none while its state changes, and afterwards a new
// one without the rows that were written. So no read returns an older row than an earlier read could see.
type decoded struct {
	mu    sync.RWMutex
	rows  map[decodedKey]decodedRow
	bytes int
}

type decodedKey struct{ what, account, id string }

type decodedRow struct {
	value any
	size  int
}

// staleRows are the written rows that may be kept decoded.
type staleRows []decodedKey

func (s *staleRows) add(bucket, k []byte) {
	switch string(bucket) {
	case string(bKey):
		*s = append(*s, decodedKey{"key", "", string(k)})
	case string(bAccount):
		*s = append(*s, decodedKey{"account", "", string(k)})
	case string(bProfile):
		account, id, _ := strings.Cut(string(k), "\x00")
		*s = append(*s, decodedKey{"profile", account, id})
	}
}

func (d *decoded) get(n decodedKey) any {
	if d == nil {
		return nil
	}
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.rows[n].value
}

func (d *decoded) put(n decodedKey, row any, size int) {
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.rows == nil {
		d.rows = map[decodedKey]decodedRow{}
	}
	d.forget(n)
	for other := range d.rows {
		if d.bytes+size <= maxDecodedBytes {
			break
		}
		d.forget(other)
	}
	d.rows[n] = decodedRow{row, size}
	d.bytes += size
}

func (d *decoded) forget(n decodedKey) {
	d.bytes -= d.rows[n].size
	delete(d.rows, n)
}

// next moves the rows, except for stale ones, to the decoded of the next state. What
// slow readers of this state put afterwards does not get there.
func (d *decoded) next(stale staleRows) *decoded {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, n := range stale {
		d.forget(n)
	}
	next := &decoded{rows: d.rows, bytes: d.bytes}
	d.rows, d.bytes = nil, 0
	return next
}

// shared is one for a row that is kept decoded.
func shared[T any](s *Store, tb *table[T], n decodedKey, keyParts ...string) (T, error) {
	d := s.decoded.Load()
	if v, ok := d.get(n).(*T); ok {
		return *v, nil
	}
	v := new(T)
	err := s.view(func(tx *bbolt.Tx) error {
		raw := tx.Bucket(tb.rows).Get(key(keyParts...))
		if raw == nil {
			return notFound(n.what, n.id)
		}
		*v = decodeRow[T](tb.rows, raw)
		// The names may be parts of a large request.
		d.put(decodedKey{n.what, strings.Clone(n.account), strings.Clone(n.id)}, v, len(raw))
		return nil
	})
	return *v, err
}

// Shared reads as its Store does, and faster: the keys, accounts, profiles and listed subscriptions that it
// returns share their slices and maps with other readers, and must not be changed.
type Shared struct{ *Store }

// Key reads one API key of any account.
func (s Shared) Key(id string) (model.Key, error) {
	return shared(s.Store, &keys, decodedKey{"key", "", id}, id)
}

// Account reads one account.
func (s Shared) Account(id string) (model.Account, error) {
	return shared(s.Store, &accounts, decodedKey{"account", "", id}, id)
}

// Profile reads one notification profile.
func (s Shared) Profile(account, id string) (model.Profile, error) {
	return shared(s.Store, &profiles, decodedKey{"profile", account, id}, account, id)
}

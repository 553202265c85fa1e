package fsm

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sort"
	"strings"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// findStep is how many rows a search reads in one transaction: while that is open, the
// file cannot grow.
const findStep = 4096

// FindObjects returns the objects that fit best: those with the text as a whole id, name
// or URL, then those with one that begins with it, then the others.
func (s *Store) FindObjects(ctx context.Context, q model.ObjectSearch) ([]model.FoundObject, error) {
	f := newFinder(q)
	for !f.done {
		if err := ctx.Err(); err != nil {
			return nil, model.Errorf(model.CodeUnavailable, "the request ended before the search finished").WithCause(err)
		}
		if err := s.view(func(tx *bbolt.Tx) error { f.step(tx); return nil }); err != nil {
			return nil, err
		}
	}
	return f.best, nil
}

// searched are the buckets of the kinds that can be found. seq is set where the keys of
// the rows do not begin with the account.
var searched = map[model.Entity]struct{ rows, seq []byte }{
	model.EntityAccount:      {rows: bAccount},
	model.EntitySubscription: {rows: bSubscription},
	model.EntityProfile:      {rows: bProfile},
	model.EntitySecurity:     {rows: bSecurity},
	model.EntityCertificate:  {rows: bCertificate},
	model.EntityKey:          {bKey, bKeySeq},
	model.EntityUser:         {bUser, bUserSeq},
}

// finder judges rows without decoding them.
type finder struct {
	model.ObjectSearch
	words [][]byte
	// texts are the searched members of a row in lower case, each between two zeros, and
	// whole is the Text in the same form.
	texts, whole []byte
	// keyword is the Text as routing compares keywords.
	keyword string

	scope, next []byte // what all keys begin with, and where to go on
	done        bool
	best        []model.FoundObject
	ranks       []int // of best, ascending
}

func newFinder(q model.ObjectSearch) *finder {
	low := strings.ToLower(strings.TrimSpace(q.Text))
	f := &finder{ObjectSearch: q, words: bytes.Fields([]byte(low)), whole: key("", low, ""), keyword: routing.Keyword(q.Text), done: low == "" || searched[q.Entity].rows == nil}
	if !q.Everywhere {
		f.scope, f.next = prefix(q.Account), prefix(q.Account)
	}
	return f
}

// step considers up to findStep rows.
func (f *finder) step(tx *bbolt.Tx) {
	rows, seq := tx.Bucket(searched[f.Entity].rows), searched[f.Entity].seq
	c, rowOf := rows.Cursor(), func(v []byte) []byte { return v }
	switch {
	case f.Everywhere:
	case f.Entity == model.EntityAccount:
		f.consider(rows.Get(key(f.Account)))
	case seq != nil:
		c, rowOf = tx.Bucket(seq).Cursor(), rows.Get
	}
	n := 0
	for k, v := c.Seek(f.next); k != nil && bytes.HasPrefix(k, f.scope); k, v = c.Next() {
		if n++; n > findStep {
			f.next = bytes.Clone(k)
			return
		}
		f.consider(rowOf(v))
	}
	f.done = true
}

func (f *finder) consider(row []byte) {
	rank, ok := f.rank(row)
	if at := sort.SearchInts(f.ranks, rank+1); ok && at < f.Limit {
		n := min(len(f.best)+1, f.Limit)
		f.ranks, f.best = slices.Insert(f.ranks, at, rank)[:n], slices.Insert(f.best, at, foundObject(f.Entity, row))[:n]
	}
}

// rank says how well a row fits; less is better. INV fsm-search-no-secrets: only the
// members named here are looked at.
func (f *finder) rank(row []byte) (rank int, ok bool) {
	f.texts = append(f.texts[:0], 0)
	for name, value := range members(row) {
		switch string(name) {
		case "account":
			if string(text(value)) != f.Account {
				rank = 1
			}
		case "id", "name", "displayName", "url", "issuedTo", "subscriptionGroupId":
			f.add(value)
		case "username":
			if f.Entity == model.EntityUser {
				f.add(value)
			}
		case "resources":
			for resource := range elements(value) {
				f.add(resource)
			}
		case "keywords":
			for keyword := range elements(value) {
				f.add(keyword)
			}
			if holdsKeyword(value, f.keyword) { // in whatever spelling, it counts as the whole text
				f.texts = append(f.texts, f.whole[1:]...)
			}
		}
	}
	switch {
	case slices.ContainsFunc(f.words, func(word []byte) bool { return !bytes.Contains(f.texts, word) }):
		return 0, false
	case bytes.Contains(f.texts, f.whole):
		return rank, true
	case bytes.Contains(f.texts, f.whole[:len(f.whole)-1]):
		return rank + 2, true
	}
	return rank + 4, true
}

func (f *finder) add(value []byte) {
	f.texts = append(append(f.texts, bytes.ToLower(text(value))...), 0)
}

func foundObject(entity model.Entity, row []byte) model.FoundObject {
	o := decodeRow[struct {
		model.FoundObject
		Username, IssuedTo, DisplayName string
	}]([]byte(entity), row)
	o.ID, o.Name = cmp.Or(o.ID, o.Username), cmp.Or(o.Name, o.IssuedTo, o.DisplayName)
	if entity == model.EntityAccount {
		o.Account = o.ID
	}
	return o.FoundObject
}

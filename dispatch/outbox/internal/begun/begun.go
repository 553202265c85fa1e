// Package begun numbers the erasures that have begun in an event group, by account. The outbox
// uses [Erasures] to reject a resend only if an erasure of its own account began in the
// meantime. It is replicated state.
package begun

import (
	"slices"

	"example.com/belfry/dispatch/codec"
)

const (
	// MaxAccounts is how many accounts are told apart. Earlier erasures count for every account.
	// It is part of the replicated rules.
	MaxAccounts = 1024
	maxName     = 64 << 10
)

type mark struct {
	account string
	number  uint64
}

// Erasures numbers the erasures of an event group. The zero value has seen none.
type Erasures struct {
	count uint64
	all   uint64 // the last one that counts for every account
	marks []mark // the last one of each account since, oldest first
}

// OfAll returns the state after count erasures that named no account.
func OfAll(count uint64) Erasures { return Erasures{count: count, all: count} }

// Count is how many have begun.
func (e *Erasures) Count() uint64 { return e.count }

// Begin records an erasure of some accounts or, without any, of all.
func (e *Erasures) Begin(accounts []string) {
	if e.count++; len(accounts) == 0 {
		*e = OfAll(e.count)
	}
	for _, name := range accounts {
		e.marks = append(slices.DeleteFunc(e.marks, func(m mark) bool { return m.account == name }), mark{name, e.count})
		if len(e.marks) > MaxAccounts {
			e.all = e.marks[0].number
			e.marks = slices.Delete(e.marks, 0, 1)
		}
	}
}

// Last returns the number of the last erasure that counts for an account; 0: there was none.
func (e *Erasures) Last(account string) uint64 {
	for _, m := range e.marks {
		if m.account == account {
			return m.number
		}
	}
	return e.all
}

// Append appends all but the count.
func (e *Erasures) Append(b []byte) []byte {
	b = codec.AppendCount(codec.AppendUint(b, e.all), len(e.marks))
	for _, m := range e.marks {
		b = codec.AppendUint(codec.AppendString(b, m.account), m.number)
	}
	return b
}

// Read is the inverse of Append.
func (e *Erasures) Read(b []byte) error {
	r := codec.NewReader(b)
	e.all, e.marks = r.Uint(), nil
	for range r.Int(MaxAccounts) {
		e.marks = append(e.marks, mark{r.String(maxName), r.Uint()})
	}
	return r.Done()
}

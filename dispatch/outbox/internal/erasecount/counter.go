// Package erasecount numbers the erasures of an event group, as part of the outbox's state.
package erasecount

import (
	"slices"

	"example.com/belfry/dispatch/codec"
)

const (
	// maxNumberedAccounts is how many accounts have their own erasure number. Earlier erasures count for every account.
	// It is part of the replicated rules.
	maxNumberedAccounts = 1024
	maxErasedName       = 64 << 10
)

type lastErasure struct {
	account string
	number  uint64
}

// Counter numbers the erasures that have begun in an event group, by account. So a resend is rejected
// only if an erasure of its own account began in the meantime. It is replicated state. The zero value has seen none.
type Counter struct {
	count    uint64
	all      uint64        // the number of the last erasure that counts for every account
	accounts []lastErasure // the later erasures, one for each account, oldest first
}

// OfAll returns the state after count erasures that named no account.
func OfAll(count uint64) Counter { return Counter{count: count, all: count} }

// Count returns how many erasures have begun.
func (c *Counter) Count() uint64 { return c.count }

// Begin records an erasure of some accounts or, without any, of all.
func (c *Counter) Begin(accounts []string) {
	c.count++
	if len(accounts) == 0 {
		*c = OfAll(c.count)
	}
	for _, name := range accounts {
		c.accounts = append(slices.DeleteFunc(c.accounts, func(m lastErasure) bool { return m.account == name }), lastErasure{name, c.count})
		if len(c.accounts) > maxNumberedAccounts {
			c.all = c.accounts[0].number
			c.accounts = slices.Delete(c.accounts, 0, 1)
		}
	}
}

// Last returns the number of the last erasure that counts for an account; 0: there was none.
func (c *Counter) Last(account string) uint64 {
	for _, m := range c.accounts {
		if m.account == account {
			return m.number
		}
	}
	return c.all
}

// Append encodes c without its count, which is stored separately.
func (c *Counter) Append(b []byte) []byte {
	b = codec.AppendCount(codec.AppendUint(b, c.all), len(c.accounts))
	for _, m := range c.accounts {
		b = codec.AppendUint(codec.AppendString(b, m.account), m.number)
	}
	return b
}

// Read is the inverse of Append.
func (c *Counter) Read(b []byte) error {
	r := codec.NewReader(b)
	c.all, c.accounts = r.Uint(), nil
	for range r.Int(maxNumberedAccounts) {
		c.accounts = append(c.accounts, lastErasure{r.String(maxErasedName), r.Uint()})
	}
	return r.Done()
}

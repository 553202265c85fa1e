// Package usage defines the billable [Counts] of an account by day. They are replicated state of an
// event group, stored as rows in its file. Memory holds only the [Changes] since the last flush.
package usage

import (
	"encoding/binary"
	"slices"
	"time"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
)

// The indexes of Counts. Files store the counts in this order, so add new ones at the end.
const (
	Accepted = iota
	System   // among Accepted
	Delivered
	Dead
	Dropped
	numCounts
)

// Counts is the usage of an account in one day, or a change of it.
type Counts [numCounts]int64

// Add adds each count of o to c.
func (c *Counts) Add(o Counts) {
	for i, n := range o {
		c[i] += n
	}
}

// Append encodes c.
func (c *Counts) Append(b []byte) []byte {
	for _, n := range c {
		b = binary.AppendVarint(b, n)
	}
	return b
}

// Read is the inverse of Append. Empty input gives zero counts.
func Read(b []byte) (c Counts, err error) {
	r := codec.NewReader(b)
	for i := 0; i < numCounts && r.More(); i++ {
		c[i] = ReadSigned(r)
	}
	return c, r.Done()
}

// ReadSigned is the inverse of binary.AppendVarint.
func ReadSigned(r *codec.Reader) int64 {
	u := r.Uint()
	return int64(u>>1) ^ -int64(u&1)
}

// Day counts days of UTC since the Unix epoch.
type Day uint32

// DayAt returns the day of a time in Unix ns.
func DayAt(ns int64) Day { return Day(max(0, ns) / int64(24*time.Hour)) } //nolint:gosec // at most 106,751

// Start is when the day begins.
func (d Day) Start() time.Time { return time.Unix(0, 0).UTC().AddDate(0, 0, int(d)) }

// MaxDays is how many of the latest days with usage are kept. Days expire by their number, not by their age,
// so a clock that leaps ahead removes nothing; the extra week is for the days that such a clock adds. It is
// part of the replicated rules.
const MaxDays = event.UsageDays + 1 + 7

// Key identifies the stored counts of one account and day.
type Key struct {
	Day     Day
	Account string
}

// prefix is the first byte of every key, so usage rows sort after the named keys of their bucket. The day
// comes next: the rows that change share pages, and the rows that expire come first.
const prefix = 0xff

// Bytes encodes k as a database key.
func (k Key) Bytes() []byte {
	return append(binary.BigEndian.AppendUint32([]byte{prefix}, uint32(k.Day)), k.Account...)
}

// KeyOf is the inverse of Key.Bytes.
func KeyOf(b []byte) (_ Key, ok bool) {
	const head = 5
	if len(b) < head || b[0] != prefix {
		return Key{}, false
	}
	return Key{Day(binary.BigEndian.Uint32(b[1:])), string(b[head:])}, true
}

// Changes are counts that the rows of a file do not include yet.
type Changes map[Key]*Counts

// Of returns the counts for k, which it creates if necessary. The caller adds to them.
func (c Changes) Of(k Key) *Counts {
	counts := c[k]
	if counts == nil {
		counts = &Counts{}
		c[k] = counts
	}
	return counts
}

// MaxSenders is how many processes Senders remembers. It is part of the replicated rules.
const MaxSenders = 256

type sender struct{ id, number uint64 }

// Senders has the number of the last command of each process that has sent counts, oldest first.
type Senders []sender

// Advance reports whether the command with this number is new for the process id, and remembers the number.
func (s *Senders) Advance(id, number uint64) bool {
	if i := slices.IndexFunc(*s, func(x sender) bool { return x.id == id }); i >= 0 {
		if (*s)[i].number >= number {
			return false
		}
		*s = slices.Delete(*s, i, i+1)
	}
	*s = append(slices.Delete(*s, 0, max(0, len(*s)+1-MaxSenders)), sender{id, number})
	return true
}

// Append encodes s.
func (s *Senders) Append(b []byte) []byte {
	for _, x := range *s {
		b = codec.AppendUint(codec.AppendUint(b, x.id), x.number)
	}
	return b
}

// Read is the inverse of Append.
func (s *Senders) Read(b []byte) error {
	r := codec.NewReader(b)
	for *s = nil; r.More(); {
		*s = append(*s, sender{r.Uint(), r.Uint()})
	}
	return r.Done()
}

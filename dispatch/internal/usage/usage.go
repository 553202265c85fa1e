// Package usage has the rows in which the outbox stores the billable usage of an account by day. They are replicated
// state, and memory holds only the [Changes] since the last flush.
package usage

import (
	"encoding/binary"
	"time"

	"example.com/belfry/dispatch/codec"
)

// The indexes of Counts. Files store the counts in this order, so add new ones at the end.
const (
	Accepted = iota
	System   // among Accepted
	Delivered
	Dead
	Dropped
	kinds
)

// Counts is the usage of an account in one day, or a change of it.
type Counts [kinds]int64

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

// Decode is the inverse of Append. Empty input gives zero counts.
func Decode(b []byte) (c Counts, err error) {
	r := codec.NewReader(b)
	for i := 0; i < kinds && r.More(); i++ {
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

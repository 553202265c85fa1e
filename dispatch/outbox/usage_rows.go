package outbox

import (
	"encoding/binary"
	"time"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
)

// The billable usage of an account by day is replicated state, stored as rows in the file. Memory holds only
// the changes since the last flush.

// The indexes of usageCounts. Files store the counts in this order, so add new ones at the end.
const (
	usedAccepted = iota
	usedSystem   // among usedAccepted
	usedDelivered
	usedDead
	usedDropped
	usedKinds
)

// usageCounts is the usage of an account in one day, or a change of it.
type usageCounts [usedKinds]int64

// Add adds each count of o to c.
func (c *usageCounts) Add(o usageCounts) {
	for i, n := range o {
		c[i] += n
	}
}

// Append encodes c.
func (c *usageCounts) Append(b []byte) []byte {
	for _, n := range c {
		b = binary.AppendVarint(b, n)
	}
	return b
}

// decodeUsage is the inverse of Append. Empty input gives zero counts.
func decodeUsage(b []byte) (c usageCounts, err error) {
	r := codec.NewReader(b)
	for i := 0; i < usedKinds && r.More(); i++ {
		c[i] = readSigned(r)
	}
	return c, r.Done()
}

// readSigned is the inverse of binary.AppendVarint.
func readSigned(r *codec.Reader) int64 {
	u := r.Uint()
	return int64(u>>1) ^ -int64(u&1)
}

// usageDay counts days of UTC since the Unix epoch.
type usageDay uint32

// usageDayAt returns the day of a time in Unix ns.
func usageDayAt(ns int64) usageDay { return usageDay(max(0, ns) / int64(24*time.Hour)) } //nolint:gosec // at most 106,751

// Start is when the day begins.
func (d usageDay) Start() time.Time { return time.Unix(0, 0).UTC().AddDate(0, 0, int(d)) }

// maxUsageDays is how many of the latest days with usage are kept. Days expire by their number, not by their age,
// so a clock that leaps ahead removes nothing; the extra week is for the days that such a clock adds. It is
// part of the replicated rules.
const maxUsageDays = event.UsageDays + 1 + 7

// usageKey identifies the stored counts of one account and day.
type usageKey struct {
	Day     usageDay
	Account string
}

// usagePrefix is the first byte of every key, so usage rows sort after the named keys of their bucket. The day
// comes next: the rows that change share pages, and the rows that expire come first.
const usagePrefix = 0xff

// Bytes encodes k as a database key.
func (k usageKey) Bytes() []byte {
	return append(binary.BigEndian.AppendUint32([]byte{usagePrefix}, uint32(k.Day)), k.Account...)
}

// usageKeyOf is the inverse of usageKey.Bytes.
func usageKeyOf(b []byte) (_ usageKey, ok bool) {
	const head = 5
	if len(b) < head || b[0] != usagePrefix {
		return usageKey{}, false
	}
	return usageKey{usageDay(binary.BigEndian.Uint32(b[1:])), string(b[head:])}, true
}

// usageChanges are counts that the rows of a file do not include yet.
type usageChanges map[usageKey]*usageCounts

// Of returns the counts for k, which it creates if necessary. The caller adds to them.
func (c usageChanges) Of(k usageKey) *usageCounts {
	counts := c[k]
	if counts == nil {
		counts = &usageCounts{}
		c[k] = counts
	}
	return counts
}

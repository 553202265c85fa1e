package outbox

import (
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"time"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/usage"
	"example.com/belfry/dispatch/outbox/internal/boltrow"
	"example.com/belfry/fsm/model"
)

// maxUsageDays is how many of the latest days with usage are kept. Days expire by their number, not by their age,
// so a clock that leaps ahead removes nothing; the extra week is for the days that such a clock adds. It is
// part of the replicated rules.
const maxUsageDays = event.UsageDays + 1 + 7

type (
	usageChanges = usage.Changes
	tallySenders = usage.Senders
)

// addUsage adds n to an account's usage on the day of at, a time in Unix nanoseconds.
//
// INV outbox-usage-exact: from feature level 4, the usage counts each acceptance and each end that was
// applied, once.
func (st *state) addUsage(account string, at int64, n usage.Counts) {
	if st.level >= model.LevelFour {
		st.used.Of(usage.Key{Day: usage.DayAt(at), Account: account}).Add(n)
	}
}

// writeUsage adds changes to the rows, and removes those of the days beyond maxUsageDays.
func writeUsage(meta *bolt.Bucket, changes usage.Changes) error {
	for key, change := range changes {
		k := key.Bytes()
		n, err := readUsage(meta, k)
		if err != nil {
			return err
		}
		n.Add(*change)
		v := n.Append(nil)
		if err := meta.Put(k, boltrow.AppendChecksum(v, k, v)); err != nil {
			return err
		}
	}
	var expired [][]byte
	if days := daysOf(meta); len(days) > maxUsageDays {
		for k := range usageRows(meta, 0, days[len(days)-maxUsageDays-1]) {
			expired = append(expired, k.Bytes())
		}
	}
	for _, k := range expired {
		if err := meta.Delete(k); err != nil {
			return err
		}
	}
	return nil
}

// daysOf returns the days that have rows, in order.
func daysOf(meta *bolt.Bucket) (days []usage.Day) {
	for c, next := meta.Cursor(), (usage.Key{}); ; {
		k, _ := c.Seek(next.Bytes())
		key, ok := usage.KeyOf(k)
		if !ok {
			return days
		}
		days, next.Day = append(days, key.Day), key.Day+1
	}
}

// readUsage returns the counts stored under key k, or zero counts if there is no such row.
func readUsage(meta *bolt.Bucket, k []byte) (usage.Counts, error) {
	v, err := boltrow.Get(meta, k)
	if err != nil {
		return usage.Counts{}, fmt.Errorf("usage: %w", err)
	}
	return usage.Decode(v)
}

// usageRows yields the keys and stored values of the usage from day first to day last.
func usageRows(meta *bolt.Bucket, first, last usage.Day) iter.Seq2[usage.Key, []byte] {
	return func(yield func(usage.Key, []byte) bool) {
		c := meta.Cursor()
		for k, v := c.Seek(usage.Key{Day: first}.Bytes()); ; k, v = c.Next() {
			if key, ok := usage.KeyOf(k); !ok || key.Day > last || !yield(key, v) {
				return
			}
		}
	}
}

// loadUsage reads the senders of Tally commands. It also verifies the checksums of the usage rows, because a
// flush cannot add to a damaged row.
func loadUsage(meta *bolt.Bucket, senders *usage.Senders) error {
	v, err := boltrow.Get(meta, metaSenders)
	if err == nil {
		err = senders.Read(v)
	}
	if err != nil {
		return err
	}
	for k, stored := range usageRows(meta, 0, math.MaxUint32) {
		if _, err := boltrow.Check(k.Bytes(), stored); err != nil {
			return err
		}
	}
	return nil
}

// viewUsage reads the usage of every event group. It calls read with the bucket of stored rows, and then
// change with each set of changes that is not yet in the file.
func (set *Set) viewUsage(read func(meta *bolt.Bucket) error, change func(usage.Changes)) error {
	return set.each(func(s *Store) error {
		s.flushMu.Lock() // or changes could be on their way into the file
		defer s.flushMu.Unlock()
		if err := s.view(func(tx *bolt.Tx) error { return read(tx.Bucket(bucketMeta)) }); err != nil {
			return fmt.Errorf("outbox: %w", err)
		}
		for _, b := range s.unwritten {
			change(b.used)
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		change(s.st.used)
		return nil
	})
}

// Billed returns the accounts that have usage in the days from first to last, sorted.
func (set *Set) Billed(first, last time.Time) ([]string, error) {
	names := map[string]bool{}
	for day, n := dayRange(first, last); n > 0; day, n = day+1, n-1 { // one at a time, so that flushes go on
		if err := set.viewUsage(func(meta *bolt.Bucket) error {
			for k := range usageRows(meta, day, day) {
				names[k.Account] = true
			}
			return nil
		}, func(c usage.Changes) {
			for k := range c {
				if k.Day == day {
					names[k.Account] = true
				}
			}
		}); err != nil {
			return nil, err
		}
	}
	return slices.Sorted(maps.Keys(names)), nil
}

// dayRange returns the day of first, and the number of days from it up to and including the day of last, at
// most maxUsageDays.
func dayRange(first, last time.Time) (usage.Day, int) {
	day := usage.DayAt(unixNano(first))
	return day, max(0, min(int(last.Sub(day.Start())/(24*time.Hour))+1, maxUsageDays))
}

// Usage returns the accepted events and the ends of deliveries that the event groups have counted for
// an account in the days from first to last, as this node has applied them. They count from feature
// level 4 on. Days without usage are missing.
func (set *Set) Usage(account string, first, last time.Time) (days []event.UsageDay, _ error) {
	from, n := dayRange(first, last)
	sums := make([]usage.Counts, n)
	key := func(i int) usage.Key { return usage.Key{Day: from + usage.Day(i), Account: account} } //nolint:gosec // a number of days
	err := set.viewUsage(func(meta *bolt.Bucket) error {
		for i := range sums {
			n, err := readUsage(meta, key(i).Bytes())
			if err != nil {
				return err
			}
			sums[i].Add(n)
		}
		return nil
	}, func(c usage.Changes) {
		for i := range sums {
			if n := c[key(i)]; n != nil {
				sums[i].Add(*n)
			}
		}
	})
	for i, n := range sums {
		if n != (usage.Counts{}) {
			days = append(days, event.UsageDay{
				Day: key(i).Day.Start(), Account: account,
				Accepted: n[usage.Accepted], SystemEvents: n[usage.System], Delivered: n[usage.Delivered], Dead: n[usage.Dead], Dropped: n[usage.Dropped],
			})
		}
	}
	return days, err
}

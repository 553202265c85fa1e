package history

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"example.com/belfry/dispatch/event"
)

// post records an event of an account with a payload of size bytes.
func post(t *testing.T, l *Log, account, id string, size int) {
	t.Helper()
	e := sampleEvent(id)
	e.Account, e.Payload = account, noise(int(hashOf(account, id)>>1), size)
	l.Record(e, sampleEntry(1))
	flush(t, l)
}

// found counts the events from small0000 on that the log has of the account small.
func foundOf(t *testing.T, l *Log, n int) (have int) {
	t.Helper()
	for i := range n {
		if rec, ok := lookup(t, l, "small", fmt.Sprintf("small%04d", i)); ok && len(rec.Deliveries) == 1 && len(rec.Deliveries[0].Attempts) == 1 {
			have++
		}
	}
	return have
}

// However much one account records, another one keeps what is within its share, and
// above it about that much. INV history-fair-share, history-gaps-told.
//
//test:long
func TestLog_greedyAccount(t *testing.T) {
	t.Parallel()
	const size, most = 2000, 1 << 20
	for n, keepsAll := range map[int]bool{190: true, 205: false} {
		l := open(t, Options{MaxBytes: most})
		for i := range n {
			post(t, l, "small", fmt.Sprintf("small%04d", i), size)
		}
		if err := l.recorder.roll(); err != nil {
			t.Fatal(err)
		}
		if has, share := l.table.accounts()[accountHash("small")], int64(most/8*7/2); (has <= share) != keepsAll || has < share*9/10 || has > share*11/10 {
			t.Fatalf("%d events take %d bytes of a share of %d", n, has, share)
		}
		for i := range 2000 { // five times the log
			post(t, l, "greedy", fmt.Sprint("greedy", i), size)
			if l.table.bytes() > most {
				t.Fatalf("after %d events there are %d bytes", i, l.table.bytes())
			}
		}
		have := foundOf(t, l, n)
		listed, _ := all(t, l, "small", event.Filter{Status: event.StatusRetrying}, 50)
		if (have == n) != keepsAll || have < 190 || len(listed) != have || (len(l.Gaps("small")) == 0) != keepsAll {
			t.Errorf("small has %d of %d events, lists %d, and has the gaps %v", have, n, len(listed), l.Gaps("small"))
		}
		if _, ok := lookup(t, l, "greedy", "greedy1999"); !ok {
			t.Error("the last event of greedy is missing")
		}
		if _, ok := lookup(t, l, "greedy", "greedy0"); ok {
			t.Error("the first event of greedy is still there")
		}
		wantGap(t, l, "greedy", accepted, event.GapNoRoom)
	}
}

// What fair shares leave of many segments becomes one, on each node, and the two become one again.
func TestLog_merge(t *testing.T) {
	t.Parallel()
	a, b := open(t, Options{}), open(t, Options{})
	for i := range 20 {
		post(t, a, "small", fmt.Sprintf("small%04d", i), 100)
		if err := a.recorder.roll(); err != nil {
			t.Fatal(err)
		}
	}
	merge := func(l *Log) {
		t.Helper()
		before := l.Segments()[0].ID
		if err := l.upkeep.merge(l.upkeep.mergeable()); err != nil {
			t.Fatal(err)
		}
		if left := l.Segments(); len(left) != 1 || left[0].Records != 20 || foundOf(t, l, 20) != 20 {
			t.Fatalf("left: %+v", left)
		}
		if !l.Merged(before) || l.Merged(l.Segments()[0].ID) {
			t.Error("the log does not tell which segments it has merged")
		}
	}
	ship(t, a, b)
	merge(a)
	merge(b)
	ship(t, a, b)
	merge(b)
}

// What an account within its share has goes when it is too old, and not before,
// whatever was copied meanwhile.
//
//test:long
func TestLog_greedyAccountAge(t *testing.T) {
	t.Parallel()
	c := &clock{epoch}
	l := open(t, Options{MaxBytes: 1 << 20, MaxAge: 72 * time.Hour, Now: c.Now})
	post(t, l, "small", "small0000", 100)
	for i := range 73 * 20 {
		c.now = epoch.Add(time.Duration(i) * time.Hour / 20)
		post(t, l, "greedy", fmt.Sprint("greedy", i), 10_000)
		if i == 72*20-1 && foundOf(t, l, 1) != 1 {
			t.Error("the event of small was gone too early")
		}
	}
	c.now = epoch.Add(73*time.Hour + time.Minute)
	if foundOf(t, l, 1) != 0 {
		t.Error("the event of small is still there")
	}
}

// Who reads without a pause has one turn, and then somebody else has theirs.
func TestLog_greedyReader(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := open(t, Options{})
		var reads sync.WaitGroup
		// A greedy read takes a second of virtual time, so the clock counts those that came first.
		queue := func(name string, after int, read func() error) {
			reads.Go(func() {
				begin := time.Now()
				err := read()
				if got := int(time.Since(begin) / time.Second); err != nil || got != after {
					t.Errorf("%s ended after %d reads of greedy, want %d: %v", name, got, after, err)
				}
			})
			synctest.Wait()
		}
		slowly := func(*reading) error {
			time.Sleep(time.Second)
			return nil
		}
		for i := range 50 {
			queue("a read of greedy", i+1, func() error { return l.read(t.Context(), "greedy", slowly) })
		}
		for _, tc := range []struct {
			account      string
			lookup, scan int
		}{{"greedy", 50, 50}, {"small", 2, 3}} {
			queue("the lookup of "+tc.account, tc.lookup, func() error {
				_, _, err := l.Lookup(tc.account, "e1")
				return err
			})
			queue("the scan of "+tc.account, tc.scan, func() error {
				_, err := l.Scan(tc.account, &event.Filter{}, event.Ref{}, 1)
				return err
			})
		}
		reads.Wait()
	})
}

// When one account fills the buffer, what another one records is kept up to its equal
// part, and of one more there is no place.
func TestLog_greedyBuffer(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	for range MaxBuffered {
		l.Record(sampleEvent("greedy"), sampleEntry(1))
	}
	small := sampleEvent("small")
	small.Account = "small"
	for range MaxBuffered/2 + 1 {
		l.Record(small, sampleEntry(1))
	}
	got := l.buffer.parts[accountHash("small")]
	if size := l.buffer.pending[len(l.buffer.pending)-1].size(); got != (waits{MaxBuffered / 2, MaxBuffered / 2 * size}) || len(l.buffer.pending) != MaxBuffered || l.buffer.waiting != MaxBuffered*size {
		t.Errorf("small has %+v of %d items and %d bytes", got, len(l.buffer.pending), l.buffer.waiting)
	}
	if dropped := testutil.ToFloat64(l.buffer.dropped); dropped != MaxBuffered/2+1 {
		t.Errorf("%v records were dropped", dropped)
	}
	wantGap(t, l, "small", accepted, event.GapDropped)
	if gaps := l.Gaps("third"); len(gaps) > 0 {
		t.Errorf("another account has the gaps %v", gaps)
	}
	l.buffer.take()
}

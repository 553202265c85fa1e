package history

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

func noteBlocks(t *testing.T, l *Log, from, n int) {
	t.Helper()
	for i := from; i < from+n; i++ {
		note(l, "acme", fmt.Sprint("e", i), i, report(i))
		flush(t, l)
	}
}

// has returns which of the events of noteBlocks a log has, and checks that the others lie in gaps
// if gaps is set.
func has(t *testing.T, l *Log, n int, gaps bool) (count int) {
	t.Helper()
	for i := range n {
		if rec, ok := lookup(t, l, "acme", fmt.Sprint("e", i)); ok && len(rec.Payload) > 0 && len(rec.Deliveries[0].Attempts) == 1 {
			count++
		} else if gaps {
			wantGap(t, l, "acme", epoch.Add(time.Duration(i)*time.Second), event.GapDamaged)
		}
	}
	return count
}

func TestLog_Import(t *testing.T) {
	t.Parallel()
	c := &clock{epoch}
	from, to := open(t, Options{NodeID: "n1", Now: c.Now}), open(t, Options{NodeID: "n2", Now: c.Now})
	for round := 1; round <= 2; round++ { // while it grows
		noteBlocks(t, from, 5*round-5, 5)
		ship(t, from, to)
		if has(t, to, 10, false) != 5*round {
			t.Errorf("round %d: the copy has %d events", round, has(t, to, 10, false))
		}
	}
	s := from.Segments()[0]
	for name, c := range map[string]Chunk{"a hole": {ID: s.ID, Version: s.Version, Offset: s.Size + 1}, "again": {ID: s.ID, Version: s.Version}, "no beginning": {ID: 1, Offset: 1}} {
		if err := to.Import(c); !errors.Is(err, ErrOffset) {
			t.Errorf("%s: %v", name, err)
		}
	}
	must(t, from.recorder.roll())
	ship(t, from, to)
	want := from.Segments()[0]
	want.Own = false
	if !slices.Equal(to.Segments(), []Segment{want}) || want.Origin != "n1" || !want.Sealed {
		t.Errorf("%+v, want %+v", to.Segments(), want)
	}

	c.now = c.now.Add(settleTime) // small blocks are packed
	tidy(t, from)
	if packed := from.Segments()[0]; packed.Size > want.Size/2 || packed.To != want.To {
		t.Errorf("%+v became %+v", want, packed)
	}
	if _, err := from.Export(s.ID, s.Version, 0, 1); !errors.Is(err, ErrGone) {
		t.Errorf("the earlier version: %v", err)
	}
	ship(t, from, to)
	if len(segmentFiles(t, to)) != 1 || has(t, to, 10, false) != 10 {
		t.Errorf("the new version must replace the old: %+v", to.Segments())
	}
	must(t, to.Drop(s.ID), to.Limit(0))
	if err := shipOne(from, to, from.Segments()[0]); !errors.Is(err, ErrNoRoom) || len(to.Gaps("acme")) > 0 || len(to.Segments()) > 0 {
		t.Errorf("without room: %v, gaps %v", err, to.Gaps("acme"))
	}
}

// A copy may have more than its original after a power failure, and keeps that.
func TestLog_Import_keepsMore(t *testing.T) {
	t.Parallel()
	from, to := open(t, Options{}), open(t, Options{})
	noteBlocks(t, from, 0, 3)
	early := killed(t, from)
	noteBlocks(t, from, 3, 3)
	ship(t, from, to)
	tidy(t, early)
	ship(t, early, to)
	to = killed(t, to)
	tidy(t, to)
	if has(t, to, 6, false) != 6 || len(to.Segments()) != 1 {
		t.Errorf("%d events in %+v", has(t, to, 6, false), to.Segments())
	}
}

// A crash may end a file at any byte.
func TestOpen_tornEnd(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	noteBlocks(t, l, 0, 3)
	file := segmentFiles(t, l)[0]
	whole, err := os.ReadFile(file)
	must(t, err)
	last := 0
	for size := len(whole) % 97; size <= len(whole); size += 97 {
		must(t, os.WriteFile(file, whole[:size], 0o600))
		after := killed(t, l)
		n := has(t, after, 3, false)
		tidy(t, after)
		if n < last || has(t, after, 3, false) != n || len(after.Gaps("acme")) > 0 {
			t.Fatalf("%d bytes have %d events, fewer had %d; gaps %v", size, n, last, after.Gaps("acme"))
		}
		last = n
	}
	if last != 3 {
		t.Errorf("the whole file has %d events", last)
	}
}

// A power failure may keep a later block and lose an earlier one. Older history stays complete.
func TestOpen_hole(t *testing.T) {
	t.Parallel()
	l := open(t, Options{Now: (&clock{epoch.Add(time.Minute)}).Now})
	noteBlocks(t, l, 0, 3)
	file := segmentFiles(t, l)[0]
	b, err := os.ReadFile(file)
	clear(b[len(b)/2:][:20])
	must(t, err, os.WriteFile(file, b, 0o600))
	l = killed(t, l)
	tidy(t, l)
	if has(t, l, 3, true) != 2 || inGap(l.Gaps("acme"), epoch.Add(-time.Hour)) {
		t.Errorf("%d events, gaps %v", has(t, l, 3, false), l.Gaps("acme"))
	}
}

// Whichever byte of a segment is wrong, its events are there or in a gap, and a copy mends it.
// INV history-gaps-told.
func TestLog_damagedSegment(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	noteBlocks(t, l, 0, 3)
	must(t, l.recorder.roll())
	good, file := killed(t, l), segmentFiles(t, l)[0]
	whole, err := os.ReadFile(file)
	must(t, err, l.Close())
	lost := 0
	for at := 0; at < len(whole); at += 41 {
		bad := slices.Clone(whole)
		bad[at] ^= 0x55
		must(t, os.WriteFile(file, bad, 0o600))
		after := killed(t, l)
		tidy(t, after)
		tidy(t, after)
		if has(t, after, 3, true) == 3 {
			continue
		}
		lost++
		if s := after.Segments(); len(s) > 0 && !s[0].Damaged {
			t.Errorf("byte %d: %+v", at, s)
		}
		ship(t, good, after)
		if has(t, after, 3, true) != 3 || len(after.Gaps("acme")) > 0 || after.Segments()[0].Damaged {
			t.Errorf("byte %d, with a copy: %+v, gaps %v", at, after.Segments(), after.Gaps("acme"))
		}
	}
	if lost == 0 {
		t.Error("nothing was damaged")
	}
}

func TestLog_Read(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	noteBlocks(t, l, 0, 3)
	noteBlocks(t, l, 0, 1) // tried again
	var got []*Stored
	for after := (time.Time{}); len(got) < 4; after = got[len(got)-1].Made {
		must(t, l.Read(l.Segments()[0].ID, after, func(s *Stored) bool { got = append(got, s); return false }))
	}
	for i, s := range got {
		want, _ := lookup(t, l, "acme", fmt.Sprint("e", i%3))
		if s.Event.ID != want.ID || string(s.Event.Payload) != string(want.Payload) || len(s.Entry.Attempt.RequestHeaders) == 0 {
			t.Errorf("record %d: %+v", i, s)
		}
	}
}

func TestLog_Losses(t *testing.T) {
	t.Parallel()
	l, peer := open(t, Options{}), open(t, Options{})
	hour := func(i int) time.Time { return epoch.Add(time.Duration(i) * time.Hour) }
	for i := range MaxLosses + 1 {
		if gaps := l.Gaps("other"); len(gaps) > 0 {
			t.Fatalf("with %d losses another account has the gaps %v", i, gaps)
		}
		l.AddLosses(Loss{Account: "acme", Gap: event.Gap{Reason: event.GapLost, From: hour(i), To: hour(i)}})
	}
	note(l, "cut", "e1", 1)
	must(t, l.Flush(), l.recorder.roll(), l.Limit(1))
	peer.AddLosses(l.Losses()...)
	peer.AddLosses(l.Losses()...)
	must(t, peer.Sync())
	if peer = killed(t, peer); len(peer.Losses()) > MaxLosses+1 {
		t.Errorf("there are %d losses", len(peer.Losses()))
	}
	for _, i := range []int{0, 1, MaxLosses} {
		wantGap(t, peer, "acme", hour(i), event.GapLost)
	}
	wantGap(t, peer, "cut", epoch.Add(time.Second), event.GapNoRoom)
}

func TestShrink(t *testing.T) {
	t.Parallel()
	l := open(t, Options{MaxBytes: 8 << 20})
	fill(t, l, 0, 1000)
	must(t, l.Close(), Shrink(l.opts.Path+"-none", 1))
	before := folderBytes(t, l)
	must(t, Shrink(l.opts.Path, 1<<20))
	l = open(t, l.opts)
	if _, ok := lookup(t, l, "acme", "e999"); !ok || before-folderBytes(t, l) < 1<<20 {
		t.Errorf("%d of %d bytes are left; the newest event: %v", folderBytes(t, l), before, ok)
	}
	wantGap(t, l, "acme", accepted, event.GapNoRoom)
}

// Two nodes have thinned a segment of different accounts. A copy takes neither away.
func TestLog_Import_thinnedDifferently(t *testing.T) {
	t.Parallel()
	logs := map[string]*Log{"a": open(t, Options{}), "b": open(t, Options{})}
	for account := range logs {
		e := sampleEvent("e")
		e.Account = account
		logs["a"].Record(e, sampleEntry(1))
	}
	must(t, logs["a"].write(), logs["a"].recorder.roll())
	ship(t, logs["a"], logs["b"])
	for account, l := range logs {
		must(t, l.upkeep.thin(l.table.all()[0], func(hash uint64) bool { return hash == accountHash(account) }))
	}
	ship(t, logs["a"], logs["b"])
	tidy(t, logs["b"])
	for account := range logs {
		if _, ok := lookup(t, logs["b"], account, "e"); !ok {
			t.Errorf("the event of %s is gone", account)
		}
	}
	if s := logs["b"].Segments(); len(s) != 2 || s[0].ID == s[1].ID || s[0].Accounts == s[1].Accounts {
		t.Errorf("want a segment for each account: %+v", s)
	}
}

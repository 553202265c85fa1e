package history

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"example.com/belfry/dispatch/event"
)

var (
	epoch    = time.Date(2026, 11, 24, 9, 0, 0, 0, time.UTC)
	accepted = epoch.Add(-123456789)
)

// clock is a time that the test sets.
type clock struct{ now time.Time }

func (c *clock) Now() time.Time { return c.now }

func open(tb testing.TB, o Options) *Log {
	tb.Helper()
	if o.Path == "" {
		o.Path = filepath.Join(tb.TempDir(), "attempts.db")
	}
	l, err := Open(o)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := l.Close(); err != nil {
			tb.Error(err)
		}
	})
	return l
}

func sampleEvent(id string) *event.Event {
	return &event.Event{Account: "acme", ID: id, Channel: "SMS", Name: "DELIVERY", ReceivedAt: epoch, Payload: []byte(`{"a":1}`)}
}

func sampleEntry(n int) Entry {
	return Entry{
		DeliveryID: "d1", ProfileID: "p", SubscriptionIDs: []string{"s1", "s2"}, URL: "https://example.org/h?k=v",
		Status: event.StatusRetrying, NextAt: epoch.Add(time.Hour), AcceptedAt: accepted,
		Attempt: &event.Attempt{
			Attempt: n, At: epoch, DurationMs: 12, StatusCode: 503, Outcome: "temporary", ErrorClass: "status", Error: "503", NodeID: "n1", WebhookID: "w",
			Timing:   &event.Timing{DNSMs: 1.25, ConnectMs: 0.001, TLSMs: 12.345, FirstByteMs: 1234.567, Reused: true},
			Response: "no\x00\r\n\ttoday",
			RequestHeaders: []event.HeaderField{
				{Name: "Authorization", Value: "Basic ***"},
				{Name: "Belfry-Attempt", Value: strconv.Itoa(n)},
				{Name: "Belfry-Channel", Value: "SMS"},
				{Name: "Belfry-Event", Value: "DELIVERY"},
				{Name: "Belfry-Event-Id", Value: "e1"},
				{Name: "Content-Type", Value: "application/json"},
				{Name: "User-Agent", Value: "belfry"},
				{Name: "Webhook-Id", Value: "w"},
				{Name: "Webhook-Timestamp", Value: strconv.FormatInt(epoch.Unix(), 10)},
			},
			ResponseHeaders: []event.HeaderField{
				{Name: "Content-Length", Value: "9"}, {Name: "Content-Type", Value: "text/plain; charset=utf-8"}, {Name: "Date", Value: "Tue, 24 Nov 2026 09:00:01 GMT"},
			},
		},
	}
}

func lookup(t *testing.T, l *Log, account, id string) (event.Record, bool) {
	t.Helper()
	rec, ok, err := l.Lookup(account, id)
	if err != nil {
		t.Fatal(err)
	}
	return rec, ok
}

func TestLog_Lookup(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "a.db")
	c := &clock{epoch}
	l, err := Open(Options{Path: path, Now: c.Now})
	if err != nil {
		t.Fatal(err)
	}
	ev := sampleEvent("e1")
	l.Record(ev, sampleEntry(1))
	if err := l.Flush(); err != nil {
		t.Fatal(err)
	}
	last := sampleEntry(2)
	last.Status, last.NextAt, last.URL = event.StatusDelivered, time.Time{}, "https://user:secret@example.org/h"
	last.Attempt.Error = strings.Repeat("x", MaxErrorLength+1)
	last.Attempt.Response = strings.Repeat("x", event.MaxResponse-2) + "\xff\xfe" // grows by its replacement
	last.Attempt.Timing = nil
	l.Record(ev, last)
	l.Record(ev, Entry{DeliveryID: "d2", ProfileID: "q", Status: event.StatusDropped, Reason: "its profile was deleted"})
	l.Record(sampleEvent("e2"), sampleEntry(1))
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}

	l = open(t, Options{Path: path, Now: c.Now})
	got, ok := lookup(t, l, "acme", "e1")
	a1, a2 := *sampleEntry(1).Attempt, *sampleEntry(2).Attempt
	a2.Error = strings.Repeat("x", MaxErrorLength-len("…")) + "…"
	a2.Response, a2.Timing = strings.Repeat("x", event.MaxResponse-len("…"))+"…", nil
	want := event.Record{Event: *ev, AcceptedAt: accepted, Deliveries: []event.Delivery{
		{
			DeliveryID: "d1", ProfileID: "p", SubscriptionIDs: []string{"s1", "s2"}, URL: "https://example.org/h",
			Status: event.StatusDelivered, Attempts: []event.Attempt{a1, a2},
		},
		{DeliveryID: "d2", ProfileID: "q", Status: event.StatusDropped, Reason: "its profile was deleted", Attempts: []event.Attempt{}},
	}}
	if diff := cmp.Diff(want, got); diff != "" || !ok {
		t.Errorf("found %v (-want +got):\n%s", ok, diff)
	}
	for _, who := range [][2]string{{"other", "e1"}, {"acme", "e3"}} {
		if _, ok := lookup(t, l, who[0], who[1]); ok {
			t.Errorf("%v was found", who)
		}
	}
	if !inFiles(t, l, "example.org") || inFiles(t, l, "secret") {
		t.Error("the files must hold a URL without its user info")
	}
}

// A delivery that ends without a further attempt keeps the address of those before.
func TestLog_Lookup_expired(t *testing.T) {
	t.Parallel()
	l := open(t, Options{Path: filepath.Join(t.TempDir(), "a.db"), Now: (&clock{epoch}).Now})
	ev := sampleEvent("e1")
	l.Record(ev, sampleEntry(1))
	l.Record(ev, Entry{DeliveryID: "d1", ProfileID: "p", Status: event.StatusDead, Reason: "it waited too long"})
	if err := l.Flush(); err != nil {
		t.Fatal(err)
	}
	got, ok := lookup(t, l, "acme", "e1")
	if !ok || len(got.Deliveries) != 1 || got.Deliveries[0].URL != sampleEntry(1).URL || got.Deliveries[0].Status != event.StatusDead {
		t.Errorf("found %v: %+v", ok, got)
	}
}

func TestLog_boundedByAge(t *testing.T) {
	t.Parallel()
	c := &clock{epoch}
	l := open(t, Options{Now: c.Now, MaxAge: time.Hour})
	l.Record(sampleEvent("old"), sampleEntry(1))
	c.now = epoch.Add(time.Minute)
	l.Record(sampleEvent("young"), sampleEntry(1))
	c.now = epoch.Add(time.Hour - 1)
	if _, ok := lookup(t, l, "acme", "old"); !ok {
		t.Error("removed before its time")
	}
	c.now = epoch.Add(time.Hour)
	if _, ok := lookup(t, l, "acme", "old"); ok {
		t.Error("kept after its time")
	}
	if _, ok := lookup(t, l, "acme", "young"); !ok {
		t.Error("the younger one was removed")
	}
}

func TestLog_bufferIsBounded(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	ev, e := sampleEvent("e"), sampleEntry(1)
	for range MaxBuffered {
		l.Record(ev, e)
	}
	if got := testutil.ToFloat64(l.buffer.dropped); got != 0 {
		t.Errorf("at the limit: %v dropped", got)
	}
	l.Record(ev, e)
	if got := testutil.ToFloat64(l.buffer.dropped); got != 1 {
		t.Errorf("above the limit: %v dropped, want 1", got)
	}
}

func TestLog_bufferIsBoundedByBytes(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	big := sampleEvent("big")
	e := sampleEntry(1)
	big.Payload = bytes.Repeat([]byte(" "), 1<<20-itemOverhead-len(e.Attempt.Response)-headerSize(e.Attempt.RequestHeaders)-headerSize(e.Attempt.ResponseHeaders))
	for range MaxBufferedBytes >> 20 {
		l.Record(big, e)
	}
	if got := testutil.ToFloat64(l.buffer.dropped); got != 0 || l.buffer.waiting != MaxBufferedBytes {
		t.Errorf("at the limit: %v dropped, %d bytes wait", got, l.buffer.waiting)
	}
	l.Record(sampleEvent("small"), e)
	if got := testutil.ToFloat64(l.buffer.dropped); got != 1 {
		t.Errorf("above the limit: %v dropped, want 1", got)
	}
	// What could not be written comes back, and the youngest stays.
	items := l.buffer.take()
	l.Record(sampleEvent("young"), e)
	l.buffer.putBack(items, MaxBuffered)
	if n := len(l.buffer.pending); n != len(items) || l.buffer.waiting > MaxBufferedBytes || l.buffer.pending[n-1].event.ID != "young" {
		t.Errorf("put back: %d of %d items, %d bytes", n, len(items), l.buffer.waiting)
	}
	l.buffer.take()
	l.Record(sampleEvent("small"), e)
	if err := l.Flush(); err != nil || l.buffer.waiting != 0 {
		t.Errorf("after a write %d bytes wait (%v)", l.buffer.waiting, err)
	}
}

func TestLog_runWrites(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := open(t, Options{})
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- l.Run(ctx) }()
		l.Record(sampleEvent("e"), sampleEntry(1))
		time.Sleep(writeInterval + time.Millisecond)
		synctest.Wait()
		l.buffer.mu.Lock()
		waiting := len(l.buffer.pending)
		l.buffer.mu.Unlock()
		if waiting != 0 {
			t.Errorf("%d records wait after an interval", waiting)
		}
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

func TestGuard(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		f       func() error
		damaged bool
	}{
		"fine":               {func() error { return nil }, false},
		"no space":           {func() error { return &fs.PathError{Op: "write", Path: "a.db", Err: syscall.ENOSPC} }, false},
		"beyond any file":    {func() error { return &fs.PathError{Op: "write", Path: "a.db", Err: syscall.EFBIG} }, true},
		"a negative offset":  {func() error { return &fs.PathError{Op: "write", Path: "a.db", Err: syscall.EINVAL} }, true},
		"a page of nonsense": {func() error { panic("page 7: not a leaf page: 0x99") }, true},
	} {
		if err := guard(c.f); errors.Is(err, errDamaged) != c.damaged {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestOpen_inUse(t *testing.T) {
	t.Parallel()
	if _, err := Open(Options{Path: open(t, Options{}).opts.Path}); !errors.Is(err, errBusy) {
		t.Errorf("a second Open: %v", err)
	}
}

// A node whose clock is ahead does not make its failed attempt the last.
func TestLog_Lookup_clocks(t *testing.T) {
	t.Parallel()
	ahead, behind := open(t, Options{Now: (&clock{epoch.Add(time.Second)}).Now}), open(t, Options{Now: (&clock{epoch}).Now})
	ahead.Record(sampleEvent("e1"), sampleEntry(1))
	second := sampleEntry(2)
	second.Status = event.StatusDelivered
	behind.Record(sampleEvent("e1"), second)
	ship(t, ahead, behind)
	if rec, _ := lookup(t, behind, "acme", "e1"); rec.Deliveries[0].Status != event.StatusDelivered || len(rec.Deliveries[0].Attempts) != 2 {
		t.Errorf("%+v", rec.Deliveries)
	}
}

func TestLog_LookupAt(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	note(l, "acme", "twice", 1, report(1))
	note(l, "acme", "twice", 2, report(2))
	for after, want := range map[time.Duration]string{time.Second: "m-1", 2 * time.Second: "m-2"} {
		rec, _, err := l.LookupAt("acme", "twice", epoch.Add(after))
		if err != nil || len(rec.Deliveries) != 1 || !bytes.Contains(rec.Payload, []byte(want)) {
			t.Errorf("after %s: %+v, %v", after, rec, err)
		}
	}
}

func FuzzRecords(f *testing.F) {
	s := stored{event: *sampleEvent("e1"), entry: sampleEntry(1)}
	f.Add(s.appendHead(nil))
	f.Add(appendEvent(nil, sampleEvent("e"), accepted))
	f.Fuzz(func(t *testing.T, b []byte) {
		if s, err := decodeStored(0, b); err == nil && !bytes.Equal(s.appendHead(nil), b) {
			t.Errorf("record %x", b)
		}
		if e, at, err := decodeEvent(b); err == nil && !bytes.Equal(appendEvent(nil, &e, at), b) {
			t.Errorf("event %x", b)
		}
	})
}

// Of two ends the later one counts, also if it was recorded first.
func TestLog_lastEnd(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	l.Record(sampleEvent("e1"), Entry{DeliveryID: "d", Status: event.StatusDropped, NextAt: epoch.Add(time.Second), AcceptedAt: epoch})
	l.Record(sampleEvent("e1"), Entry{DeliveryID: "d", Status: event.StatusDead, NextAt: epoch, AcceptedAt: epoch})
	dead, err := l.Scan("acme", &event.Filter{Status: event.StatusDead}, event.Ref{}, 1)
	if rec, _ := lookup(t, l, "acme", "e1"); rec.Deliveries[0].Status != event.StatusDropped || err != nil || len(dead.Refs) > 0 {
		t.Errorf("%+v; as dead: %v, %v", rec.Deliveries, dead.Refs, err)
	}
}

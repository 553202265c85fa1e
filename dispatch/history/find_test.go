package history

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

// report makes an event the i-th delivery report, of the size and form of a real one.
func report(i int) func(*event.Event, *Entry) {
	return func(ev *event.Event, e *Entry) {
		ev.Payload = fmt.Appendf(nil, `{"bulkId":"bulk","price":{"pricePerMessage":0.035,"currency":"EUR"},`+
			`"status":{"groupId":3,"groupName":"DELIVERED","id":5,"name":"DELIVERED_TO_HANDSET","description":"Delivered to the handset"},`+
			`"error":{"groupId":0,"groupName":"OK","id":0,"name":"NO_ERROR","description":"No Error","permanent":false},`+
			`"messageId":"m-%d","to":"49155%08d","sentAt":"2026-03-14T08:15:00.000+0000","doneAt":"2026-03-14T08:15:03.250+0000"}`, i, i)
		e.DeliveryID = fmt.Sprint("d-", i)
		if e.Attempt != nil {
			e.Attempt.WebhookID = e.DeliveryID
		}
	}
}

// findAll follows a search to its end.
func findAll(tb testing.TB, l *Log, account string, f event.Filter) (ids []string, pages int) {
	tb.Helper()
	for after := (event.Ref{}); pages == 0 || after != (event.Ref{}); pages++ {
		got, err := l.Find(tb.Context(), account, &f, after, 70)
		if err != nil {
			tb.Fatal(err)
		}
		for _, h := range got.Hits {
			ids = append(ids, h.EventID)
		}
		after = got.Upto
	}
	return ids, pages
}

func wantFound(t *testing.T, l *Log, account, text string, want ...string) {
	t.Helper()
	if got, _ := findAll(t, l, account, event.Filter{Search: text}); !slices.Equal(got, want) {
		t.Errorf("%s finds %v in %s, want %v", text, got, account, want)
	}
}

// INV history-accounts-separate.
func TestLog_Find(t *testing.T) {
	t.Parallel()
	o := Options{Path: filepath.Join(t.TempDir(), "a.db"), MaxBytes: 4 << 20}
	l := open(t, o)
	var ids []string
	for i := range MaxCandidates + 1 {
		ids = slices.Insert(ids, 0, fmt.Sprintf("e%03d", i))
		note(l, "acme", ids[0], i/3, report(i))
	}
	note(l, "acme", "e007", 2, report(7)) // tried again
	note(l, "other", "theirs", 1000, report(7))
	check := func() {
		t.Helper()
		wantFound(t, l, "acme", "M-7", "e007")
		wantFound(t, l, event.AnyAccount, "0155 0000 0007", "theirs", "e007")
		wantFound(t, l, "acme", "0156 0000 0007")
		wantFound(t, l, "acme", "theirs")
		wantFound(t, l, "acme", "d-9", "e009")
		wantFound(t, l, "acme", sampleEntry(1).URL, ids...)
	}
	check()
	none := event.Filter{Search: "bulk", Status: event.StatusDead}
	if got, pages := findAll(t, l, "acme", none); got != nil || pages != 2 {
		t.Errorf("more than MaxCandidates: %v in %d pages", got, pages)
	}
	if got, err := l.Find(t.Context(), "acme", &none, event.Ref{AcceptedAt: epoch.Add(MaxCandidates / 3 * time.Second), EventID: ids[0]}, 1); err != nil || got.Upto != (event.Ref{}) {
		t.Errorf("MaxCandidates: %+v, %v", got, err)
	}
	if got, _ := findAll(t, l, "acme", event.Filter{Search: "bulk", From: epoch.Add(time.Second), To: epoch.Add(2 * time.Second)}); !slices.Equal(got, []string{"e005", "e004", "e003"}) {
		t.Errorf("one second has %v", got)
	}

	if err := l.Close(); err != nil { // which seals the last segment
		t.Fatal(err)
	}
	l = open(t, o)
	check()
}

// INV history-fair-share.
func TestUnmatched(t *testing.T) {
	t.Parallel()
	now := epoch
	u, err := OpenUnmatched(Options{Path: filepath.Join(t.TempDir(), "u.db"), MaxBytes: 256 << 10, Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = u.Close() })
	keep := func(account, id string, i int) {
		e := sampleEvent(id)
		e.Account, e.ReceivedAt = account, epoch.Add(time.Duration(i))
		report(i)(e, &Entry{})
		u.Keep(e)
	}
	for i := range 5000 {
		keep("greedy", fmt.Sprint("g", i), i)
		if i%10 == 0 && i < 30 {
			keep("acme", fmt.Sprint("a", i/20), i)
		}
	}
	flush(t, u.Log)
	wantFound(t, u.Log, "greedy", "m-0")
	wantFound(t, u.Log, "greedy", "m-4999", "g4999")
	wantFound(t, u.Log, "acme", "m-0", "a0") // although its id was used again
	wantFound(t, u.Log, "acme", "m-10", "a0")
	if use, err := u.Usage(); err != nil || use.Records > 256<<10 {
		t.Errorf("%+v, %v", use, err)
	}
	now = epoch.Add(UnmatchedAge - time.Second)
	wantFound(t, u.Log, "acme", "m-20", "a1")
	now = epoch.Add(UnmatchedAge + time.Millisecond) // records of one instant are 1 ns apart
	wantFound(t, u.Log, event.AnyAccount, "bulk")
}

func openUnmatched(t *testing.T, o Options) Unmatched {
	t.Helper()
	o.Path = filepath.Join(t.TempDir(), "u.db")
	u, err := OpenUnmatched(o)
	must(t, err)
	t.Cleanup(func() { _ = u.Close() })
	return u
}

func unmatchedAt(id string, at time.Time) *event.Event {
	return &event.Event{Account: "acme", ID: id, Channel: "SMS", ReceivedAt: at, Payload: []byte(`{}`)}
}

// INV history-unmatched-waits, at both limits of the buffer, which nobody else empties.
func TestUnmatched_Keep_beyondTheBuffer(t *testing.T) {
	t.Parallel()
	for size, n := range map[int]int{2: MaxBuffered + 1, event.MaxEventBytes: MaxBufferedBytes/event.MaxEventBytes + 1} {
		u, payload := openUnmatched(t, Options{}), bytes.Repeat([]byte("1"), size)
		for i := range n {
			e := unmatchedAt(fmt.Sprint(i), time.Now())
			e.Payload = payload
			u.Keep(e)
		}
		_, found, err := u.Lookup("acme", fmt.Sprint(n-1))
		if gaps := u.Gaps("acme"); !found || err != nil || slices.ContainsFunc(gaps, func(g event.Gap) bool { return !g.Horizon() }) {
			t.Errorf("of %d events, the last is found: %t, %v; the gaps are %v", n, found, err, gaps)
		}
	}
}

func TestUnmatched_Restore(t *testing.T) {
	t.Parallel()
	u := openUnmatched(t, Options{
		Now:       func() time.Time { return epoch },
		Retention: func(string) (time.Duration, bool) { return time.Minute, true },
	})
	erased, expired, recent := epoch.Add(-time.Hour), epoch.Add(-time.Minute), epoch.Add(-time.Second)
	u.Hide(erased, nil)
	u.Keep(unmatchedAt("present", recent))
	u.Keep(unmatchedAt("reused", recent.Add(-1)))
	u.Restore([]*event.Event{
		unmatchedAt("before an erasure", erased), unmatchedAt("expired", expired),
		unmatchedAt("present", recent), unmatchedAt("reused", recent), unmatchedAt("missing", recent),
	})
	for id, want := range map[string]int{"before an erasure": 0, "expired": 1, "present": 1, "reused": 2, "missing": 1} {
		must(t, u.read(t.Context(), "acme", func(r *reading) error {
			all := r.records("acme", id, r.parts)
			if len(all) != want || want > 0 && all[0].event.Erased != (id == "expired") {
				t.Errorf("%s has the records %+v, want %d", id, all, want)
			}
			return nil
		}))
	}
}

// BenchmarkUnmatched_Keep is what an event without deliveries costs: its post, and in all.
func BenchmarkUnmatched_Keep(b *testing.B) {
	u, err := OpenUnmatched(Options{Path: filepath.Join(b.TempDir(), "u.db"), MaxBytes: 256 << 20})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = u.Close() })
	e := sampleEvent("")
	report(1)(e, &Entry{})
	var writing time.Duration
	for i := 1; b.Loop(); i++ {
		e.ID, e.ReceivedAt = fmt.Sprint(i), epoch.Add(time.Duration(i))
		u.Keep(e)
		if i%2500 == 0 {
			begin := time.Now()
			if err := u.Flush(); err != nil {
				b.Fatal(err)
			}
			writing += time.Since(begin)
		}
	}
	b.ReportMetric(float64(b.Elapsed()-writing)/float64(b.N), "ns-post/op")
}

// White space makes no difference, in a segment that grows or is sealed.
func TestLog_Find_whiteSpace(t *testing.T) {
	t.Parallel()
	o := Options{Path: filepath.Join(t.TempDir(), "a.db")}
	l := open(t, o)
	for i, text := range []string{"STOP", "STOP ", `\t\u200bStop \r\n`, `STOP\nALL`, `Arre\u0302t`} {
		note(l, "acme", fmt.Sprint("e", i), i, func(ev *event.Event, _ *Entry) { ev.Payload = []byte(`{"text":"` + text + `"}`) })
	}
	for range 2 {
		wantFound(t, l, "acme", "STOP", "e2", "e1", "e0")
		wantFound(t, l, "acme", "stop\u00a0", "e2", "e1", "e0")
		wantFound(t, l, "acme", "stop all", "e3")
		wantFound(t, l, "acme", "arr\u00eat", "e4")
		if parts := l.table.all(); len(parts) != 1 || !parts[0].marked(foldedValue()) {
			t.Errorf("%d segments, or one that counts as written by 0.3", len(parts))
		}
		must(t, l.Close())
		l = open(t, o)
	}
}

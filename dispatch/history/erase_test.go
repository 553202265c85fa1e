package history

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
)

const number = "4915500000007" // of report(7)

func erasure(tb testing.TB, eventID, search string) []*event.Erasure {
	tb.Helper()
	x, err := event.NewErasure("acme", epoch.Add(time.Hour), eventID, search)
	must(tb, err)
	return []*event.Erasure{x}
}

func wantErased(t *testing.T, l *Log, id string, want bool) event.Record {
	t.Helper()
	rec, ok := lookup(t, l, "acme", id)
	if !ok || rec.Erased != want || (rec.Payload == nil) != want || len(rec.Deliveries) == 0 || rec.Deliveries[0].Attempts[0].StatusCode != http.StatusServiceUnavailable {
		t.Errorf("%s: found %v, %+v; want erased: %v", id, ok, rec, want)
	}
	return rec
}

// INV history-erased-for-good.
func TestLog_Erase(t *testing.T) {
	t.Parallel()
	l, peer := open(t, Options{}), open(t, Options{})
	for i := range 20 {
		note(l, "acme", fmt.Sprint("e", i), i, report(i))
	}
	note(l, "acme", "e7", 7, report(7)) // a second attempt, without the payload
	note(l, "acme", "echo", 30, report(30), func(_ *event.Event, e *Entry) { e.Attempt.Response = "unknown: +" + number })
	ship(t, l, peer)
	must(t, os.WriteFile(l.opts.Path+asideSuffix+"1", []byte(number), 0o600))
	xs := erasure(t, "", "+49 155 00000007")
	var covered, erased []string
	must(t, l.CoveredBy(t.Context(), xs, func(_ int, ref event.Ref) { covered = append(covered, ref.EventID) }))

	l.Hide(epoch, xs)
	wantErased(t, l, "e7", true)
	wantFound(t, l, "acme", number)
	if !inFiles(t, l, "m-7") || !inFiles(t, peer, number) {
		t.Fatal("the search in files finds nothing")
	}
	must(t, l.Erase(t.Context(), epoch, xs, func(_ int, ref event.Ref) { erased = append(erased, ref.EventID) }))
	if want := []string{"e7"}; !slices.Equal(covered, want) || !slices.Equal(erased, want) {
		t.Errorf("covered %v, erased %v", covered, erased)
	}
	note(l, "acme", "e7", 7, report(7)) // it was under way
	if err := shipOne(peer, l, peer.Segments()[0]); !errors.Is(err, ErrUnerased) {
		t.Errorf("a copy that has it: %v", err)
	}
	must(t, l.Sync())
	if l = killed(t, l); inFiles(t, l, number) || inFiles(t, l, "m-7") {
		t.Error("it is still in a file")
	}
	wantErased(t, l, "e7", true)
	wantFound(t, l, "acme", "d-7", "e7")
	if a := wantErased(t, l, "e8", false).Deliveries[0].Attempts[0]; a.Response == "" || len(a.RequestHeaders) == 0 {
		t.Errorf("another event has lost something: %+v", a)
	}
	wantErased(t, l, "echo", false)

	must(t, peer.DropMissed(epoch.Add(time.Hour), nil), l.DropMissed(epoch, nil))
	if inFiles(t, peer, number) {
		t.Error("a node that missed the erasure still has it")
	}
	wantErased(t, l, "e8", false)
}

func TestLog_Erase_scope(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	note(l, "acme", "before", 3599, report(7))
	note(l, "acme", "after", 3600, report(7))
	note(l, "other", "before", 1, report(7))
	must(t, l.Erase(t.Context(), epoch, erasure(t, "", ""), nil))
	l = killed(t, l)
	wantErased(t, l, "before", true)
	wantErased(t, l, "after", false)
	wantFound(t, l, "other", number, "before")
}

// The first entry of a request has its body, and each has the response. A segment does not end
// between them, however small it is.
func TestLog_Erase_batch(t *testing.T) {
	t.Parallel()
	for _, late := range []bool{false, true} {
		l, xs := open(t, Options{MaxBytes: 64 << 10}), erasure(t, "e7", "")
		if late { // the request was under way
			must(t, l.Erase(t.Context(), epoch, xs, nil))
		}
		for i := range 8 {
			note(l, "acme", fmt.Sprint("e", i), i, report(i), func(_ *event.Event, e *Entry) {
				e.More, e.Attempt.WebhookID, e.Attempt.Response = i < 7, "batch", "got "+number
				if i == 0 {
					e.Sent, _ = Describe([]byte("<to>"+number+"</to>"), nil)
				}
			})
			flush(t, l)
		}
		if !late {
			must(t, l.Erase(t.Context(), epoch, xs, nil))
		}
		if inFiles(t, l, number) {
			t.Errorf("late %v: it is still in a file", late)
		}
		wantErased(t, l, "e0", false)
	}
}

// A finished erasure costs reads nothing, and is applied to new records for a while.
func TestLog_Hide_forgets(t *testing.T) {
	t.Parallel()
	c := &clock{epoch}
	l := open(t, Options{Now: c.Now})
	want := func(reads, writes int) {
		t.Helper()
		tidy(t, l)
		if r, w := l.rules.now(); len(r) != reads || len(w) != writes {
			t.Errorf("at %s there are the rules %v and %v", c.now, r, w)
		}
		e := sampleEvent("e9")
		report(7)(e, new(sampleEntry(1)))
		e.Account = "acme"
		if l.Censors(e, epoch) != (writes == 1) || l.Censors(e, epoch.Add(time.Hour)) {
			t.Errorf("at %s Censors disagrees with the rules", c.now)
		}
	}
	l.Hide(epoch, erasure(t, "", "+"+number))
	c.now = c.now.Add(2 * hideFor)
	want(1, 1)
	l.Hide(epoch, nil)
	c.now = c.now.Add(hideFor - 1)
	want(0, 1)
	note(l, "acme", "e7", 7, report(7))
	if !wantErased(t, l, "e7", true).Erased || inFiles(t, l, number) {
		t.Error("an attempt that was under way is stored")
	}
	c.now = c.now.Add(1)
	want(0, 0)
	many := make([]*event.Erasure, maxEnded+1)
	for i := range many {
		many[i] = &event.Erasure{Account: fmt.Sprint(i)}
	}
	l.Hide(epoch, many)
	l.Hide(epoch, nil)
	want(0, maxEnded)
}

// The attempts of other members of a request are hidden at once too.
func TestLog_Hide_batch(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	for _, ids := range [][]int{{7}, {5, 6, 7, 8}, {8, 9}} {
		for i, n := range ids {
			note(l, "acme", fmt.Sprint("e", n), n, report(n), func(_ *event.Event, e *Entry) {
				e.More, e.Attempt.WebhookID, e.Attempt.Attempt = i+1 < len(ids), fmt.Sprint("batch", len(ids)), 5-len(ids)
			})
		}
	}
	flush(t, l)
	xs := erasure(t, "", number)
	l.Hide(epoch, xs)
	for range 2 {
		for id, want := range map[string][]bool{"e5": {false}, "e8": {false, true}, "e9": {true}} {
			for i, a := range wantErased(t, l, id, false).Deliveries[0].Attempts {
				if (a.Response != "") != want[i] {
					t.Errorf("%s: %+v", id, a)
				}
			}
		}
		must(t, l.Erase(t.Context(), epoch, xs, nil))
		l.Hide(epoch, nil)
	}
}

// INV event-derived-goes-along.
func TestLog_Erase_withoutPayloads(t *testing.T) {
	t.Parallel()
	l := open(t, Options{
		Retention: func(string) (time.Duration, bool) { return 0, true },
		Held: func(account, id string) (event.Event, bool) {
			payload, ok := map[string]string{"d-7": number, "d-8": "8"}[id]
			return event.Event{Account: account, Payload: []byte(payload)}, ok
		},
	})
	for _, n := range []int{7, 8, 9, 3600} {
		note(l, "acme", fmt.Sprint("e", n), n, report(n))
	}
	flush(t, l)
	xs := erasure(t, "", number)
	l.Hide(epoch, xs)
	for range 2 {
		for id, stays := range map[string]bool{"e7": false, "e8": true, "e9": false, "e3600": true} {
			if a := wantErased(t, l, id, true).Deliveries[0].Attempts[0]; (a.Response != "") != stays || (len(a.RequestHeaders) > 0) != stays {
				t.Errorf("%s: %+v", id, a)
			}
		}
		must(t, l.Erase(t.Context(), epoch, xs, nil))
		l = killed(t, l)
	}
}

func TestLog_Erase_cloudEventAndItsNotice(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	note(l, "acme", "/shop own-id", 7, report(7))
	must(t, l.write(), l.recorder.roll())
	note(l, "acme", "dead-d-7-1", 7200, func(ev *event.Event, _ *Entry) {
		ev.Channel, ev.Name = event.ChannelOperator, event.NoticeDead
		ev.Payload = fmt.Appendf(nil, `{"eventId":"/shop own-id","acceptedAt":%q,"url":"https://example.org/ana"}`, epoch.Format(time.RFC3339))
	})
	flush(t, l)
	var found []string
	must(t, l.Erase(t.Context(), epoch, erasure(t, "own-id", ""), func(_ int, ref event.Ref) { found = append(found, ref.EventID) }))
	if inFiles(t, l, number) || inFiles(t, l, "org/ana") || !slices.Equal(found, []string{"/shop own-id"}) {
		t.Errorf("it is still in a file, or found %v", found)
	}
}

func TestLog_Erase_cloudEventIDWithSpace(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	note(l, "acme", "/shop own-id ", 7, report(7))
	must(t, l.Erase(t.Context(), epoch, erasure(t, "own-id ", ""), nil))
	if inFiles(t, l, number) {
		t.Error("it is still in a file")
	}
}

// INV history-erasures-take-turns.
func TestLog_Erase_takesTurns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const segments = 20
		l := open(t, Options{})
		for i := range segments {
			note(l, "acme", fmt.Sprint("e", i), i, report(7))
			note(l, "bank", fmt.Sprint("b", i), i, report(i+10))
			must(t, l.write(), l.recorder.roll())
		}
		var erased atomic.Int32
		var large sync.WaitGroup
		large.Go(func() {
			if err := l.Erase(t.Context(), epoch, erasure(t, "", number), func(int, event.Ref) { erased.Add(1); time.Sleep(eraseTurn) }); err != nil {
				t.Error(err)
			}
		})
		time.Sleep(eraseTurn * 3 / 2) // while it rests
		small := &event.Erasure{Account: "bank", Before: epoch.Add(time.Hour), EventID: "b0"}
		must(t, l.Erase(t.Context(), time.Time{}, []*event.Erasure{small}, nil))
		// Two came before its first turn, it rewrites one for both, and one follows each of its two turns.
		if n := erased.Load(); n > 5 || inFiles(t, l, "m-10") {
			t.Errorf("the small erasure has waited for %d segments of the large one", n)
		}
		large.Wait()
		if inFiles(t, l, number) || !inFiles(t, l, "m-11") {
			t.Error("the files must have the other events alone")
		}
	})
}

func TestLog_DropMissed_ahead(t *testing.T) {
	t.Parallel()
	l, ahead := open(t, Options{}), map[string]time.Time{"bank": epoch.Add(time.Hour)}
	note(l, "acme", "e7", 7, report(7))
	must(t, l.Sync())
	rolledBack := killed(t, l)
	must(t, l.Erased(time.Time{}, ahead))
	l = killed(t, l)
	must(t, l.DropMissed(time.Time{}, ahead), rolledBack.DropMissed(time.Time{}, ahead))
	if !inFiles(t, l, number) || inFiles(t, rolledBack, number) || !rolledBack.manifest.erased().IsZero() {
		t.Error("only the log that has missed the erasure must lose its segments")
	}
}

// INV history-retention-never-returns.
func TestLog_retention_raised(t *testing.T) {
	t.Parallel()
	c, limited, goneBy := &clock{epoch}, true, time.Time{}
	o := Options{Now: c.Now, Retention: func(string) (time.Duration, bool) { return time.Minute, limited }, GoneBy: func(string) time.Time { return goneBy }}
	l, peer := open(t, o), open(t, o)
	note(l, "acme", "e7", 0, report(7))
	c.now = epoch.Add(time.Second)
	note(l, "acme", "e8", 0, report(8))
	ship(t, l, peer)
	c.now = epoch.Add(time.Minute)
	wantErased(t, l, "e7", true)
	limited = false
	must(t, l.Sync())
	l = killed(t, l)
	wantErased(t, l, "e7", true)
	goneBy = epoch
	c.now = epoch.Add(retainPause)
	for _, log := range []*Log{peer, l} {
		wantErased(t, log, "e7", true)
		tidy(t, log)
		if inFiles(t, log, number) {
			t.Error("it is still in a file")
		}
		wantErased(t, log, "e8", false)
	}
}

// A horizon from a clock that was ahead still covers its records, but no new one, even when the clock gets there.
func TestLog_retention_timeGoesBack(t *testing.T) {
	t.Parallel()
	ahead := epoch.Add(time.Hour)
	for _, goneBy := range []time.Time{{}, ahead} {
		c, limited := &clock{ahead}, true
		l := open(t, Options{Now: c.Now, Retention: func(string) (time.Duration, bool) { return time.Minute, limited }, GoneBy: func(string) time.Time { return goneBy }})
		note(l, "acme", "e7", 0, report(7))
		c.now = ahead.Add(time.Minute)
		wantErased(t, l, "e7", true)
		c.now, limited = epoch, false
		note(l, "acme", "e8", 0, report(8))
		wantErased(t, l, "e8", false)
		wantErased(t, l, "e7", true)
		c.now = epoch.Add(retainPause)
		tidy(t, l)
		if inFiles(t, l, number) {
			t.Error("it is still in a file")
		}
		must(t, l.Sync())
		c.now = ahead.Add(retainPause)
		l = killed(t, l)
		tidy(t, l)
		wantErased(t, l, "e8", false)
	}
}

// Each delivery keeps the config index of its own record, even without its payload.
func TestLog_configIndex(t *testing.T) {
	t.Parallel()
	l := open(t, Options{Retention: func(string) (time.Duration, bool) { return 0, true }})
	for i, id := range []string{"first", "first", "caught up"} {
		l.Record(&event.Event{Account: "acme", ID: "e", Channel: "SMS", ConfigIndex: []uint64{7, 0, 300}[i]}, Entry{DeliveryID: id, Status: event.StatusDelivered})
	}
	if err := l.Flush(); err != nil {
		t.Fatal(err)
	}
	rec, _, err := l.Lookup("acme", "e")
	if ds := rec.Deliveries; err != nil || !rec.Erased || len(ds) != 2 || ds[0].ConfigIndex != 7 || ds[1].ConfigIndex != 300 {
		t.Errorf("%+v, %v", rec, err)
	}
}

// Only a retention leaves it to other nodes whether an event has a payload.
func TestLog_retention_outlived(t *testing.T) {
	t.Parallel()
	c := &clock{epoch}
	l := open(t, Options{Now: c.Now, Retention: func(string) (time.Duration, bool) { return time.Minute, true }})
	note(l, "acme", "old", 0, report(7))
	c.now = epoch.Add(time.Minute)
	note(l, "acme", "young", 0, report(8))
	l.Record(&event.Event{Account: "acme", ID: "erased", Channel: "SMS", Erased: true}, Entry{DeliveryID: "d", Status: event.StatusDropped})
	for id, want := range map[string]bool{"old": true, "young": false, "erased": false} {
		if rec, ok, err := l.Lookup("acme", id); !ok || err != nil || rec.Outlived != want || rec.Erased != (id != "young") {
			t.Errorf("%s: %+v, %v", id, rec, err)
		}
	}
}

// INV history-retention-never-returns: the record that a killed node lacked is made later.
func TestLog_retention_lateRecord(t *testing.T) {
	t.Parallel()
	c := &clock{epoch.Add(time.Minute)}
	l := open(t, Options{Now: c.Now, Retention: func(string) (time.Duration, bool) { return time.Minute, true }})
	for id, ended := range map[string]time.Time{"e7": epoch, "e8": epoch.Add(1)} {
		l.Record(&event.Event{Account: "acme", ID: id, Channel: "SMS", Payload: []byte(`{"n":1}`)}, Entry{DeliveryID: id, Status: event.StatusDelivered, NextAt: ended})
		if rec, ok, err := l.Lookup("acme", id); !ok || err != nil || rec.Erased != (id == "e7") {
			t.Errorf("%s: %+v, %v", id, rec, err)
		}
	}
}

// INV history-retention-removes: on a node that goes on recording, and in its copies.
func TestLog_retention_leavesFiles(t *testing.T) {
	t.Parallel()
	const promised = 15
	for _, keep := range []int{1, 25} {
		c := &clock{epoch}
		o := Options{Now: c.Now, Retention: func(string) (time.Duration, bool) { return time.Duration(keep) * time.Minute, true }}
		l, peer := open(t, o), open(t, o)
		for minute := range 50 {
			c.now = epoch.Add(time.Duration(minute) * time.Minute)
			note(l, "acme", fmt.Sprint("e", 100+minute), 0, report(100+minute))
			note(l, "acme", "retried", 0, report(7))
			must(t, l.write())
			own := l.Segments()
			must(t, shipOne(l, peer, own[len(own)-1]))
			for _, log := range []*Log{l, peer} {
				tidy(t, log)
				if old := minute - keep - promised; old >= 0 && inFiles(t, log, fmt.Sprint("m-", 100+old)) {
					t.Fatalf("keeping %d: the payload of minute %d is in a file in minute %d", keep, old, minute)
				}
				wantErased(t, log, "retried", false)
				wantErased(t, log, fmt.Sprint("e", 100+max(0, minute-keep+1)), false)
			}
		}
	}
}

func TestLog_retention(t *testing.T) {
	t.Parallel()
	c, keep := &clock{epoch}, 2*time.Hour
	l := open(t, Options{Now: c.Now, Retention: func(account string) (time.Duration, bool) { return keep, account == "acme" }})
	note(l, "acme", "e7", 0, report(7))
	note(l, "other", "e8", 0, report(8))
	c.now = epoch.Add(keep - 1)
	tidy(t, l)
	wantErased(t, l, "e7", false)
	c.now = epoch.Add(keep)
	wantErased(t, l, "e7", true)
	c.now = c.now.Add(retainInterval)
	tidy(t, l)
	if inFiles(t, l, number) || !inFiles(t, l, "m-8") {
		t.Error("after the retention, the files must have the payload of the other account alone")
	}
	if got := l.Accounts(); !slices.Equal(got, []string{"acme", "other"}) {
		t.Errorf("accounts: %v", got)
	}

	keep = 0 // until delivered
	note(l, "acme", "fails", 0, report(7))
	note(l, "acme", "arrives", 0, report(7), func(_ *event.Event, e *Entry) { e.Status, e.Attempt.Response = event.StatusDelivered, number })
	if rec := wantErased(t, l, "fails", true); inFiles(t, l, number) || !strings.Contains(rec.Deliveries[0].Attempts[0].Response, "today") {
		t.Errorf("no payload is stored, but why an attempt failed is: %+v", rec)
	}
	c.now = c.now.Add(maxSpan + time.Second)
	tidy(t, l)
	if wantErased(t, killed(t, l), "fails", true).Deliveries[0].Attempts[0].Response != "" {
		t.Error("the response is kept for good")
	}
}

// Records that are written, copied and read while erasures and upkeep rewrite segments stay whole.
func TestLog_Erase_meanwhile(t *testing.T) {
	t.Parallel()
	const n = 600
	l, peer := open(t, Options{MaxBytes: 2 << 20}), open(t, Options{})
	done := make(chan struct{})
	var others sync.WaitGroup
	repeat := func(step func() error) {
		others.Go(func() {
			for {
				if err := step(); err != nil && !errors.Is(err, ErrGone) {
					t.Error(err)
				}
				select {
				case <-done:
					return
				case <-time.After(time.Millisecond):
				}
			}
		})
	}
	xs, upto := erasure(t, "", "+"+number), epoch
	repeat(func() error { upto = upto.Add(1); return l.Erase(t.Context(), upto, xs, nil) })
	repeat(func() error { return errors.Join(l.upkeep.tidy(t.Context()), l.Sync(), peer.Sync()) })
	repeat(func() (err error) {
		for _, s := range l.Segments() {
			err = errors.Join(err, unlessGone(shipOne(l, peer, s)))
		}
		return err
	})
	for i := range n {
		note(l, "acme", fmt.Sprint("e", i), i, report(i))
		if _, ok := lookup(t, l, "acme", fmt.Sprint("e", i/2)); !ok {
			t.Errorf("e%d is missing", i/2)
		}
	}
	close(done)
	others.Wait()
	ship(t, l, peer)
	if has(t, l, n, false) != n-1 || has(t, peer, n, false) != n-1 {
		t.Errorf("%d events are whole, and %d copies; want %d", has(t, l, n, false), has(t, peer, n, false), n-1)
	}
}

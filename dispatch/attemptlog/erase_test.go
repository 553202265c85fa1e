package attemptlog

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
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

// INV attemptlog-erased-for-good.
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
	must(t, l.Covered(t.Context(), xs[0], func(ref event.Ref) { covered = append(covered, ref.EventID) }))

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

	must(t, peer.DropUnerased(epoch.Add(time.Hour)), l.DropUnerased(epoch))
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
				if e.More, e.Attempt.WebhookID, e.Attempt.Response = i < 7, "batch", "got "+number; i == 0 {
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

func TestLog_Hide_forgets(t *testing.T) {
	t.Parallel()
	c := &clock{epoch}
	l := open(t, Options{Now: c.Now})
	l.Hide(epoch, erasure(t, "", "+"+number))
	c.now = c.now.Add(2 * hideFor)
	if tidy(t, l); len(l.rules.of("acme")) != 1 {
		t.Fatal("an unfinished erasure was forgotten")
	}
	must(t, l.Erase(t.Context(), epoch, erasure(t, "", "+"+number), nil))
	for _, step := range []struct {
		after time.Duration
		rules int
	}{{hideFor - 1, 1}, {1, 0}} {
		c.now = c.now.Add(step.after)
		if tidy(t, l); len(l.rules.of("acme")) != step.rules {
			t.Errorf("at %s there are the rules %v", c.now, l.rules.of("acme"))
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
	if tidy(t, l); inFiles(t, l, number) || !inFiles(t, l, "m-8") {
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
	if tidy(t, l); wantErased(t, killed(t, l), "fails", true).Deliveries[0].Attempts[0].Response != "" {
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
	if ship(t, l, peer); has(t, l, n, false) != n-1 || has(t, peer, n, false) != n-1 {
		t.Errorf("%d events are whole, and %d copies; want %d", has(t, l, n, false), has(t, peer, n, false), n-1)
	}
}

package history

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/internal/segment"
	"example.com/belfry/dispatch/internal/timeline"
)

// note records one end of a delivery of an event that was accepted at a second.
func note(l *Log, account, id string, second int, change ...func(*event.Event, *Entry)) {
	ev, e := sampleEvent(id), sampleEntry(1)
	ev.Account, e.AcceptedAt = account, epoch.Add(time.Duration(second)*time.Second)
	for _, c := range change {
		c(ev, &e)
	}
	l.Record(ev, e)
}

// all follows a list to its end, and counts the Scans it took.
func all(tb testing.TB, l *Log, account string, f event.Filter, limit int) (refs []event.Ref, scans int) {
	tb.Helper()
	var after event.Ref
	for {
		scans++
		s, err := l.Scan(account, &f, after, limit)
		if err != nil {
			tb.Fatal(err)
		}
		for _, r := range s.Refs {
			if !s.Done && r.After(s.Upto) {
				tb.Fatalf("%v lies behind %v", r, s.Upto)
			}
		}
		refs = append(refs, s.Refs...)
		if s.Done {
			return refs, scans
		}
		if !s.Upto.After(after) {
			tb.Fatalf("no progress at %v", after)
		}
		after = s.Upto
	}
}

func ids(refs []event.Ref) (out []string) {
	for _, r := range refs {
		out = append(out, r.EventID)
	}
	return out
}

func wantIDs(tb testing.TB, l *Log, account string, f event.Filter, want ...string) {
	tb.Helper()
	refs, _ := all(tb, l, account, f, 2)
	if got := ids(refs); !slices.Equal(got, want) {
		tb.Errorf("%s, %+v: %v, want %v", account, f, got, want)
	}
}

// INV history-accounts-separate.
func TestScan_order(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	note(l, "acme", "b", 2)
	note(l, "acme", "old", 1)
	note(l, "acme", "a", 2)
	note(l, "acme", "c", 2)
	note(l, "acme", "c", 2) // a second record is no second event
	note(l, "acme", "new", 3)
	note(l, "acm", "other", 2)
	note(l, "acmee", "other", 2)
	note(l, "acme", "unlisted", 0, func(_ *event.Event, e *Entry) { e.AcceptedAt = time.Time{} })
	note(l, "acme", "ancient", 0, func(_ *event.Event, e *Entry) { e.AcceptedAt = time.Date(1901, 1, 1, 0, 0, 0, 0, time.UTC) })
	wantIDs(t, l, "acme", event.Filter{}, "new", "c", "b", "a", "old", "ancient")
	wantIDs(t, l, "acm", event.Filter{}, "other")
	wantIDs(t, l, "nobody", event.Filter{})

	s, err := l.Scan("acme", &event.Filter{}, event.Ref{}, 2) // ties are finished
	if err != nil || s.Done || !slices.Equal(ids(s.Refs), []string{"new", "c", "b", "a"}) || s.Upto != (event.Ref{AcceptedAt: epoch.Add(2 * time.Second)}) {
		t.Errorf("%+v, %v", s, err)
	}
	for after, want := range map[string][]string{"c": {"b", "a", "old", "ancient"}, "a": {"old", "ancient"}, "": {"old", "ancient"}} {
		s, err := l.Scan("acme", &event.Filter{}, event.Ref{AcceptedAt: epoch.Add(2 * time.Second), EventID: after}, 0)
		if err != nil || !s.Done || !slices.Equal(ids(s.Refs), want) {
			t.Errorf("after %q: %+v, %v", after, s, err)
		}
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if s, err := l.Scan("acme", &event.Filter{}, event.Ref{}, 1); err != nil || !s.Done || len(s.Refs) != 0 {
		t.Errorf("after Close: %+v, %v", s, err)
	}
}

func TestScan_filter(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	delivery := func(id, profile, sub string, s event.Status) func(*event.Event, *Entry) {
		return func(_ *event.Event, e *Entry) {
			e.DeliveryID, e.ProfileID, e.SubscriptionIDs, e.Status = id, profile, []string{sub}, s
		}
	}
	note(l, "a", "1", 1, delivery("d1", "p", "s", event.StatusRetrying), func(e *event.Event, _ *Entry) { e.Channel, e.Resource = "EMAIL", "res" })
	note(l, "a", "1", 1, delivery("d2", "q", "t", event.StatusDead))
	note(l, "a", "1", 1, delivery("d1", "p", "s", event.StatusDelivered))
	note(l, "a", "2", 2, delivery("d3", "q", "s", event.StatusDelivered), func(e *event.Event, _ *Entry) {
		e.Name, e.ApplicationID, e.EntityID, e.User, e.OrderingKey = "SEEN", "app", "ent", "u", "k"
	})
	wantIDs(t, l, "a", event.Filter{Channel: "EMAIL"}, "1")
	wantIDs(t, l, "a", event.Filter{Resource: "res"}, "1")
	wantIDs(t, l, "a", event.Filter{Name: "SEEN", ApplicationID: "app", EntityID: "ent"}, "2")
	wantIDs(t, l, "a", event.Filter{User: "u", OrderingKey: "k"}, "2")
	wantIDs(t, l, "a", event.Filter{User: "k"})
	wantIDs(t, l, "a", event.Filter{Name: "SEEN", Resource: "res"})
	wantIDs(t, l, "a", event.Filter{Status: event.StatusDelivered}, "2", "1")
	wantIDs(t, l, "a", event.Filter{Status: event.StatusRetrying}) // it was
	wantIDs(t, l, "a", event.Filter{Status: event.StatusDead, ProfileID: "q"}, "1")
	wantIDs(t, l, "a", event.Filter{Status: event.StatusDead, ProfileID: "p"}) // of two deliveries
	wantIDs(t, l, "a", event.Filter{SubscriptionID: "s"}, "2", "1")
	wantIDs(t, l, "a", event.Filter{SubscriptionID: "t", ProfileID: "q"}, "1")
	wantIDs(t, l, "a", event.Filter{From: epoch.Add(2 * time.Second)}, "2")
	wantIDs(t, l, "a", event.Filter{To: epoch.Add(2 * time.Second)}, "1")
	wantIDs(t, l, "a", event.Filter{From: epoch.Add(1 * time.Second), To: epoch.Add(2*time.Second + 1)}, "2", "1")
	wantIDs(t, l, "a", event.Filter{From: epoch.Add(3 * time.Second)})
}

// One Scan finds an event behind more others than it may read, in a segment that grows or is sealed.
func TestScan_byIndex(t *testing.T) {
	t.Parallel()
	o := Options{Path: filepath.Join(t.TempDir(), "a.db")}
	l := open(t, o)
	note(l, "a", "rare", 0, func(ev *event.Event, e *Entry) {
		ev.Channel, ev.Name, ev.Resource, ev.ApplicationID, ev.EntityID, ev.User, ev.OrderingKey = "EMAIL", "BOUNCE", "+4915550100001", "1", "2", "3", "4"
		ev.ConfigIndex, e.Status, e.ProfileID, e.SubscriptionIDs = 7, event.StatusDropped, "quiet", []string{"one", "two"}
	})
	for i := range 2 * MaxScan {
		note(l, "a", fmt.Sprint("e", i), 1+i, func(ev *event.Event, _ *Entry) { ev.ConfigIndex, ev.Payload = 8, []byte(`[1,2,3,4,"EMAIL"]`) })
	}
	for range 2 {
		for _, f := range []event.Filter{
			{Channel: "EMAIL"},
			{Name: "BOUNCE"},
			{Channel: "EMAIL", Name: "BOUNCE"},
			{Resource: "4915550100001"},
			{ApplicationID: "1"},
			{EntityID: "2"},
			{User: "3"},
			{OrderingKey: "4"},
			{ProfileID: "quiet"},
			{SubscriptionID: "two"},
			{Status: event.StatusDropped},
			{Keys: &event.Keys{timeline.MatchedBefore(8)}},
		} {
			if refs, scans := all(t, l, "a", f, 10); len(refs) != 1 || refs[0].EventID != "rare" || scans != 1 {
				t.Errorf("%+v: %v in %d scans", f, refs, scans)
			}
		}
		must(t, l.Close())
		l = open(t, o)
	}
}

// Common values that rarely meet cost no reading either, although every block has both.
func TestScan_valuesThatRarelyMeet(t *testing.T) {
	t.Parallel()
	o := Options{Path: filepath.Join(t.TempDir(), "a.db")}
	l := open(t, o)
	for i := range 2*MaxScan + 4 {
		note(l, "a", fmt.Sprint("e", i), i, func(ev *event.Event, e *Entry) {
			ev.EntityID, ev.User, ev.Name, e.Status, e.SubscriptionIDs = "shop", "ada", "DELIVERY", event.StatusDelivered, []string{"reports"}
			if i%2 == 0 {
				ev.EntityID, ev.User, ev.Name, e.Status, e.SubscriptionIDs = "bank", "bob", "CLICK", event.StatusDead, []string{"clicks"}
			}
			if i == 0 {
				ev.EntityID, e.SubscriptionIDs = "shop", []string{"all", "clicks"}
			}
		})
	}
	for range 2 {
		for _, f := range []event.Filter{{Status: event.StatusDead}, {User: "bob"}, {Name: "CLICK"}, {SubscriptionID: "clicks"}} {
			f.EntityID = "shop"
			if refs, scans := all(t, l, "a", f, 10); len(refs) != 1 || refs[0].EventID != "e0" || scans != 1 {
				t.Errorf("%+v: %v in %d scans", f, refs, scans)
			}
		}
		must(t, l.Close())
		l = open(t, o)
	}
}

// Dead letters that were delivered since are read once, and found again if they die again.
func TestScan_superseded(t *testing.T) {
	t.Parallel()
	l, dead := open(t, Options{}), event.Filter{Status: event.StatusDead}
	end := func(i, attempt int, status event.Status) {
		note(l, "a", fmt.Sprint("e", i), i, func(_ *event.Event, e *Entry) {
			e.Status, e.Attempt.Attempt, e.NextAt = status, attempt, epoch.Add(time.Duration(attempt)*time.Hour)
		})
	}
	for i := range MaxScan + 1 {
		end(i, 1, event.StatusDead)
		end(i, 2, event.StatusDelivered)
	}
	for _, want := range []int{2, 1} {
		if refs, scans := all(t, l, "a", dead, 10); len(refs) != 0 || scans != want {
			t.Errorf("%v in %d scans, want none in %d", refs, scans, want)
		}
	}
	end(7, 3, event.StatusDead)
	wantIDs(t, l, "a", dead, "e7")
}

// The index of release 0.5 has no keys or signs, so its records are read.
func TestScan_indexWithoutKeys(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	p, err := l.draft(1, &segment.Summary{}, func(w *writer) error {
		s := stored{made: 1, event: *sampleEvent("old"), entry: sampleEntry(1)}
		s.event.Account, s.event.EntityID, s.entry.AcceptedAt = "a", "shop", epoch
		r := segment.Record{Made: s.made, Head: s.appendHead(nil)}
		s.index(&r, &l.opts)
		r.Key.Sign, r.Values = 0, append(slices.Collect(s.event.ValueHashes), foldedValue())
		return w.Add(&r)
	})
	must(t, err)
	must(t, l.table.put(p))
	wantIDs(t, l, "a", event.Filter{EntityID: "shop", Channel: sampleEvent("old").Channel}, "old")
	wantIDs(t, l, "a", event.Filter{EntityID: "bank"})
}

func TestScan_bounded(t *testing.T) {
	t.Parallel()
	l := open(t, Options{})
	for i := range MaxScan + 1 {
		note(l, "a", fmt.Sprintf("%05d", i), i, func(e *event.Event, _ *Entry) { e.ConfigIndex = uint64(1 + i%2) })
	}
	f := event.Filter{From: epoch.Add(time.Second)}
	if refs, scans := all(t, l, "a", f, 0); len(refs) != MaxScan || scans != 1 {
		t.Errorf("at the limit: %d events in %d scans", len(refs), scans)
	}
	if refs, scans := all(t, l, "a", event.Filter{}, 0); len(refs) != MaxScan+1 || scans != 2 {
		t.Errorf("one above: %d events in %d scans", len(refs), scans)
	}
	f = event.Filter{Keys: &event.Keys{timeline.MatchedBefore(2), timeline.AppendEventKeys(nil, &event.Event{ConfigIndex: 2})}} // every block has both
	s, err := l.Scan("a", &f, event.Ref{}, 1)
	if err != nil || s.Done || len(s.Refs) != 0 || !s.Upto.AcceptedAt.Equal(epoch.Add(time.Second)) {
		t.Errorf("without a match: %+v, %v", s, err)
	}
	// The index knows the status, so no record is read.
	if _, scans := all(t, l, "a", event.Filter{Status: event.StatusDead}, 0); scans != 1 {
		t.Errorf("with a status: %d scans, want 1", scans)
	}
}

// The list goes with the events.
func TestScan_trimmed(t *testing.T) {
	t.Parallel()
	c := &clock{epoch}
	l := open(t, Options{Now: c.Now, MaxAge: time.Hour})
	note(l, "a", "old", 1)
	c.now = epoch.Add(time.Minute)
	note(l, "a", "young", 2)
	wantIDs(t, l, "a", event.Filter{}, "young", "old")
	c.now = epoch.Add(time.Hour)
	wantIDs(t, l, "a", event.Filter{}, "young")
	note(l, "a", "old", 1) // tried once more
	wantIDs(t, l, "a", event.Filter{}, "young", "old")
	c.now = epoch.Add(3 * time.Hour)
	wantIDs(t, l, "a", event.Filter{})
	if size := folderBytes(t, l); size != 0 {
		t.Errorf("%d bytes are kept of nothing", size)
	}
	wantGap(t, l, "a", epoch.Add(2*time.Second), event.GapExpired)
}

func TestScan_random(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(7, 7))
	for range 20 {
		l := open(t, Options{})
		want := map[string][]event.Ref{}
		for i := range 300 {
			account, second := fmt.Sprint(rng.IntN(3)), rng.IntN(40)
			id := fmt.Sprint(i)
			note(l, account, id, second)
			want[account] = append(want[account], event.Ref{AcceptedAt: epoch.Add(time.Duration(second) * time.Second), EventID: id})
		}
		for account, refs := range want {
			slices.SortFunc(refs, func(a, b event.Ref) int {
				return cmp.Or(b.AcceptedAt.Compare(a.AcceptedAt), cmp.Compare(b.EventID, a.EventID))
			})
			if got, _ := all(t, l, account, event.Filter{}, 1+rng.IntN(20)); !slices.Equal(got, refs) {
				t.Fatalf("account %s: %v, want %v", account, ids(got), ids(refs))
			}
		}
	}
}

package query

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/outbox"
)

// ref is a place n seconds after a beginning.
func ref(n int) event.Ref {
	return event.Ref{AcceptedAt: time.Unix(1_700_000_000+int64(n), 0).UTC(), EventID: fmt.Sprint("e", n)}
}

func refs(ns ...int) (out []event.Ref) {
	for _, n := range ns {
		out = append(out, ref(n))
	}
	return out
}

func TestMergeScans(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name  string
		scans []event.Scan
		limit int
		want  []event.Ref
		next  event.Ref
	}{
		{"nothing", []event.Scan{{Done: true}, {Done: true}}, 3, nil, event.Ref{}},
		{"what several know comes once", []event.Scan{{Refs: refs(5, 3), Done: true}, {Refs: refs(5, 4), Done: true}}, 3, refs(5, 4, 3), event.Ref{}},
		{"more than the limit", []event.Scan{{Refs: refs(5, 3), Done: true}, {Refs: refs(6, 4), Done: true}}, 3, refs(6, 5, 4), ref(4)},
		{
			"one source has not looked that far",
			[]event.Scan{{Refs: refs(9, 8, 1), Done: true}, {Refs: refs(7), Upto: ref(5)}},
			10,
			refs(9, 8, 7), ref(5),
		},
		{"the one that looked least decides", []event.Scan{{Upto: ref(2)}, {Refs: refs(9, 3), Upto: ref(3)}, {Refs: refs(8, 4), Upto: ref(4)}}, 10, refs(9, 8, 4), ref(4)},
		{"nothing found and not at the end", []event.Scan{{Upto: ref(2)}, {Done: true}}, 10, nil, ref(2)},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			got, next := timeline.Merge(tc.scans, tc.limit)
			if len(got) == 0 {
				got = nil
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("list (-want +got):\n%s", diff)
			}
			if next != tc.next {
				t.Errorf("next: got %+v, want %+v", next, tc.next)
			}
		})
	}
}

// Pages over sources that look at little in one go add up to the whole list:
// nothing is left out, nothing comes twice. INV query-pages-complete.
func TestMergeScans_pagesAddUp(t *testing.T) {
	t.Parallel()
	sources := [][]int{{30, 28, 20, 11, 3, 2}, {30, 29, 21, 20, 1}, {}, {27, 26, 25, 24, 23, 22, 10}}
	scan := func(all []int, after event.Ref, look, limit int) event.Scan {
		s := event.Scan{Done: true}
		for _, n := range all {
			if !ref(n).After(after) {
				continue
			}
			if look == 0 || len(s.Refs) == limit {
				s.Done = false
				return s
			}
			look--
			s.Upto = ref(n)
			if n%2 == 0 { // what the filter wants
				s.Refs = append(s.Refs, ref(n))
			}
		}
		return s
	}
	var got []event.Ref
	after := event.Ref{}
	for pages := 0; ; pages++ {
		if pages > 50 {
			t.Fatal("the list does not end")
		}
		var scans []event.Scan
		for _, all := range sources {
			scans = append(scans, scan(all, after, 2, 3))
		}
		page, next := timeline.Merge(scans, 3)
		got = append(got, page...)
		if (next == event.Ref{}) {
			break
		}
		after = next
	}
	if diff := cmp.Diff(refs(30, 28, 26, 24, 22, 20, 10, 2), got); diff != "" {
		t.Errorf("all pages (-want +got):\n%s", diff)
	}
}

// An event is found by its id on any node, and the other filters hold as well.
func TestService_Search_byID(t *testing.T) {
	t.Parallel()
	at := ref(5).AcceptedAt
	known := event.Record{
		Event: event.Event{ID: "e1", Channel: "SMS", Name: "DELIVERY"}, AcceptedAt: at,
		Deliveries: []event.Delivery{{DeliveryID: "d1", ProfileID: "p", Status: event.StatusDelivered}},
	}
	s := newService(t, Options{
		Deliveries: dispatcher{}, Peers: func() []string { return []string{"n2", "n3", "n4"} },
		Caller: peers{"n2": newService(t, Options{Deliveries: dispatcher{record: known}}), "n3": newService(t, Options{Deliveries: dispatcher{}})},
	})
	for _, tc := range []struct {
		name  string
		f     event.Filter
		after event.Ref
		found int
	}{
		{"by id", event.Filter{EventID: "e1"}, event.Ref{}, 1},
		{"with what fits", event.Filter{EventID: "e1", Channel: "SMS", ProfileID: "p", Status: event.StatusDelivered, From: at}, event.Ref{}, 1},
		{"another id", event.Filter{EventID: "e2"}, event.Ref{}, 0},
		{"another channel", event.Filter{EventID: "e1", Channel: "RCS"}, event.Ref{}, 0},
		{"another status", event.Filter{EventID: "e1", Status: event.StatusDead}, event.Ref{}, 0},
		{"later", event.Filter{EventID: "e1", From: at.Add(1)}, event.Ref{}, 0},
		{"behind it", event.Filter{EventID: "e1"}, event.Ref{AcceptedAt: at, EventID: "e1"}, 0},
	} {
		page, err := s.Search(t.Context(), "a", tc.f, tc.after, 10)
		if err != nil || len(page.Records) != tc.found || page.Next != (event.Ref{}) || !slices.Equal(page.Unreachable, []string{"n4"}) {
			t.Errorf("%s: %+v, %v", tc.name, page, err)
		}
	}
}

// sparse is a history in which each Scan takes a time, and gets past one event.
type sparse struct {
	*nodeLog
	scan time.Duration
}

func (s sparse) Scan(account string, f *event.Filter, after event.Ref, limit int) (event.Scan, error) {
	time.Sleep(s.scan)
	all, _ := s.nodeLog.Scan(account, &event.Filter{}, after, limit)
	fitting, _ := s.nodeLog.Scan(account, f, after, limit)
	if len(all.Refs) > 1 {
		fitting.Upto, fitting.Done = all.Refs[len(all.Refs)-1], false
	}
	return fitting, nil
}

// A page is full however far apart its events are, unless FillTime is over.
func TestService_Search_fillsThePage(t *testing.T) {
	t.Parallel()
	for scan, want := range map[time.Duration]int{FillTime/5 - 1: 2, FillTime / 5: 1} {
		synctest.Test(t, func(t *testing.T) {
			log := &nodeLog{}
			for i := range 9 {
				log.records = append(log.records, event.Record{
					Event: event.Event{ID: ref(i).EventID, Channel: "SMS", User: strconv.Itoa(i % 3)}, AcceptedAt: ref(i).AcceptedAt,
					Deliveries: []event.Delivery{{Status: event.StatusDelivered}},
				})
			}
			s := newService(t, Options{Deliveries: log, Attempts: sparse{log, scan}, Peers: func() []string { return nil }})
			if page, err := s.Search(t.Context(), "a", event.Filter{User: "0"}, event.Ref{}, 2); err != nil || len(page.Records) != want || page.Next == (event.Ref{}) {
				t.Errorf("with scans of %s: %+v, %v", scan, page, err)
			}
		})
	}
}

func TestService_DeadLetters_fillsThePage(t *testing.T) {
	t.Parallel()
	c := newTwoNodes(t)
	for i := range outbox.MaxDeadLook + 1 {
		id := strconv.Itoa(i)
		e := event.Event{Account: "a", ID: id}
		c.groups.Must(0, &outbox.Accept{At: c.now, Events: []outbox.AcceptedEvent{{Event: e, Targets: []outbox.Target{{DeliveryID: id, ProfileID: "p"}}, Kept: []int{0}}}})
	}
	c.peers["n1"].o.Deliveries = &nodeLog{}
	page, err := c.peers["n1"].DeadLetters(t.Context(), "a", event.DeadFilter{EventID: "0"}, time.Time{}, 5)
	if err != nil || len(page.DeadLetters) != 1 || !page.Next.IsZero() {
		t.Errorf("%+v, %v", page, err)
	}
}

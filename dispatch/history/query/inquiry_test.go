package query

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/model"
)

// holder is the history of one node, which may have event e1 of account a.
type holder struct {
	emptyLog
	Deliveries
	record event.Record
	body   []byte
	gaps   []event.Gap
}

func (*holder) Orphaned(*outbox.Delivery) string { return "" }

func (h *holder) Gaps(string) []event.Gap { return h.gaps }

func (h *holder) Body(event.RequestRef) (body []byte, kept bool, _ error) {
	return h.body, h.body != nil, nil
}

func (h *holder) Lookup(account, eventID string) (event.Record, bool) {
	if account != "a" || eventID != h.record.ID {
		return event.Record{}, false
	}
	rec := h.record
	rec.Deliveries = slices.Clone(rec.Deliveries)
	for i := range rec.Deliveries {
		rec.Deliveries[i].Attempts = slices.Clone(rec.Deliveries[i].Attempts)
	}
	return rec, true
}

func (h *holder) Scan(_ string, f *event.Filter, after event.Ref, _ int) (event.Scan, error) {
	all := event.Scan{Done: true}
	if at := hitOf(&h.record).Ref; h.record.ID != "" && at.After(after) && f.MatchesRecord(&h.record, at.AcceptedAt) {
		all.Refs = []event.Ref{at}
	}
	return all, nil
}

func (h *holder) Find(context.Context, string, *event.Filter, event.Ref, int) (event.Hits, error) {
	if h.record.ID == "" {
		return event.Hits{}, nil
	}
	return event.Hits{Hits: []event.Hit{{Account: "a", Ref: hitOf(&h.record).Ref}}}, nil
}

// unmatchedLog has no events.
type unmatchedLog struct{ holder }

func (*unmatchedLog) Lookup(string, string) (event.Record, bool, error) {
	return event.Record{}, false, nil
}

// trio is n1, which asks, with n2 and n3. Each record is on two of them. Account a was created at ref(0).
type trio struct {
	*Service
	peers
	logs      [3]holder
	unmatched unmatchedLog
	groups    *dispatchtest.Groups
	hanging   string // a node that takes calls and never answers
}

func newTrio(t *testing.T) *trio {
	t.Helper()
	c := &trio{peers: peers{}}
	for i, id := range []string{"n2", "n3"} {
		c.peers[id] = newService(t, Options{NodeID: id, Deliveries: &c.logs[i+1], Attempts: &c.logs[i+1]})
	}
	c.groups = dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
	c.Service = newService(t, Options{
		NodeID: "n1", Caller: c, Peers: func() []string { return []string{"n2", "n3"} }, Whole: func(away []string) bool { return len(away) < 2 },
		Deliveries: &c.logs[0], Attempts: &c.logs[0], Unmatched: &c.unmatched, Outbox: c.groups.Set, Index: index.New(),
		Account: func(string) (model.Account, error) {
			return model.Account{Meta: model.Meta{CreatedAt: ref(0).AcceptedAt}}, nil
		},
		Profile: func(string, string) (model.Profile, error) { return model.Profile{}, nil }, Room: func(string) error { return nil },
	})
	return c
}

func (c *trio) Call(ctx context.Context, nodeID, method string, body []byte) ([]byte, error) {
	if nodeID == c.hanging {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return c.peers.Call(ctx, nodeID, method, body)
}

// tried is event e1, accepted at ref(50), after one attempt by n3.
func tried(status event.Status) event.Record {
	a := attempt(1, "n3", 5)
	if status == event.StatusDelivered {
		a.Outcome = "ok"
	}
	return event.Record{
		Event: event.Event{ID: "e1", Channel: "SMS", User: "ada", Payload: []byte(`{"n":1}`)}, AcceptedAt: ref(50).AcceptedAt,
		Deliveries: []event.Delivery{{DeliveryID: "d1", ProfileID: "p", Status: status, Attempts: []event.Attempt{a}}},
	}
}

func reasons(c event.Coverage) (all []event.GapReason) {
	for _, g := range c.Gaps {
		all = append(all, g.Reason)
	}
	return all
}

// INV query-gaps-named: one node may be away, and two may not.
func TestService_answersFromEitherHolder(t *testing.T) {
	t.Parallel()
	c := newTrio(t)
	for i := 1; i < 3; i++ {
		c.logs[i].record, c.logs[i].body = tried(event.StatusDelivered), []byte("sent")
	}
	for _, away := range [][]string{nil, {"n3"}} {
		for _, id := range away {
			delete(c.peers, id)
		}
		rec, err := c.Event(t.Context(), "a", "e1")
		if err != nil || rec.Incomplete || !slices.Equal(rec.Unreachable, away) || !cmp.Equal(rec.Deliveries, tried(event.StatusDelivered).Deliveries) {
			t.Errorf("without %v: %+v, %v", away, rec, err)
		}
		if page, err := c.Search(t.Context(), "a", event.Filter{}, event.Ref{}, 10); err != nil || page.Incomplete || len(page.Records) != 1 {
			t.Errorf("the list without %v: %+v, %v", away, page, err)
		}
		if sent, err := c.Body(t.Context(), "a", event.AttemptRef{DeliveryID: "d1", EventID: "e1"}); err != nil || sent.Body != "sent" {
			t.Errorf("the body without %v: %+v, %v", away, sent, err)
		}
		if _, err := c.Resend(t.Context(), "a", "d2", "e1"); model.CodeOf(err) != model.CodeNotFound {
			t.Errorf("an unknown delivery without %v: %v", away, err)
		}
	}
	delete(c.peers, "n2")
	_, err := c.Event(t.Context(), "a", "e1")
	if why, ok := errors.AsType[*event.NotInHistoryError](err); !ok || !why.Away() || model.CodeOf(err) != model.CodeNotFound || !strings.Contains(err.Error(), "may be incomplete") {
		t.Errorf("without both holders: %v", err)
	}
	if found, err := c.Find(t.Context(), "a", "ada", 10); err != nil || !found.Away() {
		t.Errorf("a search without both holders: %+v, %v", found, err)
	}
	if _, err := c.Resend(t.Context(), "a", "d1", "e1"); model.CodeOf(err) != model.CodeUnavailable {
		t.Errorf("a resend without both holders: %v", err)
	}
}

func TestService_waitsOnceForANodeAndNotForOneThatIsDown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newTrio(t)
		c.logs[1].record, c.hanging = tried(event.StatusDelivered), "n3"
		for _, want := range []time.Duration{peercall.Timeout, 0} {
			began := time.Now()
			page, err := c.Search(t.Context(), "a", event.Filter{}, event.Ref{}, 10)
			if took := time.Since(began); err != nil || took != want || len(page.Records) != 1 || page.Incomplete || !slices.Equal(page.Unreachable, []string{"n3"}) {
				t.Errorf("after %s, want %s: %+v, %v", took, want, page, err)
			}
			c.o.Down = func() []string { return []string{"n3"} }
		}
	})
}

// INV query-gaps-named: a gap counts for the pages and ranges that it touches.
func TestService_Search_gaps(t *testing.T) {
	t.Parallel()
	at := func(n int) time.Time { return ref(n).AcceptedAt }
	expired, dropped := event.Gap{Reason: event.GapExpired, To: at(20)}, event.Gap{Reason: event.GapDropped, From: at(30), To: at(40)}
	for _, tc := range []struct {
		name           string
		gap, unmatched event.Gap
		f              event.Filter
		after          event.Ref
		want           event.GapReason
		reach          int
	}{
		{name: "a young cluster", f: event.Filter{From: at(-100)}},
		{name: "a young account", gap: event.Gap{Reason: event.GapExpired, To: at(-1)}, f: event.Filter{From: at(-100)}},
		{name: "no range", gap: expired, reach: 20},
		{name: "from the horizon", gap: expired, f: event.Filter{From: at(20)}, want: event.GapExpired, reach: 20},
		{name: "from after it", gap: expired, f: event.Filter{From: at(21)}, reach: 20},
		{name: "wholly before it", gap: expired, f: event.Filter{To: at(10)}, want: event.GapExpired, reach: 20},
		{name: "up to after it", gap: expired, f: event.Filter{To: at(60)}, reach: 20},
		{name: "what the outbox has", gap: expired, f: event.Filter{From: at(1), Status: event.StatusRetrying}, reach: 20},
		{name: "a hole", gap: dropped, want: event.GapDropped},
		{name: "a range after the hole", gap: dropped, f: event.Filter{From: at(41)}},
		{name: "a range before the hole", gap: dropped, f: event.Filter{To: at(30)}},
		{name: "a page behind the hole", gap: dropped, after: ref(29)},
		{name: "an event beside the hole", gap: dropped, f: event.Filter{EventID: "e1"}},
		{name: "an id that may be in it", gap: dropped, f: event.Filter{EventID: "e2"}, want: event.GapDropped},
		{name: "unmatched events expire sooner", unmatched: expired, f: event.Filter{From: at(1)}},
		{name: "unmatched events alone", unmatched: expired, f: event.Filter{From: at(1), Status: event.OnlyUnmatched}, want: event.GapExpired, reach: 20},
		{name: "unmatched events dropped", unmatched: dropped, want: event.GapDropped},
		{name: "none of them wanted", unmatched: dropped, f: event.Filter{ProfileID: "p"}},
	} {
		c := newTrio(t)
		c.logs[1].record, c.logs[2].gaps, c.unmatched.gaps = tried(event.StatusDelivered), []event.Gap{tc.gap}, []event.Gap{tc.unmatched}
		page, err := c.Search(t.Context(), "a", tc.f, tc.after, 10)
		if got := append(reasons(page.Coverage), "")[0]; err != nil || got != tc.want || page.Incomplete != (got != "") || !page.HistoryFrom.Equal(at(tc.reach)) {
			t.Errorf("%s: %+v, %v", tc.name, page.Coverage, err)
		}
	}
}

// An event looks unmatched if the records of its catch-up were dropped.
func TestInquiry_coverageOf_unmatched(t *testing.T) {
	t.Parallel()
	c := newTrio(t)
	c.logs[2].gaps = []event.Gap{{Reason: event.GapDropped, From: ref(30).AcceptedAt, To: ref(40).AcceptedAt}}
	for at, want := range map[int][]event.GapReason{40: {event.GapDropped}, 41: nil} {
		rec := event.Record{Event: event.Event{Account: "a"}, AcceptedAt: ref(at).AcceptedAt, Unmatched: new(event.Unmatched)}
		if got := c.inquiry().coverageOf(t.Context(), &rec); !slices.Equal(reasons(got), want) {
			t.Errorf("at %d: %+v, want %v", at, got, want)
		}
	}
}

// An account that was created while the clock was ahead has events and gaps before that date.
func TestService_Search_accountFromTheFuture(t *testing.T) {
	t.Parallel()
	c := newTrio(t)
	c.o.Now = func() time.Time { return ref(0).AcceptedAt.Add(-time.Hour) }
	c.logs[2].gaps = []event.Gap{{Reason: event.GapDropped, From: c.o.Now().Add(-time.Minute), To: c.o.Now()}}
	if page, err := c.Search(t.Context(), "a", event.Filter{}, event.Ref{}, 10); err != nil || !page.Incomplete || !page.HistoryFrom.IsZero() {
		t.Errorf("%+v, %v", page.Coverage, err)
	}
}

// INV query-pending-from-outbox.
func TestService_Event_pendingIsTheOutboxs(t *testing.T) {
	t.Parallel()
	held := tried(event.StatusRetrying)
	held.Deliveries[0].Held, held.Deliveries[0].HeldAttempts = true, 1
	for _, tc := range []struct {
		name                 string
		own, caughtUp, other event.Record
		want                 event.Status
	}{
		{name: "its end is lost", other: tried(event.StatusRetrying), want: event.StatusDropped},
		{name: "the replica lags", caughtUp: held, other: tried(event.StatusRetrying), want: event.StatusRetrying},
		{name: "it ended while it was read", caughtUp: tried(event.StatusDelivered), other: tried(event.StatusRetrying), want: event.StatusDelivered},
		{name: "it was resent", own: held, caughtUp: held, other: tried(event.StatusDelivered), want: event.StatusRetrying},
	} {
		c := newTrio(t)
		c.logs[0].record, c.logs[1].record = tc.own, tc.other
		if tc.want == event.StatusRetrying {
			at := held.AcceptedAt
			c.groups.Must(0, &outbox.Accept{At: at, Events: []outbox.AcceptedEvent{{Event: event.Event{Account: "a", ID: "e1"}, Targets: []outbox.Target{{DeliveryID: "d1", ProfileID: "p"}}}}})
			c.groups.Must(0, &outbox.Settle{At: at, Settlements: []outbox.Settlement{{DeliveryID: "d1", Status: event.StatusRetrying, Attempt: 1, NextAt: at}}})
		}
		c.o.CatchUp = func(context.Context, int) error { c.logs[0].record = tc.caughtUp; return nil }
		rec, err := c.Event(t.Context(), "a", "e1")
		if err != nil {
			t.Fatal(err)
		}
		unknown := tc.want == event.StatusDropped
		if d := rec.Deliveries[0]; d.Status != tc.want || d.OutcomeUnknown != unknown || rec.Incomplete != unknown {
			t.Errorf("%s: %+v", tc.name, rec)
		}
		page, err := c.Search(t.Context(), "a", event.Filter{Status: event.StatusRetrying}, event.Ref{}, 10)
		if err != nil || (len(page.Records) == 1) != (tc.want == event.StatusRetrying) {
			t.Errorf("%s, listed as retrying: %+v, %v", tc.name, page, err)
		}
	}
}

// INV query-ends-told: a dead letter was replayed and delivered. The node that sent it has that on record,
// while its outbox is a moment behind, or another holder's by more.
func TestService_Event_endBehindAPeersOutbox(t *testing.T) {
	t.Parallel()
	died, delivered := tried(event.StatusDead), tried(event.StatusDelivered)
	died.Deliveries[0].EndedAt, delivered.Deliveries[0].EndedAt = ref(40).AcceptedAt, ref(40).AcceptedAt.Add(time.Second)
	for _, outboxHas := range []event.Status{event.StatusPending, event.StatusDead} {
		c, behind := newTrio(t), delivered
		behind.Deliveries = slices.Clone(behind.Deliveries)
		d := &behind.Deliveries[0]
		d.Status, d.Held, d.EndedAs = outboxHas, true, event.StatusDelivered
		c.logs[0].record, c.logs[1].record = died, behind
		rec, err := c.Event(t.Context(), "a", "e1")
		if err != nil || rec.Deliveries[0].Status != event.StatusDelivered {
			t.Errorf("with a peer's outbox at %s: %+v, %v", outboxHas, rec.Deliveries, err)
		}
		page, err := c.Search(t.Context(), "a", event.Filter{}, event.Ref{}, 10)
		if err != nil || len(page.Records) != 1 || page.Records[0].Deliveries[0].Status != event.StatusDelivered {
			t.Errorf("listed with a peer's outbox at %s: %+v, %v", outboxHas, page.Records, err)
		}
	}
}

// INV query-gaps-named: an unknown end is a gap in every answer that shows it, even if no log reports one.
func TestService_unknownEndIsAGap(t *testing.T) {
	t.Parallel()
	for status, want := range map[event.Status][]event.GapReason{event.StatusRetrying: {event.GapLost}, event.StatusDelivered: nil} {
		c := newTrio(t)
		c.logs[0].record = tried(status)
		for _, f := range []event.Filter{{}, {EventID: "e1"}, {Search: "e1"}} {
			page, err := c.Search(t.Context(), "a", f, event.Ref{}, 10)
			if err != nil || len(page.Records) != 1 || !slices.Equal(reasons(page.Coverage), want) {
				t.Errorf("last recorded as %s, listed with %+v: %+v, %v", status, f, page, err)
			}
		}
		found, err := c.Find(t.Context(), "a", "e1", 10)
		if err != nil || len(found.Records) != 1 || !slices.Equal(reasons(found.Coverage), want) {
			t.Errorf("last recorded as %s, found: %+v, %v", status, found, err)
		}
	}
}

func TestService_Resend_unknownOutcomeAndErased(t *testing.T) {
	t.Parallel()
	c := newTrio(t)
	c.logs[1].record, c.logs[2].record = tried(event.StatusRetrying), tried(event.StatusRetrying)
	c.logs[2].record.Erase()
	if rec, err := c.Event(t.Context(), "a", "e1"); err != nil || !rec.Erased || rec.Payload != nil || rec.User != "" {
		t.Errorf("erased on one holder: %+v, %v", rec, err)
	}
	if _, err := c.Resend(t.Context(), "a", "d1", "e1"); model.CodeOf(err) != model.CodeConflict || !strings.Contains(err.Error(), "erased") {
		t.Errorf("resending it: %v", err)
	}
	delete(c.peers, "n3")
	if _, err := c.Resend(t.Context(), "a", "d1", "e1"); err != nil {
		t.Fatal(err)
	}
	if d, ok, err := c.o.Outbox.Delivery("a", "d1"); !ok || string(d.Event.Payload) != `{"n":1}` {
		t.Errorf("resent: %+v, %v", d, err)
	}
}

func TestService_Event_readsAgainAfterARecall(t *testing.T) {
	t.Parallel()
	c := newTrio(t)
	delete(c.peers, "n3")
	c.o.Recall = func(_ context.Context, away []string) time.Time {
		if slices.Equal(away, []string{"n3"}) {
			c.logs[0].record = tried(event.StatusDelivered)
			c.logs[0].record.Deliveries[0].Attempts = nil
		}
		return time.Now()
	}
	if rec, err := c.Event(t.Context(), "a", "e1"); err != nil || rec.Deliveries[0].Reason != reasonUnrecorded {
		t.Errorf("%+v, %v", rec, err)
	}
}

// An end without its attempt counts, also after the death of the delivery on another node.
func TestService_Recorded(t *testing.T) {
	t.Parallel()
	recalled := tried(event.StatusDelivered)
	recalled.Deliveries[0].Attempts = nil
	end := outbox.Delivery{ID: "d1", Event: event.Event{Account: "a", ID: "e1"}, Status: event.StatusDelivered, Attempt: 1}
	for i, tc := range []struct {
		own, other event.Record
		has        bool
	}{
		{has: false},
		{other: tried(event.StatusRetrying)},
		{other: tried(event.StatusDead)},
		{other: tried(event.StatusDelivered), has: true},
		{own: recalled, other: tried(event.StatusDead), has: true},
		{own: tried(event.StatusDead), other: recalled, has: true},
	} {
		c := newTrio(t)
		c.logs[0].record, c.logs[1].record, c.hanging = tc.own, tc.other, "n3"
		if got, err := c.Recorded(t.Context(), []outbox.Delivery{end}, []string{"n3"}); err != nil || got.Has["d1"] != tc.has || !got.Whole {
			t.Errorf("case %d: %+v, %v", i, got, err)
		}
	}
}

// A resent delivery is listed by the outbox's status at its event's place, however many events follow.
func TestService_Search_resent(t *testing.T) {
	t.Parallel()
	c := newTrio(t)
	c.logs[1].record = tried(event.StatusDelivered)
	if _, err := c.Resend(t.Context(), "a", "d1", "e1"); err != nil {
		t.Fatal(err)
	}
	c.logs[0].record = tried(event.StatusRetrying)
	c.logs[0].record.Deliveries[0].Held, c.logs[0].record.Deliveries[0].HeldAttempts = true, 1
	c.o.Attempts = &c.logs[2]
	listed := func(status event.Status, after event.Ref) bool {
		t.Helper()
		page, err := c.Search(t.Context(), "a", event.Filter{Status: status, To: ref(51).AcceptedAt}, after, 10)
		if err != nil {
			t.Fatal(err)
		}
		return len(page.Records) == 1 && page.Records[0].AcceptedAt.Equal(ref(50).AcceptedAt)
	}
	if !listed(event.StatusRetrying, ref(51)) || listed(event.StatusRetrying, ref(49)) || listed(event.StatusDelivered, event.Ref{}) {
		t.Error("it is not listed as retrying at its place alone")
	}
	for round, n := range []int{9_999, 1} {
		accept := &outbox.Accept{At: time.Now()}
		for i := range n {
			id := fmt.Sprint(round, "-", i)
			accept.Events = append(accept.Events, outbox.AcceptedEvent{Event: event.Event{Account: "a", ID: id}, Targets: []outbox.Target{{DeliveryID: id, ProfileID: "p"}}})
		}
		if _, err := c.propose(t.Context(), 0, accept); err != nil {
			t.Fatal(err)
		}
		if !listed(event.StatusRetrying, event.Ref{}) {
			t.Errorf("behind %d more events it is not listed", n)
		}
	}
}

// n3 has just started, and its history may lack its last records.
func TestService_holderRecovering(t *testing.T) {
	t.Parallel()
	c := newTrio(t)
	c.logs[1].record = tried(event.StatusDelivered)
	recovering := func(context.Context) error { return model.Errorf(model.CodeUnavailable, "it has just started") }
	c.peers["n3"] = newService(t, Options{NodeID: "n3", Deliveries: &c.logs[2], Attempts: &c.logs[2], Recovered: recovering})
	var away []string
	c.o.Recall = func(_ context.Context, silent []string) time.Time { away = silent; return time.Time{} }
	if rec, err := c.Event(t.Context(), "a", "e1"); err != nil || rec.Incomplete || !slices.Equal(away, []string{"n3"}) {
		t.Errorf("the event is %+v, %v, after making up for %v", rec, err, away)
	}
	for _, status := range []event.Status{event.StatusDelivered, event.OnlyUnmatched} {
		if found, err := c.Recorded(t.Context(), []outbox.Delivery{{ID: "d1", Event: event.Event{Account: "a", ID: "e1"}, Status: status}}, nil); err != nil || len(found.Away) > 0 {
			t.Errorf("a check for %s is refused: %+v, %v", status, found, err)
		}
	}
	c.o.Recovered = recovering
	if rec, err := c.Event(t.Context(), "a", "e1"); err != nil || !rec.Incomplete {
		t.Errorf("on a node that has just started, the event is %+v, %v", rec, err)
	}
}

package query

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/fsm/model"
)

// logsOfNode are the real logs of a node, which it reads with the outbox as a dispatcher does.
type logsOfNode struct {
	Deliveries
	set       *outbox.Set
	attempts  *history.Log
	unmatched history.Unmatched
}

func (*logsOfNode) Orphaned(*outbox.Delivery) string { return "" }

func (n *logsOfNode) Lookup(account, id string) (event.Record, bool) {
	rec, _, _ := n.attempts.Lookup(account, id)
	held, _ := n.set.Event(account, id)
	for _, d := range held {
		rec.AcceptedAt = d.AcceptedAt
		if rec.Channel == "" {
			rec.Event = d.Event
		}
		rec.Deliveries = append(rec.Deliveries, event.Delivery{DeliveryID: d.ID, ProfileID: d.Target.ProfileID, Status: d.Status, Held: true, ConfigIndex: d.ConfigIndex})
	}
	return rec, rec.Channel != ""
}

// lister is two nodes with the events of the account a. Each event has its number as its user, and as its config index.
type lister struct {
	*Service
	t      *testing.T
	groups *dispatchtest.Groups
	nodes  [2]logsOfNode
	since  time.Time
}

func newLister(t *testing.T) *lister {
	t.Helper()
	l := &lister{t: t, since: time.Now().UTC().Add(-time.Hour)}
	l.groups = dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
	for i := range l.nodes {
		attempts, err := history.Open(history.Options{Path: filepath.Join(t.TempDir(), "attempts")})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { attempts.Close() })
		unmatched, err := history.OpenUnmatched(history.Options{Path: filepath.Join(t.TempDir(), "unmatched")})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { unmatched.Close() })
		l.nodes[i] = logsOfNode{set: l.groups.Set, attempts: attempts, unmatched: unmatched}
		l.Service = serviceOf(Options{
			Outbox: l.groups.Set, Deliveries: &l.nodes[i], Attempts: attempts, Unmatched: unmatched,
			Caller: peers{"n2": l.Service}, Peers: func() []string { return []string{"n2"} },
		})
	}
	return l
}

func (l *lister) numbered(n int, id, channel string) *event.Event {
	return &event.Event{
		Account: "a", ID: id, Channel: channel, User: fmt.Sprint(n), ConfigIndex: uint64(n),
		ReceivedAt: l.since.Add(time.Duration(n) * time.Minute), Payload: fmt.Appendf(nil, `{"to":"person-%d"}`, n),
	}
}

func (l *lister) delivered(node int, e *event.Event, profile string) {
	id := catchUpID(e, &model.Profile{ID: profile}, int(e.ConfigIndex))
	l.nodes[node].attempts.Record(e, history.Entry{DeliveryID: id, ProfileID: profile, Status: event.StatusDelivered, AcceptedAt: e.ReceivedAt})
}

// dead makes a dead letter of a catch-up, of which the history knows nothing.
func (l *lister) dead(e *event.Event) (deliveryID string) {
	const profile = "p"
	id := catchUpID(e, &model.Profile{ID: profile}, int(e.ConfigIndex))
	l.groups.Must(0, &outbox.Resend{At: time.Now(), Account: "a", CatchUp: time.Hour, Events: []outbox.ResentEvent{{
		Event: *e, AcceptedAt: e.ReceivedAt, ConfigIndex: e.ConfigIndex, Copies: []outbox.Copy{{Target: outbox.Target{DeliveryID: id, ProfileID: profile}}},
	}}})
	l.groups.Must(0, &outbox.Settle{At: time.Now(), Settlements: []outbox.Settlement{{DeliveryID: id, Status: event.StatusDead, Attempt: 1}}})
	return id
}

// want compares the numbers of the listed events, each with the profiles of its deliveries, in pages of two sizes.
func (l *lister) want(f event.Filter, want string) {
	l.t.Helper()
	for _, limit := range []int{1, 10} {
		var rows []string
		for after, more := (event.Ref{}), true; more; more = after != (event.Ref{}) {
			page, err := l.Search(l.t.Context(), "a", f, after, limit)
			if err != nil || page.Incomplete {
				l.t.Fatal(page, err)
			}
			for _, rec := range page.Records {
				row := []string{rec.User}
				for _, d := range rec.Deliveries {
					row = append(row, d.ProfileID)
				}
				rows = append(rows, strings.Join(row, ""))
			}
			after = page.Next
		}
		if got := strings.Join(rows, " "); got != want {
			l.t.Errorf("%+v in pages of %d: %q, want %q", f, limit, got, want)
		}
	}
}

// INV query-each-use-listed.
func TestService_Search_reusedID(t *testing.T) {
	t.Parallel()
	l := newLister(t)
	letter := l.dead(l.numbered(1, "x", "SMS"))
	l.nodes[0].unmatched.Keep(l.numbered(2, "x", "SMS"))
	l.delivered(1, l.numbered(3, "x", "SMS"), "p")
	l.delivered(1, l.numbered(4, "x", "RCS"), "q")
	l.delivered(0, l.numbered(5, "x", "SMS"), "r")
	l.nodes[0].unmatched.Keep(l.numbered(6, "x", "RCS"))
	repeated := l.numbered(7, "y", "SMS")
	l.nodes[0].unmatched.Keep(new(*repeated))
	repeated.ReceivedAt = repeated.ReceivedAt.Add(time.Millisecond)
	l.delivered(0, repeated, "p")

	l.want(event.Filter{}, "7p 6 5r 4q 3p 2 1p")
	l.want(event.Filter{EventID: "x"}, "6 5r 4q 3p 2 1p")
	l.want(event.Filter{Search: "x"}, "6 5r 4q 3p 2 1p")
	l.want(event.Filter{EventID: "y"}, "7p")
	l.want(event.Filter{Channel: "RCS"}, "6 4q")
	l.want(event.Filter{EventID: "x", ProfileID: "p"}, "3p 1p")
	l.want(event.Filter{Status: event.StatusDead}, "1p")
	l.want(event.Filter{Status: event.OnlyUnmatched}, "6 2")
	l.want(event.Filter{Search: letter}, "1p")
	for i, row := range []string{"1p", "2", "3p", "4q", "5r", "6", "7p"} {
		l.want(event.Filter{Search: fmt.Sprint("person-", i+1)}, row)
	}
}

func TestService_EventAt(t *testing.T) {
	t.Parallel()
	l := newLister(t)
	l.dead(l.numbered(1, "x", "SMS"))
	l.delivered(0, l.numbered(2, "x", "SMS"), "p")
	l.delivered(1, l.numbered(3, "x", "SMS"), "p")
	l.delivered(0, l.numbered(4, "y", "SMS"), "p")
	page, err := l.Search(t.Context(), "a", event.Filter{}, event.Ref{}, 10)
	if err != nil || len(page.Records) != 4 {
		t.Fatal(page, err)
	}
	for _, listed := range page.Records {
		payload, reused := `{"to":"person-`+listed.User+`"}`, listed.ID == "x"
		rec, err := l.EventAt(t.Context(), "a", refOf(&listed))
		if err != nil || string(rec.Payload) != payload || len(rec.Deliveries) != 1 || rec.IDReused != reused || listed.IDReused != reused {
			t.Errorf("%+v is read as %+v: %v", listed, rec, err)
		}
		if rec, err = l.Event(t.Context(), "a", listed.ID); err != nil || rec.IDReused != reused {
			t.Errorf("the id %s alone shows %+v: %v", listed.ID, rec, err)
		}
		if rec, _, err = l.inquiry().findDelivery(t.Context(), "a", listed.Deliveries[0].DeliveryID, ""); err != nil || string(rec.Payload) != payload {
			t.Errorf("a resend of %s has %s: %v", payload, rec.Payload, err)
		}
	}
	for _, id := range []string{"x", "y", "z"} {
		if _, err := l.EventAt(t.Context(), "a", event.Ref{EventID: id, AcceptedAt: l.since}); model.CodeOf(err) != model.CodeNotFound {
			t.Errorf("%s at another time: %v", id, err)
		}
	}
}

// INV query-not-inherited.
func TestService_recreatedProfile(t *testing.T) {
	t.Parallel()
	l := newLister(t)
	l.delivered(0, l.numbered(1, "e1", "SMS"), "p")
	var letters []string
	for n := 2; n <= 5; n++ {
		letters = append(letters, l.dead(l.numbered(n, fmt.Sprint("e", n), "SMS")))
	}
	l.groups.Must(0, &outbox.Revive{At: time.Now(), Account: "a", IDs: letters[1:2]})
	recovered := l.numbered(1, "e1", "SMS")
	recovered.ConfigIndex = 5
	l.delivered(0, recovered, "p")
	const all = "5p 4p 3p 2p 1pp"
	for _, tc := range []struct {
		created uint64 // 0: it is deleted
		listed  string
		dead    int
	}{{0, all, 3}, {1, all, 3}, {4, "5p 4p 1p", 2}, {5, "5p 1p", 1}, {6, "", 0}} {
		l.o.Profile = func(_, _ string) (model.Profile, error) {
			if tc.created == 0 {
				return model.Profile{}, model.Errorf(model.CodeNotFound, "there is none")
			}
			return model.Profile{Meta: model.Meta{CreatedIndex: tc.created}}, nil
		}
		l.want(event.Filter{}, all)
		l.want(event.Filter{ProfileID: "p"}, tc.listed)
		page, err := l.DeadLetters(t.Context(), "a", event.DeadFilter{ProfileID: "p"}, time.Time{}, 10)
		if err != nil || len(page.DeadLetters) != tc.dead {
			t.Errorf("created at %d: %d dead letters, want %d: %v", tc.created, len(page.DeadLetters), tc.dead, err)
		}
		if lost := (deadLetterCache{l.Service, map[string]map[string]outbox.Load{}}).hasUnrecovered(stats.Webhook{Account: "a", ProfileID: "p"}); lost != (tc.dead > 0) {
			t.Errorf("created at %d: health finds dead letters: %t", tc.created, lost)
		}
		figures := event.ProfileStats{ProfileID: "p", DeadLetters: 3}
		if err := l.subtractNamesakes("a", &figures); err != nil || figures.DeadLetters != tc.dead {
			t.Errorf("created at %d: %d are counted, want %d: %v", tc.created, figures.DeadLetters, tc.dead, err)
		}
	}
}

package query

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/fsm/model"
)

// twoNodes are n1 and n2 with one outbox and one clock.
type twoNodes struct {
	peers
	groups *dispatchtest.Groups
	now    time.Time
}

func newTwoNodes(tb testing.TB) *twoNodes {
	tb.Helper()
	c := &twoNodes{peers: peers{}, now: time.Date(2026, 11, 23, 14, 0, 0, 0, time.UTC)}
	c.groups = dispatchtest.NewGroups(tb, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(tb)}})
	c.groups.Must(0, &outbox.Claim{Owner: "n1", Epoch: 1})
	c.start("n1", "n2")
	c.start("n2", "n1")
	return c
}

func (c *twoNodes) start(id, other string) *Service {
	now := func() time.Time { return c.now }
	c.peers[id] = serviceOf(Options{NodeID: id, Caller: c.peers, Peers: func() []string { return []string{other} }, Outbox: c.groups.Set, Attempts: &nodeLog{}, Config: nightlyPulls{}, Stats: stats.New(stats.Options{Now: now}), Now: now})
	return c.peers[id]
}

// pend adds n deliveries to the profile p of an account; the first has the id account-0.
func (c *twoNodes) pend(account string, partition, n int) {
	accept := &outbox.Accept{At: c.now}
	for i := range n {
		id := account + "-" + strconv.Itoa(i)
		accept.Events = append(accept.Events, outbox.AcceptedEvent{
			Event: event.Event{Account: account, ID: id, Channel: "SMS", Name: "DELIVERY"}, Targets: []outbox.Target{{DeliveryID: id, Partition: partition, ProfileID: "p"}},
		})
	}
	c.groups.Must(0, accept)
}

// fail tells the outbox that the profile p of each account has failed for good. It is failing after outage.Grace.
func (c *twoNodes) fail(accounts ...string) {
	var signs []outage.Observation
	for _, account := range accounts {
		signs = append(signs, outage.Observation{Subject: outage.Subject{Key: outage.Key{Account: account, ProfileID: "p"}}, Kind: outage.Final, At: c.now})
	}
	c.groups.Must(0, &outbox.Settle{At: c.now, Outages: outbox.OutageChange{Signs: signs}})
}

func TestHealth_worstFirst(t *testing.T) {
	t.Parallel()
	c := newTwoNodes(t)
	n1, there, began := c.peers["n1"], c.peers["n2"].o.Stats, c.now
	pending := map[string]int{"down": 3, "forgotten": 2, "picky": 5, "slow": 9}
	for _, account := range slices.Sorted(maps.Keys(pending)) { // each event is accepted a nanosecond after the last
		c.pend(account, 0, pending[account])
		if account != "slow" {
			c.groups.Must(0, &outbox.Settle{At: c.now, Settlements: []outbox.Settlement{{DeliveryID: account + "-0", Epoch: 1, Status: event.StatusRetrying, Attempt: 1, NextAt: c.now.Add(time.Hour)}}})
		}
	}
	c.fail("down", "forgotten", "lossy")
	there.Attempt("down", "p", "ok", 0)
	there.Attempt("picky", "p", "temporary", 0)
	there.Refused("slow", "limit", "first")
	c.now = c.now.Add(time.Second)
	c.pend("busy", 0, 20)
	there.Attempt("down", "p", "temporary", 0)
	there.Attempt("picky", "p", "ok", 0)
	there.Attempt("lossy", "p", "other", 0)
	there.Deliveries("lossy", "p", event.StatusDead, 1)
	n1.o.Stats.Refused("slow", "limit", "second")
	n1.fetchNews(t.Context())
	c.now = began.Add(event.BacklogAge + time.Millisecond)

	h, err := n1.Health("")
	var got []string
	for _, w := range h.Webhooks {
		got = append(got, fmt.Sprint(w.Account, " ", w.Trouble))
	}
	if want := []string{"down FAILING", "forgotten FAILING", "lossy FAILING", "picky DEGRADED", "slow BACKLOG"}; err != nil || !slices.Equal(got, want) || h.Failing != 3 || h.Degraded != 1 || h.Pending != 39 {
		t.Errorf("got %q, want %q: %+v, %v", got, want, h, err)
	}
	if want := []event.Refusal{{Account: "slow", Requests: 2, Since: began, LastAt: began.Add(time.Second), Code: "limit", Reason: "second"}}; !slices.Equal(h.Refusals, want) {
		t.Errorf("the refusals are %+v", h.Refusals)
	}
	delete(c.peers, "n2")
	n1.fetchNews(t.Context())
	want := []event.WebhookHealth{{Account: "down", ProfileID: "p", Trouble: event.TroubleFailing, Pending: 3, WaitingSince: began, Channel: "SMS", Event: "DELIVERY", LastSuccessAt: began}}
	if latest, _ := n1.Activity(t.Context(), "down", nil); !latest["p"].DeliveredAt.Equal(began) || !latest["p"].FailedAt.After(began) {
		t.Errorf("the activity without n2: %+v", latest)
	}
	if h, _ = n1.Health("down"); !slices.Equal(h.Webhooks, want) || len(h.Refusals) > 0 || !slices.Equal(h.Unreachable, []string{"n2"}) {
		t.Errorf("of one account, without n2: %+v", h)
	}
}

func TestHealth_recovered(t *testing.T) {
	t.Parallel()
	c := newTwoNodes(t)
	n1 := c.peers["n1"]
	settle := func(status event.Status, attempt int) {
		c.groups.Must(0, &outbox.Settle{At: c.now, Settlements: []outbox.Settlement{{DeliveryID: "a-0", Epoch: 1, Status: status, Attempt: attempt}}})
	}
	c.pend("a", 0, 1)
	settle(event.StatusDead, 1)
	n1.o.Stats.Deliveries("a", "p", event.StatusDead, 1)
	n1.o.Stats.Attempt("a", "p", "ok", 0)
	if h, err := n1.Health("a"); err != nil || h.Degraded != 1 {
		t.Errorf("with a dead letter: %+v, %v", h, err)
	}
	c.groups.Must(0, &outbox.Revive{At: c.now, Account: "a", IDs: []string{"a-0"}})
	settle(event.StatusDelivered, 2)
	if h, err := n1.Health("a"); err != nil || h.Degraded != 0 || len(h.Webhooks) > 0 {
		t.Errorf("once it is delivered: %+v, %v", h, err)
	}
}

// nightlyPulls is a configuration in which only the account nightly polls.
type nightlyPulls struct{ Config }

func (nightlyPulls) Profile(account, id string) (p model.Profile, err error) {
	if id != "p" {
		return p, model.Errorf(model.CodeNotFound, "there is no such profile")
	}
	if account == "nightly" {
		p.Delivery = model.DeliveryPull
	}
	return p, nil
}

func TestHealth_pullProfile(t *testing.T) {
	t.Parallel()
	c := newTwoNodes(t)
	c.pend("nightly", 0, 1)
	for listed, wait := range []time.Duration{event.PullBacklogAge - time.Second, time.Second} {
		c.now = c.now.Add(wait)
		if h, err := c.peers["n1"].Health("nightly"); err != nil || len(h.Webhooks) != listed {
			t.Errorf("want %d backlogs, got %+v, %v", listed, h, err)
		}
	}
}

// A quiet webhook whose last delivery was given up does not turn healthy within minutes.
func TestHealth_nothingPending(t *testing.T) {
	t.Parallel()
	c := newTwoNodes(t)
	n1 := c.peers["n1"]
	n1.o.Profile = func(account, id string) (model.Profile, error) {
		return nightlyPulls{}.Profile(account, map[string]string{"acme": id}[account]) // that of the other account is deleted
	}
	c.fail("acme", "deleted")
	c.now = c.now.Add(stats.Window)
	if h, err := n1.Health(""); err != nil || h.Failing != 1 || h.Webhooks[0].Account != "acme" {
		t.Errorf("got %+v, %v", h, err)
	}
}

func TestHealth_limits(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		accounts, listed int
		age              time.Duration
		truncated        bool
	}{{MaxHealth, MaxHealth, time.Hour, false}, {MaxHealth + 1, MaxHealth, time.Hour, true}, {maxAged, 0, 0, false}, {maxAged + 1, 0, 0, true}} {
		c := newTwoNodes(t)
		for i := range tt.accounts {
			c.pend(strconv.Itoa(i), i%model.Partitions, 1)
		}
		c.now = c.now.Add(tt.age)
		if h, err := c.peers["n1"].Health(""); err != nil || len(h.Webhooks) != tt.listed || h.Truncated != tt.truncated || h.Pending != tt.accounts {
			t.Errorf("%+v: %d listed, %d pending, truncated: %t, %v", tt, len(h.Webhooks), h.Pending, h.Truncated, err)
		}
	}
}

// INV stats-counted-once.
func TestFigures_outlastTheirNode(t *testing.T) {
	t.Parallel()
	c := newTwoNodes(t)
	want := func(when, node string, n int64) {
		t.Helper()
		st, _ := c.peers[node].Stats(t.Context(), "acme", time.Minute)
		series, _ := c.peers[node].Series(t.Context(), "acme", "", time.Minute)
		if last := series.Points[len(series.Points)-1]; st.Total.Delivered != n || last.Delivered != n {
			t.Errorf("%s, %s counts %d and draws %d, want %d", when, node, st.Total.Delivered, last.Delivered, n)
		}
	}
	c.peers["n1"].o.Stats.Deliveries("acme", "p", event.StatusDelivered, 1)
	c.peers["n2"].o.Stats.Deliveries("acme", "p", event.StatusDelivered, 10)
	c.peers["n1"].fetchNews(t.Context())
	want("with both", "n1", 11)
	delete(c.peers, "n2")
	want("without n2", "n1", 11)
	c.start("n2", "n1").fetchNews(t.Context())
	c.peers["n2"].o.Stats.Deliveries("acme", "p", event.StatusDelivered, 100)
	want("after the restart", "n1", 111)
	want("after the restart", "n2", 111)
}

// The worst case: each of 100,000 accounts has a backlog.
func BenchmarkHealth(b *testing.B) {
	c := newTwoNodes(b)
	for i := range 100_000 {
		c.pend(strconv.Itoa(i), i%model.Partitions, 1+i%3)
	}
	for b.Loop() {
		c.now = c.now.Add(time.Minute)
		if h, err := c.peers["n1"].Health(""); err != nil || len(h.Webhooks) != MaxHealth {
			b.Fatal(len(h.Webhooks), err)
		}
	}
}

func TestHealth_stoppedMatching(t *testing.T) {
	t.Parallel()
	c := newTwoNodes(t)
	e := &event.Event{Account: "acme", Channel: "SMS", Name: "DELIVERY"}
	lost := event.Receipt{Status: event.Accepted}
	c.peers["n2"].o.Stats.Matching.Count(c.now, []*event.Event{e, e, e, e}, []event.Receipt{{Status: event.Accepted, Deliveries: 1}, lost, lost, lost})
	c.peers["n1"].fetchNews(t.Context())
	want := []event.Unmatching{{Account: "acme", Channel: "SMS", Event: "DELIVERY", Events: 3, Since: c.now, LastAt: c.now, LastMatchAt: c.now}}
	if h, err := c.peers["n1"].Health(""); err != nil || !slices.Equal(h.Unmatched, want) {
		t.Errorf("got %+v, %v", h, err)
	}
}

// The outbox alone says what is failing, and for as long as that lasts.
func TestHealth_byOutbox(t *testing.T) {
	t.Parallel()
	c := newTwoNodes(t)
	n1 := c.peers["n1"]
	n1.o.Profile = func(string, string) (p model.Profile, _ error) { p.CreatedIndex = 7; return p, nil }
	fails := func(account string, created uint64, kind outage.Kind) outage.Observation {
		return outage.Observation{Subject: outage.Subject{Key: outage.Key{Account: account, ProfileID: "p"}, Created: created}, Kind: kind, At: c.now}
	}
	signs := []outage.Observation{fails("down", 7, outage.Final), fails("blip", 7, outage.First), fails("recreated", 6, outage.Final)}
	c.groups.Must(0, &outbox.Settle{At: c.now, Outages: outbox.OutageChange{Signs: signs}})
	c.now = c.now.Add(2 * stats.Window)
	n1.o.Stats.Attempt("down", "p", "ok", 0) // a notice
	n1.o.Stats.Attempt("blip", "p", "temporary", 0)
	if h, err := n1.Health(""); err != nil || h.Failing != 1 || len(h.Webhooks) != 1 || h.Webhooks[0].Account != "down" {
		t.Errorf("got %+v, %v", h, err)
	}
}

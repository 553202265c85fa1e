package query

import (
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
)

// INV stats-counted-once, query-gaps-named.
func TestStats_throughReplacements(t *testing.T) {
	t.Parallel()
	c := newTwoNodes(t)
	deliver := func(node *Service, n int) {
		for range n {
			node.o.Stats.Attempt("a", "p", "ok", 0)
		}
		node.o.Stats.Deliveries("a", "p", event.StatusDelivered, n)
	}
	check := func(when, node string, want int64, unreachable ...string) {
		t.Helper()
		for _, window := range []time.Duration{time.Hour, 24 * time.Hour, event.MaxStatsWindow} {
			for _, account := range []string{"a", event.AnyAccount} {
				st, err := c.peers[node].Stats(t.Context(), account, window)
				series, _ := c.peers[node].Series(t.Context(), account, "", window)
				if last := series.Points[len(series.Points)-1]; err != nil || st.Total.Delivered != want || last.Delivered != want || !st.Total.LastDeliveredAt.Equal(c.now) ||
					!slices.Equal(st.Unreachable, unreachable) || !slices.Equal(series.Unreachable, unreachable) {
					t.Errorf("%s, %s of %s: %+v, %+v, %v", when, window, account, st, last, err)
				}
			}
		}
		u := c.peers[node].Usage(t.Context(), "a", c.now, c.now)
		if days := slices.Collect(u.Days); len(days) != 1 || days[0].Attempts != want || !slices.Equal(u.Unreachable, unreachable) {
			t.Errorf("%s: the usage is %+v", when, days)
		}
	}
	deliver(c.peers["n1"], 1)
	deliver(c.peers["n2"], 2)
	check("at once", "n1", 3)
	delete(c.peers, "n2")
	check("without n2", "n1", 3, "n2")
	deliver(c.start("n2", "n1"), 4)
	c.peers["n2"].fetchNews(t.Context())
	c.peers["n1"].fetchNews(t.Context())
	check("with a new n2", "n1", 7)
	deliver(c.peers["n1"], 8)
	c.peers["n1"].LeaveFigures(t.Context())
	c.start("n1", "n2").fetchNews(t.Context())
	check("with a new n1 too", "n1", 15)
}

func TestStats_platformBacklog(t *testing.T) {
	t.Parallel()
	c := newTwoNodes(t)
	c.pend("idle", 0, 2)
	c.pend("busy", 0, 3)
	c.peers["n2"].o.Stats.Accepted("busy", 3)
	st, err := c.peers["n1"].Stats(t.Context(), event.AnyAccount, time.Hour)
	if err != nil || st.Total.Backlog != 5 || len(st.Accounts) != 2 || st.Accounts[0].Accepted != 3 || st.Accounts[0].Total.Backlog != 3 || st.Accounts[1].Total.Backlog != 2 {
		t.Errorf("%+v, %v", st, err)
	}
}

// Dead letters are counted while they are held, also in a window in which none has died.
func TestStats_deadLettersHeld(t *testing.T) {
	t.Parallel()
	c := newTwoNodes(t)
	c.pend("a", 0, 3)
	for _, id := range []string{"a-0", "a-1"} {
		c.groups.Must(0, &outbox.Settle{At: c.now, Settlements: []outbox.Settlement{{DeliveryID: id, Epoch: 1, Status: event.StatusDead, Attempt: 1}}})
	}
	check := func(want int) {
		t.Helper()
		st, err := c.peers["n1"].Stats(t.Context(), "a", time.Minute)
		if err != nil || st.Total.Dead != 0 || st.Total.DeadLetters != want || len(st.Profiles) != 1 || st.Profiles[0].DeadLetters != want {
			t.Errorf("the account has %+v, %v; want %d dead letters", st, err, want)
		}
		st, err = c.peers["n1"].Stats(t.Context(), event.AnyAccount, time.Minute)
		if err != nil || st.Total.DeadLetters != want || len(st.Accounts) != 1 || st.Accounts[0].Total.DeadLetters != want {
			t.Errorf("the platform has %+v, %v; want %d dead letters", st, err, want)
		}
	}
	check(2)
	c.groups.Must(0, &outbox.Revive{At: c.now, Account: "a", IDs: []string{"a-0"}})
	check(1)
}

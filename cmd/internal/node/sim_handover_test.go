package node

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"example.com/belfry/cluster"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const handoverProfiles = 12

// simHandover is a cluster whose webhooks are always busy, and note who sends to them.
type simHandover struct {
	*sim

	leader, victim string        // of the config, and a node that leads nothing
	takes          time.Duration // a request

	seen     sync.Mutex
	open     map[string][]string // nodes with a request in flight, by profile
	arrived  map[string]bool     // by profile and body
	repeated int
	overlap  bool // was reported
}

func newHandover(t *testing.T, takes time.Duration) *simHandover {
	t.Helper()
	h := &simHandover{sim: newSim(t, 3, 1), takes: takes, open: map[string][]string{}, arrived: map[string]bool{}}
	h.handover.Store(h)
	return h
}

func (h *simHandover) receive(n *simNode, r *webhook.Request) webhook.Result {
	profile, started := r.Destination.ProfileID, time.Now()
	sight := n.sight(r.Destination)
	h.seen.Lock()
	if !h.overlap && (sight.strange && !sight.revoked || slices.ContainsFunc(h.open[profile], func(id string) bool { return id != n.id })) {
		h.overlap = true
		h.t.Errorf("two nodes at once: %s has requests of %v, and gets one of %+v", profile, h.open[profile], sight)
	}
	h.open[profile] = append(h.open[profile], n.id)
	if h.arrived[profile+string(r.Body)] {
		h.repeated++
	}
	h.arrived[profile+string(r.Body)] = true
	h.seen.Unlock()
	select {
	case <-time.After(h.takes):
	case <-n.dead:
	}
	h.seen.Lock()
	defer h.seen.Unlock()
	i := slices.Index(h.open[profile], n.id)
	h.open[profile] = slices.Delete(h.open[profile], i, i+1)
	return webhook.Result{Class: webhook.ClassOK, StatusCode: 200, Started: started, Duration: h.takes}
}

// owned counts the partitions of a node in the newest table; with "", the revoked ones.
func (s *sim) owned(id string) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, slot := range s.newest.Slots {
		if slot.Owner == id {
			n++
		}
	}
	return n
}

func (s *sim) waitMoved(from string) {
	s.t.Helper()
	s.Wait("the partitions have moved", func() bool { return s.owned(from) == 0 && s.owned("") == 0 })
}

func (s *sim) waitBalanced() {
	s.t.Helper()
	s.Wait("the partitions are balanced", func() bool {
		return !slices.ContainsFunc(s.ids, func(id string) bool { return s.owned(id) < model.Partitions/len(s.ids) }) && s.owned("") == 0
	})
}

func (h *simHandover) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// drain returns when the victim's partitions are taken from it. It has no gate, so its requests are in flight.
func (h *simHandover) drain() {
	h.must(h.Node(h.leader).SetDrained(h.t.Context(), h.victim, true))
	h.Wait("the revocation", func() bool { return h.owned(h.victim) == 0 })
}

func (h *simHandover) lag(groups ...string) {
	for _, g := range groups {
		h.Disk(h.victim).Lag(g, 2500*time.Millisecond)
	}
}

// post sends an event to every profile five times a second, and returns how many were accepted.
func (h *simHandover) post(ctx context.Context, at *simNode) (accepted int) {
	for i := 0; job.Sleep(ctx, 200*time.Millisecond); i++ {
		e := &event.Event{
			Account: "acme", ID: uuid.Must(uuid.NewV7()).String(), Channel: "SMS", Name: alone, ReceivedAt: time.Now(), Payload: fmt.Appendf(nil, `{"n":%d}`, i),
		}
		if _, err := at.publisher.Publish(ctx, []*event.Event{e}); err == nil {
			accepted++
		}
	}
	return accepted
}

// run moves the victim's partitions under load, and waits for all deliveries.
func (h *simHandover) run(move func(*simHandover)) {
	h.waitBalanced()
	h.leader = h.WaitLeader(groupConfig)
	others := slices.DeleteFunc(slices.Clone(h.ids), func(id string) bool { return id == h.leader })
	if others[0] == h.WaitLeader(model.EventGroupName(0)) {
		slices.Reverse(others)
	}
	h.victim = others[0]
	third := h.node(others[1])
	_, err := third.writer.CreateAccount(h.t.Context(), job.System, model.Account{ID: "acme", Name: "acme"})
	h.must(err)
	for i := range handoverProfiles {
		id := fmt.Sprint("ok-", i)
		h.must(subscribing("acme", "SMS", alone, id, id, true).do(h.t.Context(), third))
	}
	ctx, stop := context.WithCancel(h.t.Context())
	defer stop()
	accepted := make(chan int, 1)
	go func() { accepted <- h.post(ctx, third) }()
	time.Sleep(2500 * time.Millisecond)
	move(h)
	time.Sleep(3 * time.Second)
	stop()
	want := handoverProfiles * <-accepted
	h.Wait("all is delivered", func() bool {
		h.seen.Lock()
		defer h.seen.Unlock()
		return len(h.arrived) >= want
	})
}

// TestSim_handover: INV partition-one-sender, however a partition moves. Between nodes that
// are well, nothing is repeated either.
func TestSim_handover(t *testing.T) {
	t.Parallel()
	const quick, slow = 300 * time.Millisecond, 3 * time.Second // shorter and longer than a lease
	events := model.EventGroupName(0)
	for name, c := range map[string]struct {
		takes   time.Duration
		repeats bool
		move    func(h *simHandover)
	}{
		"behind in the events":  {slow, true, func(h *simHandover) { h.lag(events); h.waitMoved(h.victim) }},
		"behind in both groups": {quick, true, func(h *simHandover) { h.lag(events, groupConfig); h.waitMoved(h.victim) }},
		"behind in the config": {slow, false, func(h *simHandover) {
			h.lag(groupConfig)
			h.must(subscribing("acme", "SMS", batched, "more", "ok-0", false).do(h.t.Context(), h.node(h.leader)))
			h.Wait("the revocation", func() bool { return h.owned(h.victim) == 0 })
			h.Wait("the next owners", func() bool { return h.owned("") == 0 })
			h.Disk(h.victim).Lag(groupConfig, 0)
		}},
		"drained":             {slow, false, func(h *simHandover) { h.drain(); h.waitMoved(h.victim) }},
		"drained, and behind": {quick, false, func(h *simHandover) { h.lag(groupConfig); h.drain(); h.waitMoved(h.victim) }},
		"undrained at once": {slow, false, func(h *simHandover) {
			h.drain()
			h.must(h.Node(h.leader).SetDrained(h.t.Context(), h.victim, false))
			h.waitBalanced()
		}},
		"joined": {slow, true, func(h *simHandover) {
			h.crash(h.victim)
			h.wipe(h.victim)
			h.waitMoved(h.victim)
			h.Start(h.victim)
			h.waitBalanced()
		}},
		"removed": {quick, false, func(h *simHandover) {
			h.must(h.Node(h.leader).RemoveNode(h.t.Context(), h.victim))
			h.waitMoved(h.victim)
		}},
		"leadership moves meanwhile": {slow, false, func(h *simHandover) {
			h.lag(groupConfig)
			h.drain()
			h.must(h.Node(h.leader).TransferLeadership(h.t.Context(), groupConfig))
			h.waitMoved(h.victim)
		}},
		"the leader dies meanwhile": {slow, true, func(h *simHandover) { h.drain(); h.crash(h.leader); h.waitMoved(h.leader) }},
		"the owner dies meanwhile":  {slow, true, func(h *simHandover) { h.drain(); h.crash(h.victim); h.waitMoved(h.victim) }},
		"from a node of 0.3": {quick / 10, false, func(h *simHandover) {
			h.Node(h.victim).Handle(cluster.MethodHolding, func(context.Context, string, []byte) ([]byte, error) {
				return nil, model.Errorf(model.CodeNotFound, "no such method")
			})
			h.lag(groupConfig)
			h.drain()
			h.waitMoved(h.victim)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				h := newHandover(t, c.takes)
				defer h.close()
				h.run(c.move)
				h.seen.Lock()
				defer h.seen.Unlock()
				if h.repeated > 0 && !c.repeats {
					t.Errorf("%d requests were repeated", h.repeated)
				}
			})
		})
	}
}

// TestSim_takeover: the partitions of a killed node wait for its lease and for no second one,
// and those of an idle node that confirms wait for none.
func TestSim_takeover(t *testing.T) {
	inCloud(t, func(c *cloud) {
		const margin = 200 * time.Millisecond // for a heartbeat, a check and two commits
		leader := c.WaitLeader(groupConfig)
		victim := c.ids[slices.IndexFunc(c.ids, func(id string) bool { return id != leader && id != c.leader })]
		var took []time.Duration
		for i := range 10 {
			time.Sleep(time.Duration(i) * c.knobs.lease / 50) // since its last report
			begin := time.Now()
			c.crash(victim)
			c.waitMoved(victim)
			took = append(took, time.Since(begin))
			time.Sleep(time.Duration(i) * 17 * time.Millisecond)
			c.Start(victim)
			c.waitBalanced()
		}
		c.t.Logf("takeovers with a lease of %v: %v", c.knobs.lease, took)
		if most := c.knobs.lease*11/10 + margin; slices.Max(took) > most {
			c.t.Errorf("a takeover took more than %v", most)
		}
		begin := time.Now()
		if err := c.Node(leader).SetDrained(c.t.Context(), victim, true); err != nil {
			c.t.Fatal(err)
		}
		c.waitMoved(victim)
		if time.Since(begin) > margin {
			c.t.Errorf("a confirmed handover took %v", time.Since(begin))
		}
	})
}

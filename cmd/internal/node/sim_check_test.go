package node

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"example.com/belfry/chaos/history"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	// simDrain is how long a healthy cluster may take until nothing is owed: the
	// retries of the profiles end sooner, even those that a clock that was an
	// hour ahead has put off.
	simDrain = 4 * time.Hour
	// simConverge is how long it may take after healing until all is as it was.
	simConverge = 10 * time.Second
)

// check waits until nothing is owed and compares the states of the nodes. What
// clients and webhooks have seen is judged at the end of the simulation. healed
// is when the last fault ended.
func (s *sim) check(l *simLoad, round int, healed time.Time) {
	s.t.Helper()
	s.webhooks.setQuiet(true)
	defer s.webhooks.setQuiet(false)
	s.converged(healed)
	rng := simRand(s.seed, "enable")
	for _, account := range simAccounts {
		l.insist("enable", rng, enabling(account, "gone-1", true))
	}
	if !s.drain(l.late(round)) {
		return
	}
	for i, id := range s.ids {
		if i > 0 {
			s.sameState(s.node(s.ids[0]), s.node(id))
		}
		for r := range simResources {
			_ = s.ask("check", s.node(id), resource(history.ProfileGet, r, 0), false) // the history has it
		}
		s.readLists(s.node(id), round)
	}
	s.readDead(s.node(s.ids[0]))
	s.history.record(history.Op{Process: "check", Kind: history.Drain, Call: s.history.Now(), Outcome: history.OK}, nil, history.Backlog{})
}

// readDead writes down the dead letters of a node, and that it owes nothing.
func (s *sim) readDead(n *simNode) {
	s.t.Helper()
	for _, account := range simAccounts {
		op := history.Op{Process: "check", Kind: history.FinalDead, Node: n.id, Call: s.history.Now(), Outcome: history.OK}
		var out history.Dead
		for page := (event.DeadPage{Next: time.Now().Add(24 * time.Hour)}); !page.Next.IsZero(); {
			var err error
			if page, err = n.outboxes.DeadLetters(account, event.DeadFilter{}, page.Next, 1000); err != nil {
				s.t.Fatal(err)
			}
			for i := range page.DeadLetters {
				d := &page.DeadLetters[i]
				e, _ := history.ParsePayload(d.Event.Payload)
				out.Letters = append(out.Letters, history.Letter{Delivery: d.DeliveryID, EventID: e.ID(), Profile: d.ProfileID, Attempts: d.Attempts})
			}
		}
		s.history.record(op, history.DeadQuery{Account: account}, out)
	}
}

// converged waits until the cluster is whole: one leader of each group that all
// know, all nodes vote, and all have what is committed (I12).
func (s *sim) converged(healed time.Time) {
	s.t.Helper()
	state := ""
	whole := func() bool {
		if !s.Voters(len(s.ids)) {
			state = "not all of the nodes see all of them vote and live"
			return false
		}
		for _, group := range s.groups() {
			leader, ok := s.Leader(group)
			if !ok {
				state = "group " + group + " has not one leader"
				return false
			}
			for _, id := range s.ids {
				g := s.Node(id).Group(group)
				if known, _ := g.Leader(); known != leader {
					state = fmt.Sprintf("%s takes %q for the leader of %s, which is %s", id, known, group, leader)
					return false
				}
			}
		}
		return true
	}
	for !whole() {
		if time.Since(healed) > simConverge {
			for _, id := range s.Running() {
				if err := s.Node(id).Ready(s.t.Context()); err != nil {
					state += fmt.Sprintf("; %s: %v", id, err)
				}
			}
			s.t.Errorf("I12: %v after healing %s", simConverge, state)
			s.WaitVoters(len(s.ids))
			return
		}
		time.Sleep(20 * time.Millisecond)
		s.supervise() // a write that failed before healing ends its node a moment later
	}
	// What the others have by now each has soon: nothing new is needed for it.
	for _, group := range s.groups() {
		var most uint64
		for _, id := range s.ids {
			most = max(most, s.Node(id).Group(group).AppliedIndex())
		}
		begin := time.Now()
		for _, id := range s.ids {
			for s.Node(id).Group(group).AppliedIndex() < most {
				// A slow write that began before healing ends in its own time.
				if time.Since(begin) > time.Second && time.Since(healed) > simConverge {
					s.t.Errorf("I12: %v after healing %s has %d of %s, another had %d %v before", time.Since(healed), id,
						s.Node(id).Group(group).AppliedIndex(), group, most, time.Since(begin))
					return
				}
				time.Sleep(10 * time.Millisecond)
			}
		}
	}
}

// simStall is how long a backlog may stay as it is: a breaker that has come to
// its longest wait and whose next probes fail too. Those of a flaky webhook fail
// one time in three; the waits before the third of them are 13 minutes together.
const simStall = 20 * time.Minute

// drain waits until nothing is owed, and as long sees to it that what is owed
// gets less (I12).
func (s *sim) drain(late bool) bool {
	s.t.Helper()
	late = late || s.clocks > s.clocksBefore // a retry may be due in an hour
	s.clocksBefore = s.clocks
	rng := simRand(s.seed, "drain")
	least, since := -1, time.Now()
	for begin := time.Now(); ; time.Sleep(max(100*time.Millisecond, time.Since(begin)/100)) {
		drained, owed, state := s.drained()
		if drained {
			return true
		}
		if least < 0 || owed < least {
			least, since = owed, time.Now()
		}
		if time.Since(begin) > simDrain || !late && time.Since(since) > simStall {
			s.t.Errorf("I12: not drained after %v, and no less owed since %v: %s%s", time.Since(begin), since.Sub(begin), state, s.owed())
			return false
		}
		for _, account := range simAccounts { // 410 was answered late
			if p, err := s.node(s.ids[0]).store.Profile(account, "gone-1"); err == nil && p.Disabled {
				_ = s.ask("drain", s.anyNode(rng), enabling(account, "gone-1", true), false) // tried again
			}
		}
	}
}

// readLists writes down what objects a node has, as far as they refer to each
// other.
func (s *sim) readLists(n *simNode, round int) {
	s.t.Helper()
	if err := n.store.View(func(v model.View) error {
		for _, account := range simAccounts {
			lists := map[history.FinalQuery][]history.State{{What: "profile"}: {}, {What: "security"}: {}, {What: "certificate"}: {}}
			for x := range v.Subscriptions(account) {
				q := history.FinalQuery{What: "subscription", Channel: x.Channel}
				lists[q] = append(lists[q], history.State{ID: x.ID, Subscription: &history.Subscription{Profile: x.ProfileID}})
			}
			for x := range v.Profiles(account) {
				q := history.FinalQuery{What: "profile"}
				lists[q] = append(lists[q], history.State{ID: x.ID, Profile: &history.Profile{URL: x.URL, Auth: x.SecurityID, Certificate: x.CertificateID}})
				if _, ok := v.Security(account, x.SecurityID); ok {
					q.What = "security"
					lists[q] = append(lists[q], history.State{ID: x.SecurityID})
				}
			}
			for q, list := range lists {
				q.Account = account
				op := history.Op{Process: "check", Kind: history.FinalConfig, Node: n.id, Key: strconv.Itoa(round), Call: s.history.Now(), Outcome: history.OK}
				s.history.record(op, q, list)
			}
		}
		return nil
	}); err != nil {
		s.t.Error(err)
	}
}

// drained reports whether all nodes are at one state in which nothing is owed.
func (s *sim) drained() (ok bool, owed int, state string) {
	ok = true
	first := s.node(s.ids[0])
	for _, id := range s.ids {
		n := s.node(id)
		pending := 0
		ok = ok && len(n.outboxes.Stores()) == len(first.outboxes.Stores()) && n.store.AppliedIndex() == first.store.AppliedIndex()
		state += fmt.Sprintf("%s: config at %d; ", id, n.store.AppliedIndex())
		for g, store := range n.outboxes.Stores() {
			st := store.Stats()
			state += fmt.Sprintf("outbox %d at %d with %d owed; ", g, st.AppliedIndex, st.Pending)
			pending += st.Pending
			ok = ok && st.Pending == 0 && st.AppliedIndex == first.outboxes.Store(g).AppliedIndex()
		}
		owed = max(owed, pending)
	}
	return ok, owed, state
}

// owed names the destinations that something is pending for.
func (s *sim) owed() (out string) {
	n := s.node(s.ids[0])
	for _, account := range simAccounts {
		lanes, err := n.outboxes.Lanes(account)
		if err != nil {
			return err.Error()
		}
		for i := range lanes {
			out += fmt.Sprintf("\n%+v", lanes[i])
		}
	}
	return out
}

// sameState compares the digests of two nodes at the same index.
func (s *sim) sameState(a, b *simNode) {
	s.t.Helper()
	type state struct {
		what   string
		index  func(n *simNode) uint64
		digest func(n *simNode) ([32]byte, error)
	}
	states := []state{
		{"config", func(n *simNode) uint64 { return n.store.AppliedIndex() }, func(n *simNode) ([32]byte, error) {
			_, sum, err := n.store.DigestAt(context.Background())
			return sum, err
		}},
	}
	for g := range min(len(a.outboxes.Stores()), len(b.outboxes.Stores())) {
		states = append(states, state{
			model.EventGroupName(g), func(n *simNode) uint64 { return n.outboxes.Store(g).AppliedIndex() }, func(n *simNode) ([32]byte, error) {
				_, sum, err := n.outboxes.Store(g).DigestAt(context.Background())
				return sum, err
			},
		})
	}
	for _, x := range states {
		for try := 0; ; try++ {
			ia, ib := x.index(a), x.index(b)
			da, erra := x.digest(a)
			db, errb := x.digest(b)
			if erra != nil || errb != nil {
				s.t.Fatal(erra, errb)
			}
			if ia == ib && x.index(a) == ia && x.index(b) == ib {
				if da != db {
					s.t.Errorf("I6: at %s index %d, %s and %s differ: %x %x", x.what, ia, a.id, b.id, da, db)
				}
				break
			}
			if try == 100 {
				s.t.Fatalf("the %s of %s and %s does not come to rest", x.what, a.id, b.id)
			}
			time.Sleep(100 * time.Millisecond)
		}
	}
}

package cluster_test

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
)

// applying proposes a command that no node finishes before its release. answered gets the result.
func (s *sim) applying(at, cmd string) (release map[string]func(), answered chan error) {
	release, answered = map[string]func(){}, make(chan error, 1)
	for _, id := range s.Running() {
		release[id] = sync.OnceFunc(s.ledger(id).hold())
		s.t.Cleanup(release[id]) // or a failed test could not close the nodes
	}
	go func() {
		index, _, err := s.config(at).Propose(s.t.Context(), []byte(cmd))
		if err == nil {
			err = s.Node(at).Spread(s.t.Context(), index)
		}
		answered <- err
	}()
	return release, answered
}

// TestSpread_longCommand: INV cluster-fresh-while-applying, and INV cluster-spread-or-stale for the
// nodes that take longer than the leader.
func TestSpread_longCommand(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t, nodes)
			time.Sleep(time.Second)
			leader := s.WaitLeader("config")
			release, answered := s.applying(leader, "long")
			for i := 0; i < 200 && !t.Failed(); i++ {
				time.Sleep(30 * time.Millisecond)
				for _, id := range s.Running() {
					if n := s.Node(id); !n.Fresh() || n.Staleness() > cluster.DefaultLeaseTTL {
						t.Errorf("%s of %d: fresh %t, staleness %s", id, nodes, n.Fresh(), n.Staleness())
					}
				}
			}
			release[leader]()
			if err := <-answered; err != nil {
				t.Error(err)
			}
			for range 200 {
				s.inEffect("long")
				time.Sleep(10 * time.Millisecond)
			}
			for _, id := range s.others(leader) {
				if s.Node(id).Refresh(t.Context()) == nil {
					t.Errorf("%s was refreshed without the command", id)
				}
				release[id]()
			}
			s.Close()
		})
	}
}

// A node that misses leases during a long command waits for the next one, not for the command. Once a
// follower shows the command, nobody stays fresh without it, even if the leader is stuck.
func TestRefresh_longCommand(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		time.Sleep(time.Second)
		leader := s.WaitLeader("config")
		follower := s.others(leader)[0]
		release, answered := s.applying(leader, "long")
		time.Sleep(time.Second)
		badLinks{delay: 200 * time.Millisecond}.around(s, follower)
		s.Wait("it is stale", func() bool { return !s.Node(follower).Fresh() })
		s.Net.Heal()
		if err := s.Node(follower).Refresh(t.Context()); err != nil {
			t.Error(err)
		}
		before := s.config(follower).AppliedIndex()
		release[follower]()
		s.Wait("it shows the command", func() bool { return s.config(follower).AppliedIndex() > before })
		time.Sleep(cluster.DefaultLeaseTTL)
		s.inEffect("long")
		for _, id := range s.others(follower) {
			release[id]()
		}
		if err := <-answered; err != nil {
			t.Error(err)
		}
		s.Close()
	})
}

// Nodes that finish a long command at different times stay fresh, up to half its time or two seconds apart.
func TestSpread_unevenCommand(t *testing.T) {
	t.Parallel()
	const step = 10 * time.Millisecond
	for took, limit := range map[time.Duration]time.Duration{3 * time.Second: 1500 * time.Millisecond, 6 * time.Second: 2 * time.Second} {
		for _, apart := range []time.Duration{limit / 2, limit - 10*step, limit + step} {
			for first := range 2 {
				synctest.Test(t, func(t *testing.T) {
					s := newSim(t, 3)
					time.Sleep(time.Second)
					leader := s.WaitLeader("config")
					fast := []string{leader, s.others(leader)[0]}[first]
					before := s.config(fast).AppliedIndex()
					freshFor := func(d time.Duration) {
						for range d / step {
							time.Sleep(step)
							if i := slices.IndexFunc(s.Running(), func(id string) bool { return !s.Node(id).Fresh() }); i >= 0 {
								t.Fatalf("%s, %s apart, %s first: %s is stale", took, apart, fast, s.Running()[i])
							}
						}
					}
					release, answered := s.applying(leader, "long")
					freshFor(took)
					release[fast]()
					freshFor(apart)
					if counts := s.config(fast).AppliedIndex() > before; counts != (apart > limit) {
						t.Errorf("%s, %s apart: counts as applied: %t", took, apart, counts)
					}
					for _, id := range s.others(fast) {
						release[id]()
					}
					freshFor(cluster.DefaultLeaseTTL / 2)
					if len(answered) == 0 {
						t.Errorf("%s, %s apart: all have finished, and the change still waits", took, apart)
					}
					if err := <-answered; err != nil {
						t.Error(err)
					}
					s.inEffect("long")
					s.Close()
				})
			}
		}
	}
}

func TestStaleness_stuck(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 1)
		time.Sleep(time.Second)
		release, answered := s.applying("n1", "stuck")
		time.Sleep(time.Minute - time.Second)
		within := s.Node("n1").Staleness()
		time.Sleep(2 * time.Second)
		if above := s.Node("n1").Staleness(); within > time.Second || above < time.Minute {
			t.Errorf("%s just within a minute, %s just above", within, above)
		}
		release["n1"]()
		<-answered
		s.Close()
	})
}

package cluster_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/fsm/model"
)

// longestSpread is how long a node that falls silent can hold a change up.
const longestSpread = cluster.DefaultLeaseTTL * 66 / 100

// spread makes a change at a node and returns how long Spread took. INV cluster-spread-or-stale
// is checked at that moment, and until every lease of that time is over.
func (s *sim) spread(at, cmd string) time.Duration {
	s.t.Helper()
	index, _, err := s.config(at).Propose(s.t.Context(), []byte(cmd))
	if err != nil {
		s.t.Fatalf("propose %s at %s: %v", cmd, at, err)
	}
	begin := time.Now()
	if err := s.Node(at).Spread(s.t.Context(), index); err != nil {
		s.t.Fatalf("spread %s at %s: %v", cmd, at, err)
	}
	took := time.Since(begin)
	s.inEffect(cmd)
	return took
}

func (s *sim) inEffect(cmd string) {
	s.t.Helper()
	for _, id := range s.Running() {
		if s.Node(id).Fresh() && !slices.Contains(s.ledger(id).list(), cmd) {
			s.t.Fatalf("%s is fresh, %s old, and lacks %s", id, s.Node(id).StateAge(), cmd)
		}
	}
}

// TestSpread_lateFollower: a change waits for a follower that is late, and no longer, wherever it is made.
func TestSpread_lateFollower(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		time.Sleep(time.Second)
		leader := s.WaitLeader("config")
		late, other := s.others(leader)[0], s.others(leader)[1]
		for _, at := range []string{leader, other} {
			if took := s.spread(at, "prompt at "+at); took > 10*time.Millisecond {
				t.Errorf("at %s a change waited %s for nodes that are not late", at, took)
			}
			time.AfterFunc(40*time.Millisecond, s.ledger(late).hold())
			if took := s.spread(at, "late at "+at); took > 50*time.Millisecond || !s.Node(late).Fresh() {
				t.Errorf("at %s a change waited %s for a node that is 40 ms late; fresh: %t", at, took, s.Node(late).Fresh())
			}
		}
		s.Close()
	})
}

// TestSpread_distantLeader: the leader that has answered a change is not waited for again.
func TestSpread_distantLeader(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const oneWay = 100 * time.Millisecond
		s := newSim(t, 3)
		time.Sleep(time.Second)
		leader := s.WaitLeader("config")
		near := s.others(leader)
		for _, id := range near {
			s.Net.Delay(id, leader, oneWay, 0)
		}
		if took := s.spread(near[0], "far"); took >= oneWay {
			t.Errorf("the change waited %s", took)
		}
		s.Close()
	})
}

// TestSpread_silentFollower: only the first change waits for a follower that falls silent. That
// one is not fresh then, and Refresh brings it what it has missed or fails.
func TestSpread_silentFollower(t *testing.T) {
	t.Parallel()
	for name, silence := range map[string]func(s *sim, id string) (heal func()){
		"cut off": func(s *sim, id string) func() {
			s.Net.Isolate(id, s.others(id)...)
			return s.Net.Heal
		},
		"restarted": func(s *sim, id string) func() {
			s.Crash(id)
			return func() { s.Start(id) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 3)
				time.Sleep(time.Second)
				leader := s.WaitLeader("config")
				silent, other := s.others(leader)[0], s.others(leader)[1]
				heal := silence(s, silent)
				if took := s.spread(other, "first"); took > longestSpread {
					t.Errorf("the first change waited %s", took)
				}
				for _, at := range []string{leader, other} {
					if took := s.spread(at, "next at "+at); took > 30*time.Millisecond {
						t.Errorf("the next change at %s waited %s", at, took)
					}
				}
				if n := s.Node(silent); n != nil && model.CodeOf(n.Refresh(t.Context())) != model.CodeUnavailable {
					t.Error("a node that is cut off was refreshed")
				}
				heal()
				s.Wait("it is refreshed", func() bool {
					s.inEffect("next at " + other)
					return s.Node(silent).Refresh(t.Context()) == nil
				})
				if got := s.ledger(silent).length(); got != 3 {
					t.Errorf("after Refresh it has %d of 3 commands", got)
				}
				s.Close()
			})
		})
	}
}

// TestSpread_stuckFollower: a follower that reports and applies nothing holds no change up for
// longer than the limit.
func TestSpread_stuckFollower(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		time.Sleep(time.Second)
		leader := s.WaitLeader("config")
		release := s.ledger(s.others(leader)[0]).hold()
		for i := range 3 {
			if took := s.spread(leader, fmt.Sprint("c", i)); took > longestSpread {
				t.Errorf("change %d waited %s", i, took)
			}
		}
		release()
		s.Close()
	})
}

// TestSpread_slowFollower: a follower that reports but cannot stay fresh holds up only the first
// changes, and is fresh again when it has recovered.
func TestSpread_slowFollower(t *testing.T) {
	t.Parallel()
	links := func(l badLinks) func(*sim, string) func() {
		return func(s *sim, id string) func() {
			l.around(s, id)
			return s.Net.Heal
		}
	}
	for name, slow := range map[string]func(s *sim, id string) (heal func()){
		"170 ms away": links(badLinks{delay: 170 * time.Millisecond}),
		"400 ms away": links(badLinks{delay: 400 * time.Millisecond}),
		"2 KiB/s":     links(badLinks{in: 2 << 10, out: 2 << 10}),
		"stuck":       func(s *sim, id string) func() { return s.ledger(id).hold() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 3)
				s.leads("n1", "config")
				time.Sleep(time.Second)
				heal, begin := slow(s, "n3"), time.Now()
				for i := range 60 {
					at := time.Since(begin)
					if took := s.spread(s.others("n3")[i%2], fmt.Sprint("c", i)); at > 2*time.Second && took > 30*time.Millisecond {
						t.Errorf("after %s a change still waited %s", at, took)
						break
					}
					time.Sleep(100 * time.Millisecond)
				}
				heal()
				s.Wait("it is fresh again", s.Node("n3").Fresh)
				s.Close()
			})
		})
	}
}

// TestSpread_failover: the leases of a leader that is gone count from its last contact, not
// from the election of the next one, so they add nothing to a failover of the usual length.
func TestSpread_failover(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{3, 5} {
		for _, how := range []string{"crashed", "cut off"} {
			t.Run(fmt.Sprint(nodes, " ", how), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					s := newSim(t, nodes)
					time.Sleep(time.Second)
					old := s.WaitLeader("config")
					rest := s.others(old)
					if how == "crashed" {
						s.Crash(old)
					} else { // of five, a follower stays with it
						rest = rest[len(rest)-nodes/2-1:]
						for _, id := range s.others(rest...) {
							s.Net.Isolate(id, rest...)
						}
					}
					gone := time.Now()
					s.Wait("the next leader", func() bool {
						id, ok := s.config(rest[0]).Leader()
						return ok && id != old
					})
					elected := time.Since(gone)
					s.spread(rest[0], "after")
					if took := time.Since(gone); took > max(elected, longestSpread)+40*time.Millisecond {
						t.Errorf("a leader after %s, and a change after %s", elected, took)
					}
					s.Close()
				})
			})
		}
	}
}

// TestSpread_transfer: a node that falls silent just before leadership moves has a lease that the
// next leader knows nothing of.
func TestSpread_transfer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 5)
		for i := range 10 {
			time.Sleep(time.Second + time.Duration(i)*20*time.Millisecond)
			leader := s.WaitLeader("config")
			silent := s.others(leader)[i%4]
			s.Net.Isolate(silent, s.others(silent)...)
			s.propose(leader, "config", fmt.Sprint("so that it is not chosen ", i))
			if err := s.Node(leader).TransferLeadership(t.Context(), "config"); err != nil {
				t.Fatal(err)
			}
			s.spread(leader, fmt.Sprint("c", i))
			s.Net.Heal()
			s.WaitVoters(5)
		}
		s.Close()
	})
}

// TestSpread_anyCuts: INV cluster-spread-or-stale holds whichever links are cut or slow.
//
//test:long [1-3]
func TestSpread_anyCuts(t *testing.T) {
	t.Parallel()
	for seed := range uint64(4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 3+2*int(seed%2))
				rng, ids, answered := rand.New(rand.NewPCG(seed, 1)), s.Running(), 0
				pick := func() string { return ids[rng.IntN(len(ids))] }
				for i := range 40 {
					a, b := pick(), pick()
					switch rng.IntN(6) {
					case 0:
						s.Net.Isolate(a, s.others(a)...)
					case 1:
						s.Net.Cut(a, b)
					case 2:
						s.Net.Delay(a, b, 150*time.Millisecond, 50*time.Millisecond)
					default:
						s.Net.Heal()
					}
					time.Sleep(time.Duration(rng.IntN(500)) * time.Millisecond)
					at, cmd := pick(), fmt.Sprint("c", i)
					index, _, err := s.config(at).Propose(t.Context(), []byte(cmd))
					if err != nil || s.Node(at).Spread(t.Context(), index) != nil {
						continue
					}
					answered++
					for range 20 {
						s.inEffect(cmd)
						time.Sleep(10 * time.Millisecond)
					}
				}
				if answered < 10 {
					t.Errorf("only %d changes were answered", answered)
				}
				s.Net.Heal()
				s.Close()
			})
		})
	}
}

// TestSpread_failedCalls: a node whose call fails is waited for by its reports.
func TestSpread_failedCalls(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		time.Sleep(time.Second)
		leader := s.WaitLeader("config")
		at, late := s.others(leader)[0], s.others(leader)[1]
		s.Node(leader).Handle("spread", nil)
		s.Node(late).Handle("spread", nil)
		time.AfterFunc(40*time.Millisecond, s.ledger(late).hold())
		if took := s.spread(at, "c"); took >= longestSpread || s.ledger(late).length() != 1 {
			t.Errorf("after %s the late node has %v", took, s.ledger(late).list())
		}
		s.Close()
	})
}

// A slow leader's last reports reach its successor after the election. Changes wait for the
// leases of its own term, and not once more for those reports.
//
//test:long
func TestSpread_reportsOfAFormerLeader(t *testing.T) {
	t.Parallel()
	for oneWay := 300 * time.Millisecond; oneWay < 450*time.Millisecond; oneWay += 10 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t, 3)
			old := s.WaitLeader("config")
			at := s.others(old)[0]
			s.leads(at, "events") // so that the leader has somebody to report to
			time.Sleep(time.Second)
			badLinks{delay: oneWay}.around(s, old)
			s.Wait("a successor", func() bool { id, ok := s.config(at).Leader(); return ok && id != old })
			time.Sleep(cluster.DefaultLeaseTTL * 2 / 3) // the leases of the old term
			for range 20 {
				if took := s.spread(at, "change"); took > 50*time.Millisecond {
					t.Errorf("%v each way: a change waited %v", oneWay, took)
				}
				time.Sleep(50 * time.Millisecond)
			}
		})
	}
}

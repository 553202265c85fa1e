package cluster_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// TestSlowLog: INV cluster-transfer-when-slow, a leader whose disk hangs hands over, though the
// others hear it; it takes part again when its disk does.
//
//test:long
func TestSlowLog(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		for i := range 3 {
			time.Sleep(time.Minute) // a node hands over once in a while only
			old := s.WaitLeader("config")
			s.propose(old, "config", "before")
			s.Disk(old).Pause()
			begin := time.Now()
			done := make(chan struct{})
			go func() {
				_, _, _ = s.config(old).Propose(t.Context(), []byte("hangs"))
				close(done)
			}()
			s.Wait("another one leads", func() bool {
				for _, id := range s.others(old) {
					if s.config(id).IsLeader() {
						return true
					}
				}
				return false
			})
			if took := time.Since(begin); took > 3*time.Second {
				t.Errorf("round %d: another one leads after %s", i, took)
			}
			s.propose(s.others(old)[0], "config", "after")
			if took := time.Since(begin); took > 3*time.Second {
				t.Errorf("round %d: the next change came through after %s", i, took)
			}
			s.Disk(old).Resume()
			<-done
			s.WaitVoters(3)
		}
		s.Close()
	})
}

// TestSlowLog_network: INV cluster-transfer-when-slow, a leader whose connections carry heartbeats
// and not much more hands over, also when a few changes get through before; one
// that has nothing to send goes on.
func TestSlowLog_network(t *testing.T) {
	t.Parallel()
	for name, size := range map[string]int{
		"nothing gets through": 1 << 20, // a minute's worth
		"a little":             20 << 10,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { narrowLeader(t, size) })
		})
	}
}

// narrowLeader has the leader send changes of a size, five a second, over
// connections of 16 KiB/s.
func narrowLeader(t *testing.T, size int) {
	t.Helper()
	s := newSim(t, 3)
	old := s.WaitLeader("config")
	s.propose(old, "config", "before")
	for _, id := range s.others(old) {
		s.Net.Throttle(old, id, 16<<10)
	}
	time.Sleep(time.Minute)
	s.leads(old, "config")
	term := s.config(old).Term()
	begin := time.Now()
	ctx, stop := context.WithCancel(t.Context())
	var proposals sync.WaitGroup
	proposals.Go(func() {
		tick := time.NewTicker(200 * time.Millisecond)
		defer tick.Stop()
		for ctx.Err() == nil {
			proposals.Go(func() { _, _, _ = s.config(old).Propose(ctx, make([]byte, size)) })
			select {
			case <-tick.C:
			case <-ctx.Done():
			}
		}
	})
	s.Wait("another one leads", func() bool {
		for _, id := range s.others(old) {
			if s.config(id).IsLeader() && s.config(id).Term() > term {
				return true
			}
		}
		return false
	})
	stop()
	s.propose(s.others(old)[0], "config", "after")
	if took := time.Since(begin); took > 3*time.Second {
		t.Errorf("the next change came through after %s", took)
	}
	s.Net.Heal()
	proposals.Wait()
	s.WaitVoters(3)
	s.Close()
}

// TestSlowLog_sluggish: INV cluster-transfer-when-slow, a leader whose disk is far slower than the
// others' hands over to one of them, without leaving a change unanswered, and changes come through as fast as they
// do there. Where all disks are slow nobody hands over.
func TestSlowLog_sluggish(t *testing.T) {
	t.Parallel()
	const slow = 140 * time.Millisecond // up to, so half of it usually
	t.Run("the leader's", func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t, 3)
			old := s.WaitLeader("config")
			s.Disk(old).Slow(slow)
			begin := time.Now()
			for s.config(old).IsLeader() && time.Since(begin) < time.Minute {
				if _, _, err := s.config(old).Propose(t.Context(), []byte("slow")); err != nil {
					t.Errorf("a change while the leader gives up: %v", err)
				}
			}
			if took := time.Since(begin); took > 4*time.Second {
				t.Errorf("it led on for %s", took)
			}
			begin = time.Now()
			const changes = 20
			for range changes {
				s.propose(s.others(old)[0], "config", "quick")
			}
			if took := time.Since(begin); took > changes*slow/8 {
				t.Errorf("%d changes took %s after it", changes, took)
			}
			s.Close()
		})
	})
	t.Run("all", func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t, 3)
			leader := s.WaitLeader("config")
			term := s.config(leader).Term()
			for _, id := range append(s.others(leader), leader) {
				s.Disk(id).Slow(slow)
			}
			for range 200 {
				s.propose(leader, "config", "slow")
			}
			s.leads(leader, "config")
			if got := s.config(leader).Term(); got != term {
				t.Errorf("term %d, want %d: somebody else led", got, term)
			}
			s.Close()
		})
	})
}

// TestSlowLog_distant: INV cluster-transfer-when-slow, a leader that is far from nodes which are
// close to each other hands over, under load too. Then changes are quick again, and the
// others need not ask before they use their state.
func TestSlowLog_distant(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{3, 5} {
		for _, oneWay := range []time.Duration{30 * time.Millisecond, 100 * time.Millisecond, 200 * time.Millisecond} {
			t.Run(fmt.Sprint(nodes, " nodes, ", oneWay), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) { distantLeader(t, nodes, oneWay) })
			})
		}
	}
}

func distantLeader(t *testing.T, nodes int, oneWay time.Duration) {
	t.Helper()
	const far = "n1"
	s := newSim(t, nodes)
	s.leads(far, "config")
	s.leads(far, "events")
	near := s.others(far)
	for _, id := range near {
		s.Net.Delay(far, id, oneWay, oneWay/10)
		s.Net.Delay(id, far, oneWay, oneWay/10)
	}
	var proposals sync.WaitGroup
	for range 60 { // three seconds
		proposals.Go(func() { _, _, _ = s.config(near[0]).Propose(t.Context(), []byte("load")) }) // some are cut off
		time.Sleep(50 * time.Millisecond)
	}
	for _, group := range []string{"config", "events"} {
		begin := time.Now()
		s.propose(near[0], group, "quick")
		if time.Since(begin) > oneWay {
			t.Errorf("a change of %s took %s; %s leads", group, time.Since(begin), s.WaitLeader(group))
		}
	}
	proposals.Wait()
	term := s.config(near[0]).Term()
	for range 100 {
		time.Sleep(100 * time.Millisecond)
		if i := slices.IndexFunc(near, func(id string) bool { return !s.Node(id).Fresh() }); i >= 0 {
			t.Fatalf("%s is not fresh", near[i])
		}
	}
	if got := s.config(near[0]).Term(); got != term {
		t.Errorf("term %d, want %d: leadership moved on", got, term)
	}
	s.Close()
}

// TestSlowLog_nobodyCloser: a leader stays where no other node would reach a quorum sooner.
func TestSlowLog_nobodyCloser(t *testing.T) {
	t.Parallel()
	const oneWay = 50 * time.Millisecond
	for name, slow := range map[string]func(s *sim){
		"all are far": func(s *sim) { s.Net.Latency(oneWay, oneWay/2) },
		"one follower is far": func(s *sim) {
			s.Net.Delay("n3", "n1", 2*oneWay, 0)
			s.Net.Delay("n3", "n2", 2*oneWay, 0)
		},
		"the other one is down": func(s *sim) {
			s.Crash("n3")
			s.Net.Delay("n1", "n2", 2*oneWay, 0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 3)
				s.leads("n1", "config")
				term := s.config("n1").Term()
				slow(s)
				for range 15 {
					s.propose("n2", "config", "slow")
					time.Sleep(time.Second)
				}
				if got := s.config("n1").Term(); got != term {
					t.Errorf("term %d, want %d: somebody else led", got, term)
				}
				s.Close()
			})
		})
	}
}

// TestSlowLog_settles: leadership does not go back and forth between nodes with slow disks
// and a distant one with a fast disk.
func TestSlowLog_settles(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		s.leads("n1", "config")
		term := s.config("n1").Term()
		for _, id := range s.others("n3") {
			s.Disk(id).Slow(140 * time.Millisecond)
			s.Net.Delay("n3", id, 250*time.Millisecond, 0)
		}
		for begin := time.Now(); time.Since(begin) < 20*time.Second; {
			_, _, _ = s.config("n1").Propose(t.Context(), []byte("slow")) // a transfer may cut one off
		}
		if got := s.config("n1").Term(); got > term+2 {
			t.Errorf("%d elections", got-term)
		}
		s.Close()
	})
}

// TestSlowLog_distantAgain: a node that has handed over and leads again soon after does not
// stay for the long pause.
func TestSlowLog_distantAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		for round := range 2 {
			s.leads("n1", "config")
			for _, id := range s.others("n1") {
				s.Net.Delay("n1", id, 100*time.Millisecond, 0)
			}
			time.Sleep(3 * time.Second)
			if s.config("n1").IsLeader() {
				t.Errorf("round %d: it leads on", round)
			}
			s.Net.Heal()
			time.Sleep(3 * time.Second)
		}
		s.Close()
	})
}

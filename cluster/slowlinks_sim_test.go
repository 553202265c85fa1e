package cluster_test

import (
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
)

// TestCandidates_slowReplies: INV cluster-no-work-while-behind, a node whose leases are nearly over
// when they arrive gets no work, though it lacks no entry.
func TestCandidates_slowReplies(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		s.leads("n1", "config")
		for _, delay := range []time.Duration{900 * time.Millisecond, 0} {
			s.apart("n1", "n3", delay/2)
			s.Wait("work follows round trips of "+delay.String(), func() bool { return s.Node("n1").Candidates()[2].Draining == (delay > 0) })
		}
		s.Close()
	})
}

// apart delays both directions between two nodes.
func (s *sim) apart(a, b string, oneWay time.Duration) {
	s.Net.Delay(a, b, oneWay, 0)
	s.Net.Delay(b, a, oneWay, 0)
}

// patient keeps a leader from being deposed over round trips of a second, as busy pipelines do.
func patient(o *cluster.Options) { o.HeartbeatTimeout, o.ElectionTimeout = time.Second, time.Second }

// INV cluster-no-work-while-behind: a leader does not blame a follower for its own slow links.
// Partitions that it revoked would have no owner until a lease time after the next election.
func TestCandidates_slowLeader(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	for name, tt := range map[string]struct{ n2, n3, between time.Duration }{
		"it resigns":                  {340 * ms, 380 * ms, 0},
		"it stays, one over the line": {180 * ms, 220 * ms, 200 * ms},
		"it stays, both over":         {340 * ms, 380 * ms, 300 * ms},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t, 3, changed(patient))
			s.leads("n1", "config")
			time.Sleep(2 * time.Second)
			s.apart("n1", "n2", tt.n2)
			s.apart("n1", "n3", tt.n3)
			s.apart("n2", "n3", tt.between)
			for begin := time.Now(); time.Since(begin) < 5*time.Second; time.Sleep(10 * ms) {
				if s.candidate("n1", "n2").Draining || s.candidate("n1", "n3").Draining {
					t.Errorf("%s: after %v the leader says %+v", name, time.Since(begin), s.Node("n1").Candidates())
					break
				}
			}
			s.Close()
		})
	}
}

// INV cluster-no-work-while-behind: a dead node does not show that the leader's links are slow.
func TestCandidates_slowRepliesBesideDeadNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3, changed(patient))
		s.leads("n1", "config")
		s.Crash("n2")
		s.apart("n1", "n3", 350*time.Millisecond)
		s.Wait("the distant node gets no work", func() bool { return s.candidate("n1", "n3").Draining })
		s.Close()
	})
}

// INV cluster-no-work-while-behind: a lease must last for two round trips, its own and the next one's.
func TestCandidates_gapsBetweenLeases(t *testing.T) {
	t.Parallel()
	for trip, works := range map[time.Duration]bool{380 * time.Millisecond: true, 420 * time.Millisecond: false, 520 * time.Millisecond: false} {
		synctest.Test(t, func(t *testing.T) {
			s := newSim(t, 3, changed(patient))
			s.leads("n1", "config")
			s.apart("n1", "n3", trip/2)
			time.Sleep(3 * time.Second)
			if c := s.candidate("n1", "n3"); c.Draining == works {
				t.Errorf("with round trips of %v the leader says %+v", trip, c)
			}
			s.Close()
		})
	}
}

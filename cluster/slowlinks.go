package cluster

import (
	"slices"
	"sync"
	"time"
)

// slowReplies counts a leader's replies that took most of the lease that they grant. Such a
// node would keep its work but could hardly ever do it, so after maxSlowReplies it counts
// as behind.
type slowReplies struct {
	mu     sync.Mutex
	leader string
	n      int
	last   time.Duration
}

const maxSlowReplies = 2

// note records a round trip. The count starts over only well below the limit, so that work
// does not move back and forth.
func (s *slowReplies) note(leader string, took, limit time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if leader != s.leader || took <= limit*2/3 {
		s.leader, s.n = leader, 0
	}
	if s.last = took; took > limit {
		s.n++
	}
}

// from returns the leader whose replies are too slow, or "".
func (s *slowReplies) from() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.n < maxSlowReplies {
		return ""
	}
	return s.leader
}

// latest returns the last round trip.
func (s *slowReplies) latest() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last
}

// outOfReach reports whether the leader must give no work to the sender of a Stale report, who has
// not been fresh for a lease time and answers heartbeats too slowly. slowReplies needs three reports
// to say so, and a deposed leader would get its work back with the first. n.mu is held.
func (n *Node) outOfReach(nodeID string, now time.Time) bool {
	p := n.heard[nodeID]
	return p.behind || now.Sub(p.fresh) > n.o.LeaseTTL && n.answersLate(nodeID, now)
}

// answersLate reports whether the leader's heartbeats to a node take too long. n.mu is held.
func (n *Node) answersLate(nodeID string, now time.Time) bool {
	trip := n.trips.to(nodeID)
	return trip > n.longestTrip() || trip == 0 && now.Sub(n.terms[n.groups[0].name].since) > n.silence()/2
}

// leaseRunsOut reports whether a new leader grants a distant node that is behind no lease yet. Its
// work moves when its earlier lease has expired, and another would delay that by a lease time.
// Half a lease is left for the move. n.mu is held.
func (n *Node) leaseRunsOut(nodeID string, voters int, now time.Time) bool {
	since := n.terms[n.groups[0].name].since
	return now.Sub(since) < n.o.LeaseTTL*3/2 && n.heard[nodeID].lease.Before(since) && n.answersLate(nodeID, now) && n.behind(nodeID, voters)
}

// longestTrip is the round trip beyond which a node may have gaps between its leases. Each must last
// until the next has arrived, two round trips after it began, and the node has applied its state.
func (n *Node) longestTrip() time.Duration { return n.o.LeaseTTL * 2 / 5 }

// ownLinksSlow reports whether more than a minority of the voters are about as distant as a node
// whose leases arrive too late. Then this leader is the cause. Counting the nodes that are behind
// does not show that in time, as their reports arrive one after the other.
func (n *Node) ownLinksSlow(nodeID string) bool {
	others, near := n.groups[0].otherVoters(), max(n.longestTrip(), n.trips.to(nodeID))/2
	distant := slices.DeleteFunc(n.trips.recent(others), func(trip time.Duration) bool { return trip <= near })
	return len(distant) > len(others)/2
}

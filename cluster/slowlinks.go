package cluster

import (
	"slices"
	"sync"
	"time"
)

// slowReplies counts, on a follower, the replies to its reports that took most of the lease that they
// grant. Such a follower would keep its work but could hardly ever do it, so after maxSlowReplies it
// counts as behind.
type slowReplies struct {
	mu     sync.Mutex
	leader string
	n      int
	last   time.Duration
}

const maxSlowReplies = 2

// note records the round trip of a report to a leader. The count starts over only well below the
// limit, so that work does not move back and forth.
func (s *slowReplies) note(leader string, took, limit time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if leader != s.leader || took <= limit*2/3 {
		s.leader, s.n = leader, 0
	}
	s.last = took
	if took > limit {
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

// tooSlowForWork reports whether the leader must give no work to a node that has sent a Stale report:
// the node is behind already, or it has not been fresh for a lease time and answers heartbeats too
// slowly. slowReplies needs three reports to detect that, and a deposed leader would get its work back
// with the first. n.mu is held.
func (n *Node) tooSlowForWork(nodeID string, now time.Time) bool {
	p := n.heard[nodeID]
	return p.behind || now.Sub(p.fresh) > n.o.LeaseTTL && n.slowHeartbeats(nodeID, now)
}

// slowHeartbeats reports whether the leader's heartbeats to a node take too long. n.mu is held.
func (n *Node) slowHeartbeats(nodeID string, now time.Time) bool {
	trip := n.trips.to(nodeID)
	return trip > n.maxLeaseTrip() || trip == 0 && now.Sub(n.terms[n.groups[0].name].since) > n.silence()/2
}

// delaysFirstLease reports whether a new leader grants no lease yet to a node that is behind and has
// slow round trips. That node's work moves when its lease from the earlier leader has expired, and a
// new lease would delay the move by a lease time. The delay leaves half a lease time for the move.
// n.mu is held.
func (n *Node) delaysFirstLease(nodeID string, voters int, now time.Time) bool {
	since := n.terms[n.groups[0].name].since
	return now.Sub(since) < n.o.LeaseTTL*3/2 && n.heard[nodeID].lease.Before(since) && n.slowHeartbeats(nodeID, now) && n.behind(nodeID, voters)
}

// maxLeaseTrip returns the round trip beyond which a node may have gaps between its leases. Each lease
// must last until the next one has arrived, two round trips after its own start, and the node has
// applied the state that the next one requires.
func (n *Node) maxLeaseTrip() time.Duration { return n.o.LeaseTTL * 2 / 5 }

// ownLinksSlow reports whether this leader's round trips to more than a minority of the voters are
// about as slow as that to a node whose leases arrive too late. Then the leader's own links are the
// cause. Counting the nodes that are behind does not show that in time, as their reports arrive one
// after the other.
func (n *Node) ownLinksSlow(nodeID string) bool {
	others, near := n.groups[0].otherVoters(), max(n.maxLeaseTrip(), n.trips.to(nodeID))/2
	distant := slices.DeleteFunc(n.trips.recent(others), func(trip time.Duration) bool { return trip <= near })
	return len(distant) > len(others)/2
}

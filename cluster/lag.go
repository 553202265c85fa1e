package cluster

import (
	"slices"
	"sync"
	"time"
)

const (
	// behindFor is how long ago this node may have applied an entry that another still
	// lacks before that one gets no more work: its work is in entries that it does not
	// have, and its outcomes do not get through. It gets work again when it lacks
	// nothing older than levelWithin.
	behindFor   = 2 * time.Second
	levelWithin = behindFor / 2
	// levelEvery is the minimum time between two samples of what this node has applied.
	levelEvery = 100 * time.Millisecond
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

// levels are samples of what a node had applied, back to behindFor. They are guarded
// by Node.mu. The zero value is ready to use.
type levels struct {
	at      [behindFor/levelEvery + 1]time.Time
	applied [behindFor/levelEvery + 1]map[string]uint64
	n       int // samples so far
}

// note takes a sample; applied must not be changed afterwards.
func (l *levels) note(now time.Time, applied map[string]uint64) {
	if l.n > 0 && now.Sub(l.at[(l.n-1)%len(l.at)]) < levelEvery {
		return
	}
	l.at[l.n%len(l.at)], l.applied[l.n%len(l.at)] = now, applied
	l.n++
}

// before returns the newest sample that is at least age old; nil: there is none.
func (l *levels) before(now time.Time, age time.Duration) map[string]uint64 {
	for i := l.n - 1; i >= max(0, l.n-len(l.at)); i-- {
		if now.Sub(l.at[i%len(l.at)]) >= age {
			return l.applied[i%len(l.at)]
		}
	}
	return nil
}

// behind reports whether a node that has applied so much is behind; was says whether
// it was so far.
func (l *levels) behind(now time.Time, applied map[string]uint64, was bool) bool {
	age := behindFor
	if was {
		age = levelWithin
	}
	for group, index := range l.before(now, age) {
		if applied[group] < index {
			return true
		}
	}
	return false
}

// behind reports whether a node is too far behind to get work. If more than a minority
// is, the load is the cause and not the nodes, and all keep their work. n.mu is held.
//
// INV cluster-no-work-while-behind: a node that cannot learn its work, or report it done, gets none.
func (n *Node) behind(nodeID string, voters int) bool {
	lag := 0
	for _, p := range n.heard {
		if p.behind && time.Since(p.at) <= n.o.LeaseTTL {
			lag++
		}
	}
	//mutant:behind-and-busy
	return n.heard[nodeID].behind && lag <= (voters-1)/2
}

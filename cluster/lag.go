package cluster

import "time"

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

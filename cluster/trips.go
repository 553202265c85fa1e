package cluster

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// tripAge is for how long after its start a round trip counts.
const tripAge = 2 * time.Second

// trips has the last round trip to each server: of a heartbeat or a report, as neither waits
// for a disk. The zero value is ready to use.
type trips struct {
	mu   sync.Mutex
	last map[raft.ServerID]trip
}

type trip struct {
	sent time.Time
	took time.Duration
}

// note records a round trip that has just ended.
func (t *trips) note(id raft.ServerID, sent time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.last == nil {
		t.last = map[raft.ServerID]trip{}
	}
	t.last[id] = trip{sent, max(time.Since(sent), 1)} // 0 means not known
}

// recent returns the round trips that count, shortest first.
func (t *trips) recent(servers []raft.Server) []time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	var took []time.Duration
	for id, x := range t.last {
		if time.Since(x.sent) > tripAge {
			delete(t.last, id)
		} else if hasServer(servers, id) {
			took = append(took, x.took)
		}
	}
	slices.Sort(took)
	return took
}

// toQuorum is how long a leader waits for enough of the other voters; 0: not known.
func (t *trips) toQuorum(others []raft.Server) time.Duration {
	took, need := t.recent(others), (len(others)+1)/2
	if need == 0 || len(took) < need {
		return 0
	}
	return took[need-1]
}

// to returns the round trip to a node, which is at most tripAge; 0: not known.
func (t *trips) to(nodeID string) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, x := range t.last {
		if nodeOf(id) == nodeID && time.Since(x.sent) <= tripAge {
			return x.took
		}
	}
	return 0
}

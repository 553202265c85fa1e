package stepdown

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// abstainTimeouts is for how many election timeouts a former leader leaves the election to the other
// voters. They need up to three to notice that it is gone, and up to two for each election.
const abstainTimeouts = 10

// LeaderState records when a node last led one raft group and when it resigned. It is safe for
// concurrent use, and the zero value is ready.
type LeaderState struct {
	mu           sync.Mutex
	ledTerm      uint64    // the last term that the node led
	ledAt        time.Time // when it last led; zero once another node leads
	resignedTerm uint64    // the last term in which it resigned
	resignedAt   time.Time // when it resigned
	successor    raft.ServerID
}

// RecordLeading records that the node leads in a term.
func (s *LeaderState) RecordLeading(now time.Time, term uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ledTerm, s.ledAt = term, now
}

// Resign records that the node will never lead in the term again. The successor may be empty.
func (s *LeaderState) Resign(now time.Time, term uint64, successor raft.ServerID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ledTerm, s.ledAt, s.resignedTerm, s.resignedAt, s.successor = term, now, term, now, successor
}

// RecordNewLeader records that another node leads, after which Abstains returns false.
func (s *LeaderState) RecordNewLeader() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ledAt = time.Time{}
}

// Resigned reports whether the node must send nothing as the leader of a term.
func (s *LeaderState) Resigned(term uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return term <= s.resignedTerm
}

// LastResigned returns when the node last resigned, or the zero time.
func (s *LeaderState) LastResigned() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.resignedAt
}

// TakeSuccessor reports whether a server is the successor that Resign named, and if so forgets it, so
// that the server is told to start an election only once.
func (s *LeaderState) TakeSuccessor(id raft.ServerID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if id != s.successor {
		return false
	}
	s.successor = ""
	return true
}

// Abstains reports whether the node must ignore a pre-vote response that arrived after the round trip
// given. A former leader has the longest log and would often win. It abstains if it resigned, or if
// its links are slow, which is then the likely reason why raft deposed it.
func (s *LeaderState) Abstains(now time.Time, trip, electionTimeout time.Duration) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return now.Sub(s.ledAt) < abstainTimeouts*electionTimeout && (s.resignedTerm == s.ledTerm || trip >= SlowLatency)
}

package stepdown

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// abstainTimeouts is for how many election timeouts a former leader leaves the election to
// the others. They need up to three to miss it, and up to two for each attempt.
const abstainTimeouts = 10

// Office is what a node remembers of leading one group. It is safe for concurrent use, and
// the zero value is ready.
type Office struct {
	mu        sync.Mutex
	held      uint64    // the last term that it led
	heldAt    time.Time // when it last did; zero once another node leads
	resigned  uint64    // the last term that it gave up
	at        time.Time // when it did
	successor raft.ServerID
}

// Hold records that the node leads in a term.
func (o *Office) Hold(now time.Time, term uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.held, o.heldAt = term, now
}

// Resign gives up a term for good. The successor may be empty.
func (o *Office) Resign(now time.Time, term uint64, successor raft.ServerID) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.held, o.heldAt, o.resigned, o.at, o.successor = term, now, term, now, successor
}

// Succeeded records that another node leads, which ends the abstention.
func (o *Office) Succeeded() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.heldAt = time.Time{}
}

// Resigned reports whether the node must send nothing as the leader of a term.
func (o *Office) Resigned(term uint64) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return term <= o.resigned
}

// LastResigned returns when the node last gave up, or the zero time.
func (o *Office) LastResigned() time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.at
}

// Nominate reports, once, that a server is the successor.
func (o *Office) Nominate(id raft.ServerID) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if id != o.successor {
		return false
	}
	o.successor = ""
	return true
}

// Abstains reports whether the node must ignore a pre-vote that took trip to get. A former
// leader has the longest log and would often win. It abstains if it resigned, or if its
// links are slow, which is then the likely reason why raft deposed it.
func (o *Office) Abstains(now time.Time, trip, electionTimeout time.Duration) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return now.Sub(o.heldAt) < abstainTimeouts*electionTimeout && (o.resigned == o.held || trip >= Sluggish)
}

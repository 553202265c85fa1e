// Package fairshare divides a node's limited resources among accounts, so that none can starve the
// others: [Slots] for long-running work, [Bytes] for memory, [Answers] for costly queries, [Buckets] for
// request rates and [Logins] for failed sign-ins. Its state is bounded and local to a node.
package fairshare

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"

	"example.com/belfry/fsm/model"
)

// Slots limits long-running work on a node: live tails, exports, queued sign-ins. Slots belong to
// keys, which are accounts or networks. When all are taken, a key with fewer slots preempts one
// with more.
//
// INV api-fair-places: a key gets a slot as long as another key has at least two more.
type Slots struct {
	what, remedy string // for errors: "live tail", and what to do
	each, all    int    // limits

	mu       sync.Mutex
	taken    map[string][]*slot // oldest first
	n        int
	draining bool
}

type slot struct{ end context.CancelCauseFunc }

// ErrPreempted is the cause of a context whose slot went to another key.
var ErrPreempted = errors.New("the slot went to an account that has fewer")

// NewSlots returns all slots, of which one key may hold each. Errors quote what and remedy.
func NewSlots(what, remedy string, each, all int) *Slots {
	return &Slots{what: what, remedy: remedy, each: each, all: all, taken: map[string][]*slot{}}
}

// Acquire takes a slot; release gives it back. The context ends when the node drains, or with
// ErrPreempted. Errors mention only the caller's own usage.
func (s *Slots) Acquire(ctx context.Context, key string) (_ context.Context, release func(), _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	own := len(s.taken[key])
	switch {
	case s.draining:
		return nil, nil, model.Errorf(model.CodeUnavailable, "this node is shutting down: use another node")
	case own >= s.each:
		return nil, nil, model.Errorf(model.CodeLimit, "the account already has %s on this server, which is the limit: %s", s.count(s.each), s.remedy)
	case s.n >= s.all && !s.preempt(own):
		if own == 0 {
			return nil, nil, model.Errorf(model.CodeLimit, "this server cannot serve more %ss at the moment: %s", s.what, s.remedy)
		}
		return nil, nil, model.Errorf(model.CodeLimit, "the account has %s on this server, which is its current share: %s", s.count(own), s.remedy)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	mine := &slot{cancel}
	s.taken[key] = append(s.taken[key], mine)
	s.n++
	return ctx, func() {
		cancel(nil)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.remove(key, mine)
	}, nil
}

// count formats n: "1 export", "2 exports".
func (s *Slots) count(n int) string {
	if n == 1 {
		return "1 " + s.what
	}
	return strconv.Itoa(n) + " " + s.what + "s"
}

// preempt ends the newest slot of the key with the most, if it has at least two more
// than own. The caller holds mu.
func (s *Slots) preempt(own int) bool {
	most := ""
	for key, taken := range s.taken {
		if len(taken) > len(s.taken[most]) {
			most = key
		}
	}
	taken := s.taken[most]
	if len(taken) < own+2 {
		return false
	}
	newest := taken[len(taken)-1]
	newest.end(ErrPreempted)
	s.remove(most, newest)
	return true
}

// remove forgets a slot, if it is still there. The caller holds mu.
func (s *Slots) remove(key string, gone *slot) {
	i := slices.Index(s.taken[key], gone)
	if i < 0 {
		return
	}
	s.n--
	if s.taken[key] = slices.Delete(s.taken[key], i, i+1); len(s.taken[key]) == 0 {
		delete(s.taken, key)
	}
}

// Drain ends all slots and rejects new ones, until it is called with false.
func (s *Slots) Drain(draining bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.draining = draining
	if !draining {
		return
	}
	for _, taken := range s.taken {
		for _, slot := range taken {
			slot.end(nil)
		}
	}
}

// Len returns how many slots are taken.
func (s *Slots) Len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.n
}

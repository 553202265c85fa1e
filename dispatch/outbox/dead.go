package outbox

import (
	"time"

	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/fsm/model"
)

// Retention of dead letters before any Retain, and the bounds of Retain. They
// are part of the replicated rules: equal on all nodes.
const (
	MaxDeadLetters   = 100_000             // default of Retain.Count
	DefaultDeadBytes = 1 << 30             // default of Retain.Bytes
	DefaultDeadAge   = 14 * 24 * time.Hour // default of Retain.Age

	MaxRetainCount = 10_000_000
	MaxRetainBytes = 1 << 40
	MaxRetainAge   = 10 * 366 * 24 * time.Hour

	// DeadOverhead is what a dead letter counts for in addition to its payload.
	DeadOverhead = 512
)

// Retention says how long dead letters are kept. Bytes and Count remove some earlier below feature level 6, see
// trimDead.
type Retention struct {
	Age   time.Duration
	Bytes int64 // payload, and DeadOverhead for each
	Count int
}

// Retain is the command that sets the retention of dead letters. It also
// removes expired ones when no other command moves log time.
type Retain struct {
	At time.Time // the proposer's clock; Apply forces it monotonic
	Retention
}

// forgetReason is why a dead letter was removed.
type forgetReason int

const (
	forgetAge forgetReason = iota
	forgetBytes
	forgetCount
	forgetReasons
)

var forgetNames = [forgetReasons]string{"age", "bytes", "count"}

// deadLetters are the totals over all accounts; each account has its own list.
type deadLetters struct {
	load          Load
	counts, sizes flow.Spread // of the accounts' loads
	ranks         [rankings]ranking
	last          int64     // the latest DeadAt so far
	due           int64     // due time of the last replayed request
	set           Retention // by Retain; zero: the defaults
	forgot        [forgetReasons]uint64
}

// retention returns the limits in force.
func (st *state) retention() Retention {
	if st.dead.set.Count > 0 {
		return st.dead.set
	}
	return Retention{Age: DefaultDeadAge, Bytes: DefaultDeadBytes, Count: st.limits.DeadLetters}
}

func (st *state) setRetention(c *Retain) *model.Error {
	switch {
	case c.Age <= 0 || c.Age > MaxRetainAge:
		return model.Errorf(model.CodeInvalid, "the age of dead letters must be from 1 ns to %s", MaxRetainAge)
	case c.Bytes <= 0 || c.Bytes > MaxRetainBytes:
		return model.Errorf(model.CodeInvalid, "the bytes of dead letters must be from 1 to %d", int64(MaxRetainBytes))
	case c.Count <= 0 || c.Count > MaxRetainCount:
		return model.Errorf(model.CodeInvalid, "the number of dead letters must be from 1 to %d", MaxRetainCount)
	}
	st.dead.set = c.Retention
	st.clock(c.At)
	return nil
}

// addDead adds a delivery that died to the dead letters. joined: the delivery
// before it died in the same command and was in the same request.
//
// INV outbox-dead-at-unique: DeadAt is unique and rises. Two dead letters are 1
// ns apart exactly when they were members of one request and died together, so
// a replay can keep them together without reading the disk.
func (st *state) addDead(r *row, now int64, joined bool) {
	if joined {
		st.dead.last++
	} else {
		st.dead.last = max(now, st.dead.last+2)
	}
	r.when = diedAt(st.dead.last)
	if ends := st.journal.Ends; len(ends) > 0 {
		ends[len(ends)-1].At = fromNano(st.dead.last) // the same time as in the row
	}
	r.flags |= deadFlags(r.hot.failure.Outcome)
	st.rank(st.listDead(st.dig(r)))
	if st.level < model.LevelSix {
		st.trimDead()
	}
}

// retain removes the dead letters that have reached their age, by log time. A command removes MaxPurge at most, so
// that its work is bounded.
//
// INV outbox-dead-letters-stay: from feature level 6, no dead letter is removed to make room. Posts are refused instead.
func (st *state) retain() {
	if st.level < model.LevelSix {
		st.trimDead()
		return
	}
	//mutant:dead-letters-make-room
	for n := 0; n < MaxPurge && st.expired(st.lastAt); n++ {
		st.dead.forgot[forgetAge]++
		st.discard(st.dead.first(byAge).dead.First())
	}
}

// expired reports whether the oldest dead letter has reached its age at a time.
func (st *state) expired(now int64) bool {
	a := st.dead.first(byAge)
	return a != nil && a.oldest <= now-int64(st.retention().Age)
}

// discard removes a dead letter for good.
func (st *state) discard(place uint32) {
	r := st.exhume(place)
	st.markRow(r)
	st.remove(r)
	st.removeDead(r)
	st.tidyAccount(r.lane.key.Account)
	st.dirtyBytes += DeadOverhead
}

// Retention returns the limits for dead letters that are in force.
func (s *Store) Retention() Retention {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.st.retention()
}

// RetentionDue reports whether the oldest dead letter has expired. It is
// removed when a command moves log time; a leader without other commands
// proposes Retain.
func (s *Store) RetentionDue(now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.st.expired(unixNano(now))
}

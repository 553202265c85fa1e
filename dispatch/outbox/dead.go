package outbox

import (
	"time"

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

// Retention limits the dead letters that are kept. All accounts share Bytes and
// Count, see retain.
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
	count  int
	bytes  int64
	ranks  [rankings]ranking
	last   int64     // the latest DeadAt so far
	due    int64     // due time of the last replayed request
	set    Retention // by Retain; zero: the defaults
	forgot [forgetReasons]uint64
	owed   map[key]*row // kept ones of events with an id of the client, by debtKey
	// cutAt is the latest DeadAt among those removed before their age, of any
	// account; 0: none was. Not replicated.
	cutAt int64
}

func deadBytes(r *row) int64 { return int64(r.ev.size.int()) + DeadOverhead }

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
	st.dead.rank(st.listDead(r))
	st.retain()
}

// listDead adds a dead letter to its account's list. The caller ranks the
// account again.
func (st *state) listDead(r *row) *accountState {
	a, n := st.account(r.lane.key.Account), deadBytes(r)
	a.dead.push(r)
	st.listMissed(a, r)
	to := r.lane.key.Destination
	if a.deadByDestination[to] == nil {
		a.deadByDestination[to] = &ageList[*row]{}
	}
	a.deadByDestination[to].push(r)
	a.deadBytes += n
	st.dead.count++
	st.dead.bytes += n
	return a
}

// retain removes the dead letters that exceed the retention.
//
// INV outbox-dead-letters-bounded: dead letters stay within the retention's
// count, bytes and age (by log time). Over the count or the bytes, the account
// with the most loses its oldest, so no account loses any while it is within
// its equal share. What is kept for disabled profiles goes before its others. Below feature level 2 the oldest of all accounts goes.
func (st *state) retain() {
	for {
		a, why := st.overRetention()
		if a == nil {
			return
		}
		r := a.dead.first()
		st.dead.forgot[why]++
		if why != forgetAge {
			if a.kept.live > 0 {
				r = a.kept.first()
			}
			st.dead.cutAt, a.cutAt = max(st.dead.cutAt, r.when.deadAt()), max(a.cutAt, r.when.deadAt())
		}
		st.noteLost(r)
		st.discard(r)
	}
}

// discard removes a dead letter for good.
func (st *state) discard(r *row) {
	st.markRow(r)
	st.remove(r)
	st.removeDead(r)
	st.tidyAccount(r.lane.key.Account)
}

// overRetention returns the account that has to lose its oldest dead letter,
// and the limit that was exceeded; nil: none.
func (st *state) overRetention() (*accountState, forgetReason) {
	d, keep := &st.dead, st.retention()
	oldest := d.first(byAge)
	if oldest == nil {
		return nil, 0
	}
	most, largest := d.first(byCount), d.first(byBytes)
	tooOld := oldest.dead.first().when.deadAt() <= st.lastAt-int64(keep.Age)
	if !st.levelTwo() {
		most, largest = oldest, oldest
	}
	switch {
	case tooOld && st.levelTwo(): // expired ones must not displace others
		return oldest, forgetAge
	case d.count > keep.Count:
		return most, forgetCount
	case d.bytes > keep.Bytes:
		return largest, forgetBytes
	case tooOld:
		return oldest, forgetAge
	}
	return nil, 0
}

// removeDead removes a row with the flag gone from the dead letters.
func (st *state) removeDead(r *row) {
	a, n := st.account(r.lane.key.Account), deadBytes(r)
	a.dead.dropped((*row).forgotten)
	st.unlistMissed(a, r)
	to := r.lane.key.Destination
	a.deadByDestination[to].dropped((*row).forgotten)
	if a.deadByDestination[to].live == 0 {
		delete(a.deadByDestination, to)
	}
	a.deadBytes -= n
	st.dead.count--
	st.dead.bytes -= n
	st.dead.rank(a)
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
	a := s.st.dead.first(byAge)
	return a != nil && a.dead.first().when.deadAt() <= unixNano(now)-int64(s.st.retention().Age)
}

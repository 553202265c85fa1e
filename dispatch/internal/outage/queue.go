package outage

import (
	"maps"
	"slices"
	"time"
)

// audience is who gets the notices of a Queue. Each has its own, so that neither waits for the other.
type audience int

const (
	toPlatform audience = iota
	toAccounts
	audiences
)

// Queue is the notices that are owed to the platform, or to the accounts.
type Queue struct {
	to      audience
	waiting map[Key]*Run // confirmed and not reported
	notices []Notice     // their numbers have no gaps
	last    uint64       // number of a notice
	dropped uint64

	storedFirst, storedLast uint64 // the file has the notices after the one up to the other
}

func newQueue(to audience) Queue { return Queue{to: to, waiting: map[Key]*Run{}} }

func (q *Queue) add(n Notice, limit int) {
	q.last++
	n.Number = q.last
	if q.notices = append(q.notices, n); len(q.notices) > limit {
		q.notices = q.notices[1:]
		q.dropped++
	}
}

// remove removes the notices up to a number.
func (q *Queue) remove(told uint64) {
	for len(q.notices) > 0 && q.notices[0].Number <= told {
		q.notices = q.notices[1:]
	}
	if len(q.notices) == 0 {
		q.notices = nil
	}
}

// Due reports whether Change.Report would make a notice at that time.
func (q *Queue) Due(now time.Time) bool {
	for r := range maps.Values(q.waiting) {
		if r.Failing(now) {
			return true
		}
	}
	return false
}

// Backlog describes the notices of a Queue.
type Backlog struct {
	// Those after Told up to Last wait.
	Told, Last uint64
	// Dropped counts those that were lost to MaxNotices.
	Dropped uint64
}

// Backlog returns the current one.
func (q *Queue) Backlog() Backlog {
	return Backlog{Told: q.last - uint64(len(q.notices)), Last: q.last, Dropped: q.dropped}
}

// Notices returns the first n waiting notices after a number.
func (q *Queue) Notices(after uint64, n int) []Notice {
	rest := q.after(after)
	return slices.Clone(rest[:min(n, len(rest))])
}

// HasRecovered reports whether the run of a waiting notice has ended with a success. It may read the whole queue.
func (q *Queue) HasRecovered(n *Notice) bool {
	rest := q.after(n.Number - 1)
	for i := range rest {
		if rest[i].Recovered && rest[i].Subject == n.Subject {
			return true
		}
	}
	return false
}

// after returns the waiting notices after a number, without copying them.
func (q *Queue) after(number uint64) []Notice {
	told := q.Backlog().Told
	return q.notices[min(max(number, told), q.last)-told:]
}

package outage

import (
	"maps"
	"slices"
	"time"
)

// audience is the recipient of a Queue's notices. Each audience has its own Queue, so that neither waits for
// the other.
type audience int

const (
	toPlatform audience = iota
	toAccounts
	audiences
)

// Queue holds the unpublished notices for the platform, or for the accounts.
type Queue struct {
	to      audience
	waiting map[Key]*Run // confirmed and not reported
	notices []Notice     // their numbers have no gaps
	last    uint64       // the number of the newest notice
	dropped uint64

	storedFirst, storedLast uint64 // the file has the notices after storedFirst, up to storedLast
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

// Due reports whether Change.Report would queue a notice at the given time.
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
	// Told is the number of the last removed notice, and Last that of the newest. The notices after Told are
	// waiting.
	Told, Last uint64
	// Dropped counts the notices that were lost because the queue exceeded MaxNotices.
	Dropped uint64
}

// Backlog returns the range of waiting notices and the number of dropped ones.
func (q *Queue) Backlog() Backlog {
	return Backlog{Told: q.last - uint64(len(q.notices)), Last: q.last, Dropped: q.dropped}
}

// Notices returns a copy of the first n waiting notices whose numbers are above after.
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

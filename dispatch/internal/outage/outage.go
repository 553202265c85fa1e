// Package outage keeps the runs of failed requests to profiles, and the notices that the platform is
// owed about them. A [Ledger] is replicated state of an event group: the outcomes of requests change it
// in the command that settles them, so no restart or takeover comes between a failure and its notice.
//
// INV outage-told-in-pairs: a run is reported at most once, and its end exactly if it was reported.
package outage

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// The limits are part of the replicated rules: equal on all nodes.
const (
	// Grace is how long a run lasts before it is reported. A busy webhook has successes within it.
	Grace = 5 * time.Second
	// minFailures first attempts in a row confirm a run, the last one at least Grace after the first.
	minFailures = 3
	// MaxRuns is how many runs a ledger has. Further ones are recorded at a failure that finds room.
	MaxRuns = 1_000_000
	// MaxNotices is how many notices wait. Beyond it the oldest is dropped, and counted.
	MaxNotices = 200_000
	// MaxStep is how many runs one Change reports, and how many it may forget.
	MaxStep = 10_000
)

// Key names a profile or, without a ProfileID, all URLs that came with the account's events.
type Key struct {
	Account   string // its EventName
	ProfileID string
}

func (k Key) compare(o Key) int {
	return cmp.Or(cmp.Compare(k.Account, o.Account), cmp.Compare(k.ProfileID, o.ProfileID))
}

// Subject is a Key with the config index at which its profile was created, since ids can be reused.
type Subject struct {
	Key
	Created uint64
}

// Failure describes a failed request in words from closed sets, so it quotes nothing.
type Failure struct {
	Outcome    string
	StatusCode int
	ErrorClass string
}

// Kind says what a request shows of its webhook.
type Kind uint8

// The kinds. Logs rely on the numbers: add at the end.
const (
	Success Kind = iota // ends a run
	Quiet               // a failure that begins a run, but never leads to a notice
	First               // a failed first attempt
	Retry               // a failed retry
	Final               // a dead letter, or a failure that finds the breaker open
	kinds
)

// Sign is what one request shows.
type Sign struct {
	Subject
	Kind Kind
	At   time.Time
	Failure
	// Settlement is the place, from 1, of the request's first settlement in the command. The sign counts
	// only if that is applied, so once, and only from the owner. 0: it counts in any case.
	Settlement int
}

// Run is the failures of a webhook since its last success.
type Run struct {
	Subject
	Since time.Time // of the first
	// At and Failure are of the last one before the run was confirmed, or of the one that confirmed it.
	At time.Time
	Failure

	failures  int  // that are not Quiet, up to minFailures
	confirmed bool // it is more than a blip
	reported  bool
}

// Notice is owed to the platform.
type Notice struct {
	Number uint64 // rises from 1
	// Recovered: it is about the end of the Run, whose At is then that of the success.
	Recovered bool
	Run
}

// Change is a part of a command. Its members apply in their order.
type Change struct {
	Signs []Sign
	// Forget ends the runs of deleted profiles and accounts without a notice.
	Forget []Subject
	// Report makes notices of the runs that are due.
	Report bool
	// Told removes the notices up to this Number.
	Told uint64
}

// IsZero reports whether c changes nothing.
func (c *Change) IsZero() bool { return len(c.Signs)+len(c.Forget) == 0 && !c.Report && c.Told == 0 }

// Ledger is the runs and notices of an event group. It is not safe for concurrent use.
type Ledger struct {
	runs    map[Key]*Run
	waiting map[Key]*Run // confirmed and not reported
	notices []Notice     // their numbers have no gaps
	last    uint64       // number of a notice
	dropped uint64
	began   time.Time // when its first run did

	// What the file has or lacks.
	dirty                   map[Key]struct{}
	dirtyBegan              bool
	storedFirst, storedLast uint64 // it has the notices after the one up to the other

	maxRuns, maxNotices int
}

// New returns an empty Ledger.
func New() *Ledger {
	return &Ledger{runs: map[Key]*Run{}, waiting: map[Key]*Run{}, dirty: map[Key]struct{}{}, maxRuns: MaxRuns, maxNotices: MaxNotices}
}

// Apply makes a change at the time of its command. applied reports whether the settlement at an index was.
func (l *Ledger) Apply(c *Change, now time.Time, applied func(settlement int) bool) {
	for i := range c.Signs {
		if s := &c.Signs[i]; s.Settlement == 0 || applied(s.Settlement-1) {
			l.note(s)
		}
	}
	for _, s := range c.Forget {
		if r := l.runs[s.Key]; r != nil && r.Created == s.Created {
			l.remove(s.Key)
		}
	}
	if c.Report {
		n := 0
		for _, k := range slices.SortedFunc(maps.Keys(l.waiting), Key.compare) {
			if r := l.waiting[k]; r.due(now) && n < MaxStep {
				l.report(r)
				n++
			}
		}
	}
	for len(l.notices) > 0 && l.notices[0].Number <= c.Told {
		l.notices = l.notices[1:]
	}
	if len(l.notices) == 0 {
		l.notices = nil
	}
}

func (l *Ledger) note(s *Sign) {
	r := l.runs[s.Key]
	if r != nil && r.Created != s.Created {
		l.remove(s.Key)
		r = nil
	}
	switch {
	case s.Kind == Success:
		if r != nil {
			l.end(r, s.At)
		}
	case r != nil:
		l.fail(r, s)
	case len(l.runs) < l.maxRuns:
		r = &Run{Subject: s.Subject, Since: s.At, At: s.At, Failure: s.Failure}
		l.runs[s.Key], l.dirty[s.Key] = r, struct{}{}
		if l.began.IsZero() {
			l.began, l.dirtyBegan = s.At, true
		}
		l.fail(r, s)
	}
}

// fail adds a failure to a run.
func (l *Ledger) fail(r *Run, s *Sign) {
	if r.confirmed || s.Kind == Quiet {
		return
	}
	r.At, r.Failure, r.failures = s.At, s.Failure, min(r.failures+1, minFailures)
	// A retry that follows a success may be of an event that the webhook cannot take.
	r.confirmed = s.Kind == Final || s.Kind == Retry && r.failures > 1 || r.failures == minFailures && s.At.Sub(r.Since) >= Grace
	if l.dirty[r.Key] = (struct{}{}); r.confirmed {
		l.waiting[r.Key] = r
	}
}

func (r *Run) due(now time.Time) bool {
	return r.confirmed && !r.reported && now.Sub(r.Since) >= Grace
}

func (l *Ledger) end(r *Run, at time.Time) {
	if r.due(at) { // nobody has asked in time
		l.report(r)
	}
	if r.reported {
		l.owe(Notice{Recovered: true, Run: Run{Subject: r.Subject, Since: r.Since, At: at}})
	}
	l.remove(r.Key)
}

func (l *Ledger) report(r *Run) {
	r.reported, l.dirty[r.Key] = true, struct{}{}
	delete(l.waiting, r.Key)
	l.owe(Notice{Run: *r})
}

func (l *Ledger) owe(n Notice) {
	l.last++
	n.Number = l.last
	if l.notices = append(l.notices, n); len(l.notices) > l.maxNotices {
		l.notices = l.notices[1:]
		l.dropped++
	}
}

func (l *Ledger) remove(k Key) {
	delete(l.runs, k)
	delete(l.waiting, k)
	l.dirty[k] = struct{}{}
}

// Run returns the run of a webhook; false: it has none.
func (l *Ledger) Run(k Key) (Run, bool) {
	if r := l.runs[k]; r != nil {
		return *r, true
	}
	return Run{}, false
}

// Began is when the first run began; zero: there was none. Of earlier failures the Ledger knows nothing.
func (l *Ledger) Began() time.Time { return l.began }

// Subjects returns those of all runs, in no order.
func (l *Ledger) Subjects() []Subject {
	all := make([]Subject, 0, len(l.runs))
	for r := range maps.Values(l.runs) {
		all = append(all, r.Subject)
	}
	return all
}

// Due reports whether Change.Report would make a notice at that time.
func (l *Ledger) Due(now time.Time) bool {
	for r := range maps.Values(l.waiting) {
		if r.due(now) {
			return true
		}
	}
	return false
}

// Backlog describes the notices of a Ledger.
type Backlog struct {
	// Those after Told up to Last wait.
	Told, Last uint64
	// Dropped counts those that were lost to MaxNotices.
	Dropped uint64
}

// Backlog returns the current one.
func (l *Ledger) Backlog() Backlog {
	return Backlog{Told: l.last - uint64(len(l.notices)), Last: l.last, Dropped: l.dropped}
}

// Notices returns the first n waiting notices after a number.
func (l *Ledger) Notices(after uint64, n int) []Notice {
	told := l.Backlog().Told
	rest := l.notices[min(max(after, told), l.last)-told:]
	return slices.Clone(rest[:min(n, len(rest))])
}

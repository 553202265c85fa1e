// Package outage decides which webhooks are failing. It keeps each webhook's run of consecutive failed
// requests, and queues the notices about them and about dead letters. A [Tracker] is replicated state of an
// event group: the outcomes of requests change it in the command that settles them, so no restart or takeover
// comes between a failure and its notice.
//
// INV outage-told-in-pairs: each Queue reports a run at most once, and its end exactly if it was reported.
package outage

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

// The limits are part of the replicated rules: equal on all nodes.
const (
	// Grace is how long a run lasts before it is reported. A busy webhook has successes within it.
	Grace = 5 * time.Second
	// A blip, which is not reported, is up to blipFailures first attempts that fail in less than blipLength.
	blipFailures = 4
	blipLength   = 3 * time.Second
	// Below feature level five, minFailures first attempts confirm a run, the last one at least Grace after the first.
	minFailures = 3
	// MaxRuns is how many runs a Tracker holds. While it is full, the failures of other webhooks are ignored.
	MaxRuns = 1_000_000
	// MaxNotices is how many notices wait in a Queue. Beyond it the oldest is dropped, and counted.
	MaxNotices = 200_000
	// MaxStep is how many runs one Change reports, and how many entries its Forget and DeathsTold may have.
	MaxStep = 10_000
)

// Key identifies a webhook: a profile or, without a ProfileID, all URLs of one host that were given with the
// account's events.
type Key struct {
	Account   string // the account's EventName
	ProfileID string
	// Host is a hash of the host name, so it holds no data of an event. Below feature level five it is empty, and
	// all hosts share one Key.
	Host string
}

// HostOf returns the value of Key.Host for a URL.
func HostOf(address string) string {
	_, host, _ := strings.Cut(address, "//")
	if end := strings.IndexAny(host, "/?#"); end >= 0 {
		host = host[:end]
	}
	sum := sha256.Sum256([]byte(strings.ToLower(host)))
	return hex.EncodeToString(sum[:8])
}

func (k Key) compare(o Key) int {
	return cmp.Or(cmp.Compare(k.Account, o.Account), cmp.Compare(k.ProfileID, o.ProfileID), cmp.Compare(k.Host, o.Host))
}

// Subject is a Key with the config index at which its profile was created, since ids can be reused.
type Subject struct {
	Key
	Created uint64
}

// Failure describes a failed request. Its fields have values from closed sets, so it holds no data of an event
// or a response.
type Failure struct {
	Outcome    string
	StatusCode int
	ErrorClass string
}

// outcomeThrottled is the Outcome of a request whose webhook has asked for a delay.
const outcomeThrottled = "throttled"

// DeliveryRef identifies a delivery to a URL that was given with its event. A notice looks the URL up in the
// history, so the URL is kept no longer than the history may keep it.
type DeliveryRef struct{ EventID, DeliveryID string }

// Kind classifies the result of a request.
type Kind uint8

// The kinds of observations. Raft logs store the numbers, so add new ones at the end.
const (
	Success Kind = iota // ends a run
	Quiet               // a failure that begins a run, but never leads to a notice
	First               // a failed first attempt
	Retry               // a failed retry
	Final               // a dead letter, or a failure after which nothing is tried for long
	kinds
)

// Observation is the result of one request, as far as it concerns the health of its webhook.
type Observation struct {
	Subject
	Kind Kind
	At   time.Time
	Failure
	// Settlement is the position, from 1, of the request's first settlement in the command. The observation counts
	// only if that settlement is applied: so only once, and only from the partition's owner. 0: it counts in any
	// case.
	Settlement int

	// Delivery and Reading need feature level five.
	Delivery DeliveryRef
	Reading  Reading
}

// Run is the consecutive failures of a webhook since its last success.
type Run struct {
	Subject
	Since time.Time // when the first failure happened
	// At and Failure describe the failure that confirmed the run or, until then, the latest one.
	At time.Time
	Failure

	// From feature level five on, Delivery is the delivery that failed at At, and Last is within a Tick of the latest failure.
	Delivery DeliveryRef
	Last     time.Time

	failures  int  // counts failures that are not Quiet, until the run is confirmed
	confirmed bool // it is more than a blip
	reported  [audiences]bool
	reading   Reading       // the stopwatch at Last
	counted   time.Duration // the failing time up to Last: see Lasted
}

// Failing reports whether the webhook is failing. Notices, health and statistics have no other rule.
func (r *Run) Failing(now time.Time) bool {
	return r.confirmed && now.Sub(r.Since) >= Grace || r.reported[toAccounts]
}

// Notice tells the platform or the account that a webhook is failing or has recovered.
type Notice struct {
	Number uint64 // rises from 1
	// Recovered means that the Run has ended. Its At and Delivery then describe the successful request.
	Recovered bool
	Run
}

// Change is the part of a Settle command that changes a Tracker. Its fields are applied in their order.
type Change struct {
	Signs []Observation
	// Deaths and DeathsTold need feature level six.
	Deaths     []SettledDeath
	DeathsTold []DeathsTold
	// Forget ends the runs of deleted profiles and accounts without a notice.
	Forget []Subject
	// Report queues a notice for each run that is failing and not yet reported. With ToAccounts, it also
	// reports the notices about dead letters.
	Report bool
	// Told removes the notices up to this Number, because they have been published.
	Told uint64
	// ToAccounts says that Report and Told are for the Queue of the accounts. It needs feature level five.
	ToAccounts bool
}

// IsZero reports whether c changes nothing.
func (c *Change) IsZero() bool {
	return len(c.Signs)+len(c.Forget) == 0 && !c.hasDeaths() && !c.Report && c.Told == 0
}

func (c *Change) hasDeaths() bool { return len(c.Deaths)+len(c.DeathsTold) > 0 }

// Tracker holds the runs of failures and the queued notices of an event group. It is not safe for concurrent
// use.
type Tracker struct {
	// Queue has the notices to the platform, and Accounts those to the owners of the webhooks.
	Queue
	Accounts Queue
	Deaths   Deaths
	// Level is the feature level whose rules Apply follows. It is not stored.
	Level uint64

	runs      map[Key]*Run
	confirmed map[string]map[Key]*Run // by account
	began     time.Time               // when the first run began; only stored, because the digests of replicas include it

	// The changes since the last Capture.
	dirty      map[Key]struct{}
	dirtyBegan bool

	maxRuns, maxNotices int
}

// New returns an empty Tracker.
func New() *Tracker {
	return &Tracker{
		Queue: newQueue(toPlatform), Accounts: newQueue(toAccounts), Deaths: Deaths{accounts: map[string]*accountDeaths{}, dirty: map[uint64]*DeathNotice{}},
		runs: map[Key]*Run{}, confirmed: map[string]map[Key]*Run{}, dirty: map[Key]struct{}{}, maxRuns: MaxRuns, maxNotices: MaxNotices,
	}
}

func (t *Tracker) queues() [audiences]*Queue { return [...]*Queue{&t.Queue, &t.Accounts} }

// Apply applies c. now is the time of its command, and applied reports whether the command's settlement at an
// index was applied.
func (t *Tracker) Apply(c *Change, now time.Time, applied func(settlement int) bool) {
	for i := range c.Signs {
		if s := &c.Signs[i]; s.Settlement == 0 || applied(s.Settlement-1) {
			t.observe(s)
		}
	}
	for i := range c.Deaths {
		if d := &c.Deaths[i]; t.Level >= model.LevelSix && applied(d.Settlement) {
			//mutant:dead-not-told
			t.Died(&d.Death)
		}
	}
	for _, told := range c.DeathsTold {
		t.Deaths.remove(told)
	}
	for _, s := range c.Forget {
		if r := t.runs[s.Key]; r != nil && r.Created == s.Created {
			t.remove(s.Key)
		}
	}
	q := &t.Queue
	if c.ToAccounts {
		q = &t.Accounts
	}
	if c.Report {
		n := 0
		for _, k := range slices.SortedFunc(maps.Keys(q.waiting), Key.compare) {
			if r := q.waiting[k]; r.Failing(now) && n < MaxStep {
				t.report(q, r)
				n++
			}
		}
	}
	if c.Report && c.ToAccounts {
		t.Deaths.report()
	}
	q.remove(c.Told)
}

// observe starts, extends or ends the run of the webhook that s is about.
func (t *Tracker) observe(s *Observation) {
	r := t.runs[s.Key]
	if r != nil && r.Created != s.Created {
		t.remove(s.Key)
		r = nil
	}
	switch {
	case s.Kind == Success:
		if r != nil {
			t.end(r, s)
		}
	case r != nil:
		t.fail(r, s)
	case len(t.runs) < t.maxRuns:
		r = &Run{Subject: s.Subject, Since: s.At, At: s.At, Failure: s.Failure}
		t.runs[s.Key], t.dirty[s.Key] = r, struct{}{}
		if t.began.IsZero() {
			t.began, t.dirtyBegan = s.At, true
		}
		t.fail(r, s)
	}
}

// fail adds a failure to a run.
func (t *Tracker) fail(r *Run, s *Observation) {
	if s.Reading != r.reading {
		r.counted, r.reading, r.Last = r.countedAt(s.Reading), s.Reading, s.At
		t.dirty[r.Key] = struct{}{}
	}
	if r.confirmed || s.Kind == Quiet {
		return
	}
	r.At, r.Failure, r.Delivery = s.At, s.Failure, s.Delivery
	var lasting bool
	if t.Level < model.LevelFive {
		r.failures = min(r.failures+1, minFailures)
		lasting = r.failures == minFailures && s.At.Sub(r.Since) >= Grace
	} else {
		if r.Since.Sub(s.At) > model.MaxClockLead { // the clocks have gone back
			r.Since = s.At
		}
		r.failures = min(r.failures+1, blipFailures+1)
		// A rate limit rejects a whole window of requests at once.
		lasting = s.At.Sub(r.Since) >= blipLength || r.failures > blipFailures && s.Outcome != outcomeThrottled
	}
	// A retry that follows a success may be of an event that the webhook cannot take.
	r.confirmed = s.Kind == Final || r.failures > 1 && (s.Kind == Retry || lasting)
	t.dirty[r.Key] = struct{}{}
	t.index(r)
}

// index adds a confirmed run to the index by account, and to the queues that have not reported it.
func (t *Tracker) index(r *Run) {
	if !r.confirmed {
		return
	}
	if t.confirmed[r.Account] == nil {
		t.confirmed[r.Account] = map[Key]*Run{}
	}
	t.confirmed[r.Account][r.Key] = r
	for _, q := range t.queues() {
		if !r.reported[q.to] {
			q.waiting[r.Key] = r
		}
	}
}

// end removes a run after a success. If the webhook was failing, it queues the notices of its recovery.
func (t *Tracker) end(r *Run, success *Observation) {
	over := Run{Subject: r.Subject, Since: r.Since, At: success.At, Failure: success.Failure, Delivery: success.Delivery}
	failing := r.Failing(success.At) || r.reported[toPlatform]
	for _, q := range t.queues() {
		if !failing || q.to == toAccounts && t.Level < model.LevelFive {
			continue
		}
		if !r.reported[q.to] { // no Change.Report came in time
			t.report(q, r)
		}
		q.add(Notice{Recovered: true, Run: over}, t.maxNotices)
	}
	t.remove(r.Key)
}

func (t *Tracker) report(q *Queue, r *Run) {
	r.reported[q.to], t.dirty[r.Key] = true, struct{}{}
	delete(q.waiting, r.Key)
	q.add(Notice{Run: *r}, t.maxNotices)
}

func (t *Tracker) remove(k Key) {
	delete(t.runs, k)
	delete(t.confirmed[k.Account], k)
	if len(t.confirmed[k.Account]) == 0 {
		delete(t.confirmed, k.Account)
	}
	for _, q := range t.queues() {
		delete(q.waiting, k)
	}
	t.dirty[k] = struct{}{}
}

// Failing returns the failing webhooks of an account, or of all for "", in no order.
func (t *Tracker) Failing(account string, now time.Time) (all []Subject) {
	accounts := t.confirmed
	if account != "" {
		accounts = map[string]map[Key]*Run{account: t.confirmed[account]}
	}
	for runs := range maps.Values(accounts) {
		for r := range maps.Values(runs) {
			if r.Failing(now) {
				all = append(all, r.Subject)
			}
		}
	}
	return all
}

// Run returns the run of a webhook; false: it has none.
func (t *Tracker) Run(k Key) (Run, bool) {
	if r := t.runs[k]; r != nil {
		return *r, true
	}
	return Run{}, false
}

// Subjects returns the webhooks that have a run, in no order.
func (t *Tracker) Subjects() []Subject {
	all := make([]Subject, 0, len(t.runs))
	for r := range maps.Values(t.runs) {
		all = append(all, r.Subject)
	}
	return all
}

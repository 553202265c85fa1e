package check

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"example.com/belfry/chaos/history"
)

const (
	// early is how much sooner than the policy a retry may seem: receivers note
	// their answer when it is on its way already.
	early = 50 * time.Millisecond
	// maxRetryAfter is the longest that belfry lets a receiver ask for.
	maxRetryAfter = 24 * time.Hour
	// breakerFailures, breakerUnanswered: fewer failures and fewer requests
	// without an answer within breakerMemory open no breaker, so nothing but the
	// policy delays a retry.
	breakerFailures   = 10
	breakerUnanswered = 5
	breakerMemory     = 6 * time.Minute
	// redirected is the account in the path that hostile receivers redirect to.
	redirected = "redirected"
)

// retryJudge judges the attempts at one destination.
type retryJudge struct {
	h     *History
	o     Options
	v     *Verdict
	d     *dest
	di    int32
	p     policy
	known bool
	// failures are when requests to d failed, unanswered those without an answer
	// among them; holds tells that one asked to come
	// later, which delays the others too.
	failures, unanswered []int64
	holds                bool
	late                 *[]time.Duration

	series   map[uint64][]*arrival // by webhook-id
	failed   []*arrival            // all that were not answered 2xx
	releases func() []*arrival
}

func retries(h *History, o Options, v *Verdict) {
	var late []time.Duration
	for di := range h.dests {
		d := &h.dests[di]
		if len(d.arrivals) == 0 {
			continue
		}
		j := &retryJudge{h: h, o: o, v: v, d: d, di: int32(di), late: &late}
		if d.account == redirected {
			v.Checked++
			j.bad(&h.arrivals[d.arrivals[0]], "a redirect was followed")
			continue
		}
		j.run()
	}
	v.figure("retries_judged_late", float64(len(late)))
	v.figure("late_p50_ms", float64(quantile(late, 0.5))/1e6)
	v.figure("late_p99_ms", float64(quantile(late, 0.99))/1e6)
}

func (j *retryJudge) bad(a *arrival, format string, args ...any) {
	j.v.violate(Violation{What: fmt.Sprintf(format, args...), At: a.call, Key: j.d.account + "/" + j.d.name})
}

func (j *retryJudge) run() {
	j.p, j.known = j.d.policy()
	j.series, j.releases = map[uint64][]*arrival{}, sync.OnceValue(j.findReleases)
	for _, i := range j.d.arrivals {
		a := &j.h.arrivals[i]
		if a.outcome == history.Unknown || a.status >= 500 || a.status == 429 || a.status == 408 { // other refusals open no breaker
			j.failures = append(j.failures, a.call)
		}
		if a.outcome == history.Unknown {
			j.unanswered = append(j.unanswered, a.call)
		}
		j.holds = j.holds || a.status == 429 || a.status == 503
		j.series[a.id] = append(j.series[a.id], a)
		if a.outcome != history.OK {
			j.failed = append(j.failed, a)
		}
	}
	for _, as := range j.series {
		j.v.Checked++
		if !j.replayed(as[0]) {
			j.follow(as)
		}
	}
	j.gone()
}

// follow judges the attempts under one webhook-id.
func (j *retryJudge) follow(as []*arrival) {
	earlier := j.earlier(as[0])
	all, c := append(slices.Clip(earlier), as...), course{j: j}
	for k, b := range all {
		var s step
		if k > 0 {
			s = c.after(all[k-1], b)
		}
		if k < len(earlier) {
			continue // it is judged under its own id
		}
		allowed := j.p.attempts + int(c.most)
		if k > 0 && !s.told && s.first > j.p.steps() { // the attempt before was the last
			allowed = max(j.p.attempts, int(all[k-1].attempt))
		}
		if j.p.limit > 0 {
			allowed = min(allowed, j.p.limit)
		}
		switch {
		case !j.known || int(b.attempt) <= allowed:
		case j.h.replayed[j.d.account]:
			j.v.Unknown++ // it may have been replayed without having been listed
		default:
			j.bad(b, "attempt %d of %s, the policy has %d", b.attempt, j.eventsOf(b), allowed)
		}
		if k > len(earlier) {
			j.pair(all[k-1], b, s)
		}
	}
}

func (j *retryJudge) eventsOf(a *arrival) string {
	if len(a.runs) == 0 {
		return "a request"
	}
	s := fmt.Sprintf("event %s.%d", j.h.producers[a.runs[0].producer].name, a.runs[0].from)
	if a.events > 1 {
		s += fmt.Sprintf(" and %d more", a.events-1)
	}
	return s
}

// replayed reports whether an event of a was ever a dead letter: a replay is a
// new series of attempts that goes on counting.
func (j *retryJudge) replayed(a *arrival) bool {
	for _, r := range a.runs {
		for n := r.from; n < r.from+int64(r.n); n++ {
			if j.h.letters[letter{j.di, r.producer, n}] {
				return true
			}
		}
	}
	return false
}

// pair judges two attempts of one request that follow each other.
func (j *retryJudge) pair(a, b *arrival, s step) {
	if a.outcome == history.OK {
		return // the checker of duplicates says what is to be said
	}
	under := j.h.faulty(a.call, b.call, int64(j.o.Settled), nil)
	switch {
	case b.attempt <= a.attempt:
		// The outcome of a was not settled: its node lost the destination, or
		// the request did not get through whole.
		if !under && a.outcome == history.Fail && a.attempt > 0 {
			j.bad(b, "attempt %d of %s comes after attempt %d was answered %d, without a fault", b.attempt, j.eventsOf(b), a.attempt, a.status)
		}
		return
	case a.status == 410 && !under:
		j.bad(b, "%s is sent again after 410", j.eventsOf(b))
		return
	case b.attempt != a.attempt+1 || !j.known:
		return // what is between did not reach the receiver
	}
	shortest, longest, ok := s.waits(&j.p)
	if !ok && !s.told {
		return // follow has said so
	}
	// Of a request without a whole answer it is not known when belfry gave it
	// up: not before it began.
	gap := time.Duration(b.call - a.ret)
	if a.outcome == history.Unknown {
		gap = time.Duration(b.call - a.call)
	}
	if j.h.faulty(a.call, b.call, 0, func(f *history.Fault) bool { return f.Clocks }) {
		return
	}
	if floor, _ := a.asked(); gap < floor-early { // what a receiver asks for is a floor, up to the cap
		j.bad(b, "%s comes %v after a receiver asked for %v", j.eventsOf(b), gap.Round(time.Millisecond), floor)
	}
	if s.onlyTold {
		j.whenTold(a, b)
	}
	if s.told {
		return
	}
	least, due := time.Duration(float64(shortest)*(1-jitterShare)), a.ret+int64(float64(longest)*(1+jitterShare))
	if gap < least-early && !j.released(a, b, due) {
		j.bad(b, "attempt %d of %s comes %v after the one before, the policy says %v", b.attempt, j.eventsOf(b), gap.Round(time.Millisecond), shortest)
	}
	j.upper(a, b, longest, under)
}

// upper judges how late a retry is, where nothing but the policy says when it
// is due: no fault, no order, no breaker, no receiver that asked to wait.
func (j *retryJudge) upper(a, b *arrival, wait time.Duration, under bool) {
	if under || j.holds || a.outcome != history.Fail || j.d.ordering() != "" || j.breakerMayBeOpen(b.call) {
		return
	}
	late := time.Duration(b.call-a.ret) - time.Duration(float64(wait)*(1+jitterShare))
	*j.late = append(*j.late, max(0, late))
	if late > j.o.RetrySlack {
		j.bad(b, "attempt %d of %s comes %v after the one before, %v later than the policy allows", b.attempt, j.eventsOf(b),
			time.Duration(b.call-a.ret).Round(time.Millisecond), late.Round(time.Millisecond))
	}
}

func (j *retryJudge) breakerMayBeOpen(t int64) bool {
	from := t - int64(breakerMemory)
	return between(j.failures, from, t) >= breakerFailures || between(j.unanswered, from, t) >= breakerUnanswered
}

// gone: after 410 nothing more starts, once the profile is disabled. It stays
// so until somebody changes the profile.
func (j *retryJudge) gone() {
	if j.d.gone == math.MaxInt64 {
		return
	}
	until, deadline := j.h.end+1, j.d.gone+int64(j.h.bound(j.d.gone, j.o))
	for _, op := range j.d.profile {
		if op.Outcome != history.OK || op.Return > j.d.gone {
			until = min(until, op.Call)
		}
	}
	for i := range j.h.faults { // without a leader nothing can be disabled
		if f := &j.h.faults[i]; f.begin <= deadline && f.healed >= j.d.gone {
			if f.healed > math.MaxInt64-int64(j.o.Settled) {
				return
			}
			deadline = max(deadline, f.healed+int64(j.o.Settled))
		}
	}
	for _, i := range j.d.arrivals {
		if a := &j.h.arrivals[i]; a.call > deadline && a.call < until {
			j.bad(a, "a request starts %v after 410", time.Duration(a.call-j.d.gone).Round(time.Millisecond))
		}
	}
}

package check

import (
	"net/http"
	"strings"
	"time"

	"example.com/belfry/chaos/history"
)

// The rule of docs/reference/delivery.md: after 429 with Retry-After the next attempt comes when the
// receiver said, and takes no step of the schedule, for maxThrottled attempts and within the
// policy's total time. Beyond that time, and for maxAttempts, every attempt counts.
const (
	maxThrottled  = 1000
	minRetryAfter = 100 * time.Millisecond
)

// asked returns the least and the most that a receiver has asked to wait; 0: nothing.
func (a *arrival) asked() (least, most time.Duration) {
	if a.retryAfter <= 0 || a.status != http.StatusTooManyRequests && a.status != http.StatusServiceUnavailable || a.outcome != history.Fail {
		return 0, 0
	}
	d := max(minRetryAfter, time.Duration(min(a.retryAfter, maxRetryAfter.Milliseconds()))*time.Millisecond)
	if strings.Contains(a.behaviour, "date") { // it has whole seconds
		return d - time.Second, d + time.Second
	}
	return d, d
}

// course follows the attempts of a delivery through its policy. It has the least and the
// most that belfry may know, since a fault can hide an answer from it.
type course struct {
	j           *retryJudge
	least, most int32 // attempts that took no step
	start       int64 // of the total time
}

// step is what a policy allows after an attempt.
type step struct {
	told, onlyTold bool  // the next attempt may come, or has to come, when the receiver said
	first, last    int32 // else after the wait for one of these attempts
}

// after moves over a, which next follows.
func (c *course) after(a, next *arrival) step {
	j := c.j
	s := step{first: a.attempt - c.most, last: a.attempt - c.least}
	least, most := a.asked()
	if most == 0 || a.status != http.StatusTooManyRequests || next.attempt <= a.attempt {
		return s
	}
	if c.most == 0 {
		c.start = a.ret - int64(j.p.sum(a.attempt-1))
	}
	left, slack := j.p.sum(j.p.steps())-time.Duration(a.ret-c.start), j.o.RetrySlack
	if c.most == 0 {
		slack = 0 // both times are counted from this answer
	}
	sure := c.least == c.most && !j.h.faulty(c.start, next.call, int64(j.o.Settled), nil)
	within, beyond := most <= left-slack, least > left+slack
	switch {
	case beyond && sure:
		s.first, s.last = a.attempt, a.attempt
	case within && sure && c.most < maxThrottled:
		s.told, s.onlyTold = true, true
		c.least++
		c.most++
	case within && sure:
	default:
		s.told, s.last = true, a.attempt
		c.most++
	}
	return s
}

// waits returns the shortest and the longest wait of the schedule that s allows; false: none.
func (s step) waits(p *policy) (shortest, longest time.Duration, ok bool) {
	for n := s.first; n <= s.last; n++ {
		if d, has := p.wait(n); has {
			if !ok || d < shortest {
				shortest = d
			}
			longest, ok = max(longest, d), true
		}
	}
	return shortest, longest, ok
}

// whenTold judges how late a retry after a 429 is. Every Retry-After holds back the whole
// destination, so the last of them counts.
func (j *retryJudge) whenTold(a, b *arrival) {
	if j.d.ordering() != "" || j.breakerMayBeOpen(b.call) {
		return
	}
	var due int64
	for _, x := range j.failed {
		_, most := x.asked()
		if x.call < b.call {
			due = max(due, x.ret+int64(most))
		}
	}
	if late := time.Duration(b.call - due); late > j.o.RetrySlack && !j.busy(span{due, b.call}, b) {
		j.bad(b, "attempt %d of %s comes %v later than the receiver said after attempt %d", b.attempt, j.eventsOf(b), late.Round(time.Millisecond), a.attempt)
	}
}

// busy reports whether another request ended just before b. A 429 narrows the window, so
// what waited goes one after the other.
func (j *retryJudge) busy(in span, b *arrival) bool {
	for _, i := range j.d.arrivals {
		if x := &j.h.arrivals[i]; x != b && x.call >= in.from-int64(j.o.RetrySlack) && x.call <= in.to && x.ret >= in.to-int64(j.o.RetrySlack) {
			return true
		}
	}
	return false
}

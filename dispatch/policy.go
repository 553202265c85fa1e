package dispatch

import (
	"math"
	"time"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

const (
	// infobipRetries is the number of retries of the default policy; their
	// waits add up to 41 h 30 min.
	infobipRetries = 20
	// jitterShare is the largest deviation of a wait, in either direction.
	jitterShare = 0.1
	// maxThrottled is how many attempts of a series may be answered 429 without using up
	// the schedule. Each is an entry of the history, and attempt numbers have 16 bits.
	maxThrottled = 1000
)

// standardSchedule is the example schedule of the Standard Webhooks
// specification, after its immediate first attempt.
var standardSchedule = []time.Duration{
	5 * time.Second, 5 * time.Minute, 30 * time.Minute, 2 * time.Hour, 5 * time.Hour,
	10 * time.Hour, 14 * time.Hour, 20 * time.Hour, 24 * time.Hour,
}

// wait returns the wait before retry n (from 0), and whether there is such a
// retry. The zero Retry is the default policy.
func wait(r model.Retry, n int) (time.Duration, bool) {
	// maxAttempts counts the first attempt too, so retry n is attempt n+2.
	if n < 0 || r.MaxAttempts > 0 && n+2 > r.MaxAttempts {
		return 0, false
	}
	switch r.Policy {
	case model.RetryStandard:
		if n < len(standardSchedule) {
			return standardSchedule[n], true
		}
	case model.RetryCustom:
		if n < len(r.Schedule) {
			return time.Duration(r.Schedule[n]) * time.Second, true
		}
	case model.RetryInfobip, "":
		if n < infobipRetries {
			return time.Minute + time.Duration(n*n)*time.Minute, true
		}
	}
	return 0, false
}

// patience is how long a delivery may be overdue while its destination is down:
// the sum of its policy's waits, plus a fifth and ten minutes for jitter and
// probes. An open breaker uses up no attempts, so without this limit deliveries
// to a destination that never returns would wait forever.
func patience(r model.Retry) time.Duration {
	const slack = 10 * time.Minute
	span := sumOfWaits(r, math.MaxInt)
	return span + span/5 + slack
}

// sumOfWaits is the sum of the waits before the first n retries, as far as there are any.
func sumOfWaits(r model.Retry, n int) (sum time.Duration) {
	for i := range n {
		d, ok := wait(r, i)
		if !ok {
			break
		}
		sum += d
	}
	return sum
}

// failure describes a failed attempt.
type failure struct {
	attempt    int // its number, from 1
	at         time.Time
	acceptedAt time.Time
	wokenAt    time.Time     // when a replay job made the delivery due, which restarts maxAge; zero: never
	retryAfter time.Duration // 0: none
	jitter     float64       // from -1 to 1
	// rateLimited: the answer was 429 with retryAfter.
	rateLimited bool
	throttled   outbox.Throttling // before this attempt
}

// plan returns when the attempt after f is due, or false: there is none.
//
// INV dispatch-throttling-spares-schedule: after a 429 with Retry-After the next attempt is
// due when the receiver said, and takes no step of the schedule, while that is within the
// policy's total time. Beyond it, and for maxAttempts, every attempt counts.
func plan(r model.Retry, f failure) (at time.Time, t outbox.Throttling, again bool) {
	if r.MaxAttempts > 0 && f.attempt >= r.MaxAttempts {
		return at, t, false
	}
	spared := f.throttled.Attempts
	if f.rateLimited {
		t = outbox.Throttling{Attempts: spared + 1, Start: f.throttled.Start}
		if spared == 0 { // not the acceptance: the time in a backlog is not the policy's
			t.Start = f.at.Add(-sumOfWaits(r, f.attempt-1))
		}
		switch told := f.at.Add(f.retryAfter); {
		case told.After(t.Start.Add(sumOfWaits(r, math.MaxInt))):
			spared = 0
		case spared < maxThrottled:
			at, again = withinMaxAge(r, f, told)
			return at, t, again
		}
	}
	f.attempt -= spared
	if at, again = next(r, f); !again {
		at, again = reprieve(r, f)
	}
	return at, f.throttled, again
}

// next returns when the attempt after f is due, or false: the schedule is used
// up, or the delivery would exceed maxAge by then.
func next(r model.Retry, f failure) (time.Time, bool) {
	d, ok := wait(r, f.attempt-1)
	if !ok {
		return time.Time{}, false
	}
	d += time.Duration(float64(d) * jitterShare * max(-1, min(1, f.jitter)))
	return withinMaxAge(r, f, f.at.Add(max(d, f.retryAfter)))
}

// withinMaxAge returns at, or false: the delivery would exceed maxAge by then.
func withinMaxAge(r model.Retry, f failure, at time.Time) (time.Time, bool) {
	if expired(&r, &outbox.Delivery{AcceptedAt: f.acceptedAt, SeriesAt: f.wokenAt}, at) {
		return time.Time{}, false
	}
	return at, true
}

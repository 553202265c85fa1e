package flow

import "time"

const (
	// MaxUnanswered consecutive attempts without a response open a breaker.
	MaxUnanswered = 5
	// MinSample is the number of attempts within a minute from which a breaker
	// also opens if half of them failed.
	MinSample = 20
	// MinOpen is how long a breaker blocks requests at first. Every failed probe
	// doubles that time.
	MinOpen = 5 * time.Second
	// MaxOpen is the longest time between two probes.
	MaxOpen = 5 * time.Minute

	period = time.Minute // of the failure rate
)

// Breaker holds back requests to a destination that is down, so they use up no
// attempts. After a wait, one request at a time probes the destination, and the
// first success closes the breaker. The zero Breaker is closed.
//
// INV dispatch-breaker-single-probe: from the opening of a breaker to the first
// success, requests to the destination start one at a time, and none before the
// breaker's time, unless a user asks for a retry.
type Breaker struct {
	// Failures and Unanswered count the consecutive attempts that failed, and
	// that got no response.
	Failures, Unanswered int
	// Open is true from OpenedAt until the next success, also while probing.
	Open     bool
	OpenedAt time.Time
	// ProbeAt is when an open breaker allows the next probe.
	ProbeAt time.Time

	wait      time.Duration
	buckets   [2]counts // the current and the previous half of the period
	rotatedAt time.Time
}

type counts struct{ failed, all int }

// Blocked reports whether the breaker is open and allows no probe yet.
func (b *Breaker) Blocked(now time.Time) bool { return b.Open && now.Before(b.ProbeAt) }

// Failing reports whether the last attempt failed.
func (b *Breaker) Failing() bool { return b.Failures > 0 }

// Success records a successful attempt and reports whether it closed the
// breaker.
func (b *Breaker) Success(now time.Time) (closed bool) {
	if b.Open {
		*b = Breaker{}
		return true
	}
	b.Failures, b.Unanswered = 0, 0
	b.count(now, false)
	return false
}

// Failure records a failed attempt and reports whether it opened the breaker.
// While the breaker is open, only a probe extends the wait.
func (b *Breaker) Failure(now, began time.Time, unanswered bool) (opened bool) {
	b.Failures++
	if unanswered {
		b.Unanswered++
	} else {
		b.Unanswered = 0
	}
	if b.Open {
		if !began.Before(b.ProbeAt) {
			b.wait = min(2*b.wait, MaxOpen)
			b.ProbeAt = now.Add(b.wait)
		}
		return false
	}
	b.count(now, true)
	failed, all := b.buckets[0].failed+b.buckets[1].failed, b.buckets[0].all+b.buckets[1].all
	if b.Unanswered < MaxUnanswered && (all < MinSample || 2*failed < all) {
		return false
	}
	b.Open, b.OpenedAt, b.wait = true, now, MinOpen
	b.ProbeAt = now.Add(b.wait)
	return true
}

// Retarget discards the failures of the destination's previous URL. An open
// breaker stays open but allows a probe at once, so the recovery is reported.
func (b *Breaker) Retarget(now time.Time) {
	if !b.Open {
		*b = Breaker{}
		return
	}
	b.ProbeAt, b.wait = now, MinOpen
}

// count adds an attempt to the sliding window of the failure rate.
func (b *Breaker) count(now time.Time, failed bool) {
	switch since := now.Sub(b.rotatedAt); {
	case since >= period:
		b.buckets, b.rotatedAt = [2]counts{}, now
	case since >= period/2:
		b.buckets[1], b.buckets[0] = b.buckets[0], counts{}
		b.rotatedAt = b.rotatedAt.Add(period / 2)
	}
	b.buckets[0].all++
	if failed {
		b.buckets[0].failed++
	}
}

package bench

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// maxDeliveries ends a round early; each takes 8 bytes here.
	maxDeliveries = 50_000_000
	awaitPause    = 5 * time.Millisecond
	// unexpected stands for the arrival at a host that fails or hangs.
	unexpected time.Duration = -1
)

// ledger knows what became of every event of a round. Times count from its start.
type ledger struct {
	first, batch, fanOut int
	start                time.Time
	leadIn               time.Duration        // what is sent before it counts in the sums only
	expects              func(event int) bool // nil: all
	earlier              *ledger              // takes its own late arrivals; nil: they count as repeated
	outage               *outage              // nil: none

	mu       sync.Mutex
	requests []request
	arrivals []time.Duration // by event and webhook; 0: none
	missing  int             // deliveries of accepted events
	repeated int
	last     time.Duration // of the latest answer or first arrival
	refusal  string        // the first
	refusals Refusals
}

type request struct {
	sent, answered time.Duration
	accepted       bool
	dropped        bool // the round was stopped before it was due
}

func newLedger(first, batch, fanOut int) *ledger {
	return &ledger{first: first, batch: batch, fanOut: fanOut, start: time.Now()}
}

func (l *ledger) now() time.Duration { return max(1, time.Since(l.start)) }

// begin adds a request unless the round of length d is over. With a rate its time is
// when it is due, so that waiting for a free connection counts as latency.
func (l *ledger) begin(rate int, d time.Duration) (n int, wait time.Duration, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	n, now := len(l.requests), l.now()
	due := now
	if rate > 0 {
		due = time.Duration(n*l.batch) * time.Second / time.Duration(rate)
	}
	if n > 0 && max(now, due) >= d || len(l.arrivals) >= maxDeliveries {
		return 0, 0, false
	}
	l.requests = append(l.requests, request{sent: due})
	l.arrivals = append(l.arrivals, make([]time.Duration, l.batch*l.fanOut)...)
	for i := 0; l.expects != nil && i < l.batch*l.fanOut; i++ {
		if !l.expects(l.eventOf(n, i)) {
			l.arrivalsOf(n)[i] = unexpected
		}
	}
	return n, due - now, true
}

func (l *ledger) drop(n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.requests[n].dropped = true
}

func (l *ledger) restart(n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.requests[n].sent = l.now()
}

func (l *ledger) arrivalsOf(n int) []time.Duration {
	size := l.batch * l.fanOut
	return l.arrivals[n*size:][:size]
}

func (l *ledger) answered(n int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last = l.now()
	l.requests[n].answered, l.requests[n].accepted = l.last, err == nil
	if err != nil {
		l.refusal = cmp.Or(l.refusal, err.Error())
		kind := Refusal{Events: l.batch}
		if e, ok := errors.AsType[*refusalError](err); ok {
			kind.Status, kind.RetryAfter = e.status, e.retryAfter
		}
		l.refusals.add(kind)
		return
	}
	for _, at := range l.arrivalsOf(n) { // a webhook may be faster than the answer
		if at == 0 {
			l.missing++
		}
	}
}

// arrived records a delivery. One of an earlier round is a repetition, or was counted
// as lost there.
func (l *ledger) arrived(event, webhook int) {
	if event < l.first && l.earlier != nil {
		l.earlier.arrived(event, webhook)
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	event -= l.first
	switch i := event*l.fanOut + webhook; {
	case webhook < 0, webhook >= l.fanOut, event >= len(l.requests)*l.batch:
	case event < 0, l.arrivals[i] != 0:
		l.repeated++
	default:
		l.last = l.now()
		if l.arrivals[i] = l.last; l.requests[event/l.batch].accepted {
			l.missing--
		}
	}
}

// await returns when everything accepted has arrived, or nothing has for a while.
func (l *ledger) await(ctx context.Context, patience time.Duration) {
	for ctx.Err() == nil {
		l.mu.Lock()
		over := l.missing == 0 || l.now()-l.last > patience
		l.mu.Unlock()
		if over {
			return
		}
		pause(ctx, awaitPause)
	}
}

// posting is when the last answer came. The caller holds mu.
func (l *ledger) posting() (last time.Duration) {
	for _, q := range l.requests {
		last = max(last, q.answered)
	}
	return last
}

// counted is the number of events that were accepted after the lead-in.
func (l *ledger) counted() (events int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, q := range l.requests {
		if q.accepted && q.sent >= l.leadIn {
			events += l.batch
		}
	}
	return events
}

// each calls f for the deliveries of accepted events, with their entry in arrivals.
func (l *ledger) each(f func(event int, sent, arrived time.Duration)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for n, q := range l.requests {
		for i, at := range l.arrivalsOf(n) {
			if q.accepted {
				f(l.eventOf(n, i), q.sent, at)
			}
		}
	}
}

// eventOf returns the number of the event that the i-th delivery of request n belongs to.
func (l *ledger) eventOf(n, i int) int { return l.first + n*l.batch + i/l.fanOut }

func (l *ledger) round() Round {
	counted := l.counted()
	l.mu.Lock()
	defer l.mu.Unlock()
	r := Round{Lost: l.missing, Repeated: l.repeated, Refusal: l.refusal, Refusals: l.refusals, BySecond: make([]int, l.last/time.Second+1)}
	var answers, arrivals []time.Duration
	for n, q := range l.requests {
		if !q.accepted {
			continue
		}
		if r.Accepted += l.batch; q.sent >= l.leadIn {
			answers = append(answers, q.answered-q.sent)
		}
		for i, at := range l.arrivalsOf(n) {
			if at <= 0 {
				continue
			}
			r.Delivered++
			if r.BySecond[at/time.Second]++; q.sent >= l.leadIn && l.outage.spares(l.eventOf(n, i)) {
				arrivals = append(arrivals, at-q.sent)
			}
		}
	}
	for _, kind := range l.refusals {
		r.Refused += kind.Events
	}
	if posting := l.posting(); counted > 0 && posting > l.leadIn {
		r.AcceptedPerSecond, r.DeliveredPerSecond = float64(counted)/(posting-l.leadIn).Seconds(), float64(len(arrivals))/(l.last-l.leadIn).Seconds()
		r.DrainSeconds = (l.last - posting).Seconds()
	}
	r.Answer, r.Arrival = latencyOf(answers), latencyOf(arrivals)
	return r
}

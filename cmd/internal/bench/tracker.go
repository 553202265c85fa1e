package bench

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"example.com/belfry/fsm/job"
)

const (
	// maxDeliveries ends a round early; each takes 8 bytes here.
	maxDeliveries = 50_000_000
	awaitPause    = 5 * time.Millisecond
	// unexpected stands for the arrival at a host that fails or hangs.
	unexpected time.Duration = -1
)

// tracker records when each event of a round was posted, acknowledged and delivered. All its times are
// durations since the start of the round.
type tracker struct {
	first, batch, fanOut int
	start                time.Time
	leadIn               time.Duration        // what is sent before it counts in the sums only
	expects              func(event int) bool // nil: all
	earlier              *tracker             // takes its own late arrivals; nil: they count as repeated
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

func newTracker(first, batch, fanOut int) *tracker {
	return &tracker{first: first, batch: batch, fanOut: fanOut, start: time.Now()}
}

func (tr *tracker) now() time.Duration { return max(1, time.Since(tr.start)) }

// begin adds a request unless the round of length d is over. With a rate its time is
// when it is due, so that waiting for a free connection counts as latency.
func (tr *tracker) begin(rate int, d time.Duration) (n int, wait time.Duration, ok bool) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	n, now := len(tr.requests), tr.now()
	due := now
	if rate > 0 {
		due = time.Duration(n*tr.batch) * time.Second / time.Duration(rate)
	}
	if n > 0 && max(now, due) >= d || len(tr.arrivals) >= maxDeliveries {
		return 0, 0, false
	}
	tr.requests = append(tr.requests, request{sent: due})
	tr.arrivals = append(tr.arrivals, make([]time.Duration, tr.batch*tr.fanOut)...)
	for i := 0; tr.expects != nil && i < tr.batch*tr.fanOut; i++ {
		if !tr.expects(tr.eventOf(n, i)) {
			tr.arrivalsOf(n)[i] = unexpected
		}
	}
	return n, due - now, true
}

func (tr *tracker) drop(n int) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	tr.requests[n].dropped = true
}

func (tr *tracker) restart(n int) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	tr.requests[n].sent = tr.now()
}

func (tr *tracker) arrivalsOf(n int) []time.Duration {
	size := tr.batch * tr.fanOut
	return tr.arrivals[n*size:][:size]
}

func (tr *tracker) answered(n int, err error) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	tr.last = tr.now()
	tr.requests[n].answered, tr.requests[n].accepted = tr.last, err == nil
	if err != nil {
		tr.refusal = cmp.Or(tr.refusal, err.Error())
		kind := Refusal{Events: tr.batch}
		if e, ok := errors.AsType[*refusalError](err); ok {
			kind.Status, kind.RetryAfter = e.status, e.retryAfter
		}
		tr.refusals.add(kind)
		return
	}
	for _, at := range tr.arrivalsOf(n) { // a webhook may be faster than the answer
		if at == 0 {
			tr.missing++
		}
	}
}

// arrived records a delivery. One of an earlier round is a repetition, or was counted
// as lost there.
func (tr *tracker) arrived(event, webhook int) {
	if event < tr.first && tr.earlier != nil {
		tr.earlier.arrived(event, webhook)
		return
	}
	tr.mu.Lock()
	defer tr.mu.Unlock()
	event -= tr.first
	switch i := event*tr.fanOut + webhook; {
	case webhook < 0, webhook >= tr.fanOut, event >= len(tr.requests)*tr.batch:
	case event < 0, tr.arrivals[i] != 0:
		tr.repeated++
	default:
		tr.last = tr.now()
		tr.arrivals[i] = tr.last
		if tr.requests[event/tr.batch].accepted {
			tr.missing--
		}
	}
}

// await returns when everything accepted has arrived, or nothing has for a while.
func (tr *tracker) await(ctx context.Context, patience time.Duration) {
	for ctx.Err() == nil {
		tr.mu.Lock()
		over := tr.missing == 0 || tr.now()-tr.last > patience
		tr.mu.Unlock()
		if over {
			return
		}
		job.Sleep(ctx, awaitPause)
	}
}

// posting is when the last answer came. The caller holds mu.
func (tr *tracker) posting() (last time.Duration) {
	for _, q := range tr.requests {
		last = max(last, q.answered)
	}
	return last
}

// counted is the number of events that were accepted after the lead-in.
func (tr *tracker) counted() (events int) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	for _, q := range tr.requests {
		if q.accepted && q.sent >= tr.leadIn {
			events += tr.batch
		}
	}
	return events
}

// each calls f for every delivery of an accepted event. arrived is 0 if the delivery is still missing,
// and unexpected if its host fails or hangs.
func (tr *tracker) each(f func(event int, sent, arrived time.Duration)) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	for n, q := range tr.requests {
		for i, at := range tr.arrivalsOf(n) {
			if q.accepted {
				f(tr.eventOf(n, i), q.sent, at)
			}
		}
	}
}

// eventOf returns the number of the event that the i-th delivery of request n belongs to.
func (tr *tracker) eventOf(n, i int) int { return tr.first + n*tr.batch + i/tr.fanOut }

func (tr *tracker) round() Round {
	counted := tr.counted()
	tr.mu.Lock()
	defer tr.mu.Unlock()
	r := Round{Lost: tr.missing, Repeated: tr.repeated, Refusal: tr.refusal, Refusals: tr.refusals, BySecond: make([]int, tr.last/time.Second+1)}
	var answers, arrivals []time.Duration
	for n, q := range tr.requests {
		if !q.accepted {
			continue
		}
		r.Accepted += tr.batch
		if q.sent >= tr.leadIn {
			answers = append(answers, q.answered-q.sent)
		}
		for i, at := range tr.arrivalsOf(n) {
			if at <= 0 {
				continue
			}
			r.Delivered++
			r.BySecond[at/time.Second]++
			if q.sent >= tr.leadIn && tr.outage.unaffected(tr.eventOf(n, i)) {
				arrivals = append(arrivals, at-q.sent)
			}
		}
	}
	for _, kind := range tr.refusals {
		r.Refused += kind.Events
	}
	if posting := tr.posting(); counted > 0 && posting > tr.leadIn {
		r.AcceptedPerSecond, r.DeliveredPerSecond = float64(counted)/(posting-tr.leadIn).Seconds(), float64(len(arrivals))/(tr.last-tr.leadIn).Seconds()
		r.DrainSeconds = (tr.last - posting).Seconds()
	}
	r.Answer, r.Arrival = latencyOf(answers), latencyOf(arrivals)
	return r
}

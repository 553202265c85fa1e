package bench

import (
	"context"
	"fmt"
	"io"
	"time"

	"example.com/belfry/fsm/job"
)

const (
	// MaxOutage is the longest outage.
	MaxOutage = 10 * time.Minute
	// maxRecovery is how long a round goes on posting after an outage, unless the backlog drains
	// sooner. A circuit breaker probes at least every five minutes.
	maxRecovery = 10 * time.Minute
)

// Outage holds the measurements of a round in which some hosts hung for a while.
type Outage struct {
	// During and Draining are the delivery latencies at the hosts that stayed healthy. During covers
	// the events posted during the outage, and Draining the events posted between its end and the
	// moment when its backlog had drained.
	During   Latency `json:"duringMs"`
	Draining Latency `json:"drainingMs"`
	// Backlog counts the deliveries that had not reached the hanging hosts when the outage ended.
	// DrainSeconds is the time from then until the last of these deliveries arrived.
	Backlog      int     `json:"backlog"`
	DrainSeconds float64 `json:"drainSeconds"`
	// Drained is false if the round ended before the backlog had drained.
	Drained bool `json:"drained"`
}

// outage is the period in which some hosts hang, as durations since the start of the round. It begins
// at the end of the lead-in.
type outage struct {
	from, to time.Duration
	// affects reports whether an event is for one of the hanging hosts.
	affects func(event int) bool
}

// covers reports whether the hosts hang at a time of the round. A nil outage never does.
func (o *outage) covers(at time.Duration) bool { return o != nil && o.from <= at && at < o.to }

// unaffected reports whether an event is for a host that stays healthy. With a nil outage, all hosts
// do.
func (o *outage) unaffected(event int) bool { return o == nil || !o.affects(event) }

// backlog returns how many deliveries to the hanging hosts were missing when the outage ended, and
// when the last of them arrived. If some are still missing, at is the current time.
func (o *outage) backlog(tr *tracker) (size int, at time.Duration, drained bool) {
	at, drained = o.to, true
	tr.each(func(event int, sent, arrived time.Duration) {
		if sent < o.to && (arrived == 0 || arrived >= o.to) && o.affects(event) {
			size, at, drained = size+1, max(at, arrived), drained && arrived != 0
		}
	})
	if !drained {
		at = tr.now()
	}
	return size, at, drained
}

// await calls stop when the outage is over and its backlog has drained.
func (o *outage) await(ctx context.Context, tr *tracker, stop func()) {
	for job.Sleep(ctx, o.to); ctx.Err() == nil; job.Sleep(ctx, time.Second) {
		if _, _, drained := o.backlog(tr); drained {
			stop()
		}
	}
}

func (o *outage) result(tr *tracker) *Outage {
	size, drainedAt, drained := o.backlog(tr)
	var during, draining []time.Duration
	tr.each(func(event int, sent, arrived time.Duration) {
		switch {
		case arrived <= 0 || o.affects(event):
		case o.covers(sent):
			during = append(during, arrived-sent)
		case sent >= o.to && sent <= drainedAt:
			draining = append(draining, arrived-sent)
		}
	})
	return &Outage{During: latencyOf(during), Draining: latencyOf(draining), Backlog: size, DrainSeconds: (drainedAt - o.to).Seconds(), Drained: drained}
}

// writeOutages prints the outage measurements of each round of res.
func writeOutages(w io.Writer, res *Result) {
	for i := 0; i < len(res.Rounds) && res.Rounds[i].Outage != nil; i++ {
		o, end := res.Rounds[i].Outage, "drained"
		if !o.Drained {
			end = "did not drain"
		}
		fmt.Fprintf(w, "outage %d: its backlog of %d deliveries %s in %.0f s; arrival at healthy hosts:\n", i+1, o.Backlog, end, o.DrainSeconds)
		fmt.Fprintf(w, "  during the outage\tp99 %.0f ms\tmax %.0f ms\n", o.During.P99, o.During.Max)
		fmt.Fprintf(w, "  while it drained\tp99 %.0f ms\tmax %.0f ms\n\n", o.Draining.P99, o.Draining.Max)
	}
}

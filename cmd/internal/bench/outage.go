package bench

import (
	"context"
	"fmt"
	"io"
	"time"
)

const (
	// MaxOutage is the longest outage.
	MaxOutage = 10 * time.Minute
	// maxRecovery is how long a round goes on posting after it, unless its backlog drains sooner.
	// A circuit breaker probes every five minutes at least.
	maxRecovery = 10 * time.Minute
)

// Outage is what was measured while some hosts hung, and afterwards.
type Outage struct {
	// During and Draining are the times to the arrival at the other, healthy hosts: of the events that
	// were posted during the outage, and after it until its backlog had drained.
	During   Latency `json:"duringMs"`
	Draining Latency `json:"drainingMs"`
	// Backlog counts the deliveries that had not reached the hanging hosts when the outage
	// ended, and DrainSeconds is from then until the last has.
	Backlog      int     `json:"backlog"`
	DrainSeconds float64 `json:"drainSeconds"`
	// Drained is false if the round has ended before that.
	Drained bool `json:"drained"`
}

// outage is the time after the lead-in of a round in which some hosts hang.
type outage struct {
	from, to time.Duration
	hits     func(event int) bool
}

// covers reports whether the hosts hang at a time of the round. A nil outage never does.
func (o *outage) covers(at time.Duration) bool { return o != nil && o.from <= at && at < o.to }

// spares reports whether an event is for a host that stays healthy.
func (o *outage) spares(event int) bool { return o == nil || !o.hits(event) }

// backlog returns the size of the backlog, and when it had drained; now, if it has not.
func (o *outage) backlog(l *ledger) (size int, at time.Duration, drained bool) {
	at, drained = o.to, true
	l.each(func(event int, sent, arrived time.Duration) {
		if sent < o.to && (arrived == 0 || arrived >= o.to) && o.hits(event) {
			size, at, drained = size+1, max(at, arrived), drained && arrived != 0
		}
	})
	if !drained {
		at = l.now()
	}
	return size, at, drained
}

// await calls stop when the outage is over and its backlog has drained.
func (o *outage) await(ctx context.Context, l *ledger, stop func()) {
	for pause(ctx, o.to); ctx.Err() == nil; pause(ctx, time.Second) {
		if _, _, drained := o.backlog(l); drained {
			stop()
		}
	}
}

func (o *outage) result(l *ledger) *Outage {
	size, drainedAt, drained := o.backlog(l)
	var during, draining []time.Duration
	l.each(func(event int, sent, arrived time.Duration) {
		switch {
		case arrived <= 0 || o.hits(event):
		case o.covers(sent):
			during = append(during, arrived-sent)
		case sent >= o.to && sent <= drainedAt:
			draining = append(draining, arrived-sent)
		}
	})
	return &Outage{During: latencyOf(during), Draining: latencyOf(draining), Backlog: size, DrainSeconds: (drainedAt - o.to).Seconds(), Drained: drained}
}

// writeOutages writes those of the rounds of res.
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

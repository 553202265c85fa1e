package history

import (
	"cmp"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch/event"
)

// UnmatchedAge is how long events without deliveries are kept by default.
const UnmatchedAge = 24 * time.Hour

// Unmatched keeps the events that this node accepted and that have no deliveries. It is a
// Log without entries in a folder of its own, so that they push out nobody's attempts.
type Unmatched struct{ *Log }

// OpenUnmatched is Open for events without deliveries.
func OpenUnmatched(o Options) (Unmatched, error) {
	o.MaxAge, o.unmatched = cmp.Or(o.MaxAge, UnmatchedAge), true
	l, err := Open(o)
	return Unmatched{l}, err
}

// Keep adds an event, which is listed at its ReceivedAt. Its payload must not change. Of several events with one id,
// Lookup shows the last.
//
// INV history-unmatched-waits: nothing else has the event, so Keep waits for the disk rather than overrun the buffer.
func (u Unmatched) Keep(e *event.Event) {
	if u.Crowded() {
		_ = u.keepUp() // the records stay in the buffer, and Run reports the error
	}
	u.Record(e, Entry{AcceptedAt: e.ReceivedAt})
}

// Restore keeps those of es that the log lacks, and may change the slice. It leaves out events from before the newest
// erasure: the log may have dropped them because it missed that erasure.
func (u Unmatched) Restore(es []*event.Event) {
	es = slices.DeleteFunc(es, func(e *event.Event) bool {
		_, found, _ := u.LookupAt(e.Account, e.ID, e.ReceivedAt) // unreadable is as good as missing
		return found
	})
	for _, e := range es { // not among the lookups, each of which would write a block
		if e.ReceivedAt.After(u.rules.upto()) {
			u.Keep(e)
		}
	}
}

// Discard replaces Keep on a node that does not store unmatched events. It records that the account's history of
// such events begins after e.
func (u Unmatched) Discard(e *event.Event) {
	u.AddLosses(Loss{Hash: accountHash(e.Account), Gap: event.Gap{Reason: event.GapNoRoom, To: e.ReceivedAt}})
}

// metrics names those of the log.
func (o *Options) metrics() (dropped prometheus.CounterOpts, window prometheus.GaugeOpts) {
	if o.unmatched {
		dropped = prometheus.CounterOpts{Name: "belfry_unmatched_dropped_total", Help: "Events without deliveries that were not kept because the buffer or the disk was full."}
		window = prometheus.GaugeOpts{Name: "belfry_unmatched_window_seconds", Help: "Current retention of events without deliveries; shorter than a day while there are too many."}
		return dropped, window
	}
	dropped = prometheus.CounterOpts{Name: "belfry_attemptlog_dropped_total", Help: "Attempt records dropped because the buffer or the disk was full."}
	window = prometheus.GaugeOpts{Name: "belfry_attemptlog_window_seconds", Help: "Current retention of attempts; shorter than configured while there are too many."}
	return dropped, window
}

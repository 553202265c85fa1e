package dispatch

import (
	"net/http"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
)

const (
	// maxSingleRefusals is how many events in a row may be refused alone before
	// the other refused batches wait for their next attempt: it is not single
	// events that such a receiver dislikes.
	maxSingleRefusals = 8
	// maxRefused is how many refused batches a lane remembers. What it forgets
	// is sent, and refused, as a whole once more.
	maxRefused = 1024
	// refusedRest is how long such a receiver gets its requests in parallel
	// again if there is no next attempt to wait for.
	refusedRest = time.Minute

	// failuresToPart is from which attempt on a batch is split though the answers do
	// not name its content: one event may bring the receiver down. Until then it
	// gets the same webhook-id, and can say that it has processed it. A last attempt is
	// split whichever it is.
	failuresToPart = 3
	// acceptedLately is how long ago such a receiver has accepted a request at most,
	// unless it is the last attempt, and maxFailedRow how many others it may have failed
	// since. A batch of the largest size takes 11 until the event is alone, and an
	// outage costs as many at most.
	acceptedLately = 5 * time.Minute
	maxFailedRow   = 16
)

// refusals is what a lane knows of refused batches. A refused batch is sent
// again in two parts, and so on, until the event that the receiver refuses is
// alone. Such a request is no attempt: retry policies count only answers to an
// event that is alone, or to a batch that was not split.
type refusals struct {
	batches idSet // webhook-ids of batches that have to be split
	parts   idSet // and of parts that have not been answered yet
	// row counts the requests refused since a batch was refused, without an
	// accepted one in between. Until there is one, requests go one at a time.
	row    int
	single int // of them with one event
	// rest begins after maxSingleRefusals and ends at this time, or when
	// something is accepted. Meanwhile a refused batch waits for its next
	// attempt, and is split only if it has none.
	rest time.Time
	// accepted is when a request was accepted last, and failed how many were not since;
	// one that is repeated counts once. last is its webhook-id.
	accepted time.Time
	failed   int
	last     string
	// until is when the last batch that may be split has had its next attempt: a lane
	// that is idle before remembers what else was accepted.
	until time.Time
}

// idSet is an LRU set of up to maxRefused webhook-ids. The zero value is empty and
// allocates nothing, since most lanes never add one.
type idSet struct{ ids cache.LRU[string, struct{}] }

func (s *idSet) has(id string) bool { return s.ids.LRU != nil && s.ids.Contains(id) }

func (s *idSet) add(id string) {
	if s.ids.LRU == nil {
		s.ids = cache.New[string, struct{}](maxRefused, nil)
	}
	s.ids.Add(id, struct{}{})
}

func (s *idSet) remove(id string) {
	if s.has(id) {
		s.ids.Remove(id)
	}
}

// works reports whether the receiver has accepted a request lately.
func (r *refusals) works(now time.Time) bool {
	return !r.accepted.IsZero() && now.Sub(r.accepted) <= acceptedLately
}

// refusesContent reports whether an answer is about the content of a request.
// The other 4xx are about its destination, credentials, headers or time, and
// would be the same for a part of it.
func refusesContent(res webhook.Result) bool {
	switch res.StatusCode {
	case http.StatusUnauthorized, http.StatusPaymentRequired, http.StatusForbidden, http.StatusNotFound,
		http.StatusMethodNotAllowed, http.StatusProxyAuthRequired, http.StatusRequestTimeout, http.StatusGone,
		http.StatusLengthRequired, http.StatusRequestURITooLong, http.StatusExpectationFailed,
		http.StatusMisdirectedRequest, http.StatusTooEarly, http.StatusUpgradeRequired,
		http.StatusPreconditionRequired, http.StatusTooManyRequests, http.StatusRequestHeaderFieldsTooLarge:
		return false
	}
	return res.Class == webhook.ClassTemporary && res.StatusCode >= 400 && res.StatusCode <= 499
}

// mayFailByContent reports whether an answer that does not name the content may be
// because of it: of an event that a handler or a firewall stumbles over.
func mayFailByContent(res webhook.Result) bool {
	return res.Class == webhook.ClassTemporary && (res.StatusCode >= 500 || res.StatusCode == http.StatusForbidden)
}

// partsInstead reports whether a refused batch is split instead of failing.
// again: it has another attempt, which it can wait for.
func (a *attempt) partsInstead(res webhook.Result, again bool) bool {
	if len(a.request.deliveries) < 2 {
		return false
	}
	first := &a.request.deliveries[0]
	tries := first.Attempt - first.Base - first.Throttled.Attempts + 1
	if refusesContent(res) {
		return !again || !a.rests
	}
	return mayFailByContent(res) && !a.down && (a.works && tries >= failuresToPart || !again)
}

// splitting reports whether an attempt has failed in the search for a bad event. That says
// nothing about the receiver until it counts as down.
//
// INV dispatch-splitting-opens-no-breaker: a failure of a batch that is then split, or the first failure of
// one of its parts, does not count for the circuit breaker unless maxFailedRow requests have failed in a row.
func (r *refusals) splitting(a *attempt) bool {
	return a.parted || r.parts.has(a.request.webhookID) && !a.down && mayFailByContent(a.result)
}

// learn counts refusals in a row.
func (r *refusals) learn(a *attempt, now time.Time) {
	r.parts.remove(a.request.webhookID)
	if r.last != a.request.webhookID {
		r.failed, r.last = r.failed+1, a.request.webhookID
	}
	if r.failed >= maxFailedRow && mayFailByContent(a.result) {
		r.row = 0 // it is down: nothing is gained by one request at a time
	}
	if s := a.settlements; len(s) > 1 && s[0].Status == event.StatusRetrying && mayFailByContent(a.result) && s[0].NextAt.After(r.until) {
		r.until = s[0].NextAt.Add(time.Minute)
	}
	switch {
	case a.result.Class == webhook.ClassOK:
		r.row, r.single, r.rest = 0, 0, time.Time{}
		r.accepted, r.failed, r.last = now, 0, ""
		return
	case now.Before(r.rest), !a.parted && (r.row == 0 || !refusesContent(a.result)):
		return
	}
	r.row++
	if len(a.request.deliveries) > 1 {
		return
	}
	if r.single++; r.single < maxSingleRefusals {
		return
	}
	r.row, r.single, r.rest = 0, 0, now.Add(refusedRest)
	if s := &a.settlements[0]; s.Status == event.StatusRetrying {
		// Well before the next attempts, which jitter spreads.
		r.rest = now.Add(s.NextAt.Sub(now) / 2)
	}
}

// part returns a refused batch to the head of its lane's queue, to be sent in
// parts. Nothing is recorded here: if this node dies, the next owner sends the
// batch as a whole, and parts it when it is refused.
func (s *scheduler) part(a *attempt) {
	l, members := a.lane, a.request.deliveries
	s.count(-len(members))
	if !s.live(l) || a.superseded() {
		s.release(members)
		return
	}
	l.receiver.refusals.batches.add(a.request.webhookID)
	s.d.opts.Groups.Store(a.request.group()).ReadMarks(members)
	s.putBack(a, members)
}

// putBack returns the deliveries of a request to the head of its lane's queue.
func (s *scheduler) putBack(a *attempt, members []outbox.Delivery) {
	l := a.lane
	if len(l.queue) > 0 && l.queue[0].Group != a.request.group() {
		s.returnQueue(l) // INV dispatch-queue-one-group
	}
	if l.reviewed != a.reviewed {
		l.reviewed = 0
	}
	if len(l.queue) > 0 {
		members = append(members, l.queue...)
	}
	s.setQueue(l, members)
	if s.overQueued() {
		s.returnQueue(l)
	}
}

// partOf is how many of n deliveries on record under a webhook-id the next
// request carries.
//
// INV dispatch-refused-batch-parted: a batch whose content was refused is sent
// again in parts, each under a webhook-id of its own, until the event that is
// refused is alone.
func (g *grouping) partOf(n int, recorded, now string) int {
	switch {
	case recorded == "" || now == recorded && !g.refused.has(recorded):
		return n
	case now == recorded:
		n /= 2
	}
	return max(1, min(n, g.bucket)) // it gets another id anyway
}

package dispatch

import (
	"net/http"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

const (
	// hostWorks is how long after a host has answered at one URL a failure at another is that URL's own.
	hostWorks = 5 * time.Second
	// lookPage is how many deliveries a lane reads at a time to get past a URL that is held back, and how many may be
	// queued when it does. lookRest is the pause after a page that had none for another URL.
	lookPage = 512
	lookRest = 10 * time.Millisecond
	// hostBytes is the memory of an idle host, without its URLs.
	hostBytes = 768
)

// host is what a lane has beside its receiver if it goes to the URLs that events have brought along.
//
// INV dispatch-url-holds-only-itself: while a single URL of a host fails, hangs or asks for a pause, the
// deliveries to its other URLs go on.
type host struct {
	window   flow.HostWindow
	inFlight map[string]int // requests by URL

	answered string // the URL of the last response that showed no overload
	suspect  string // the URL of the last failure, until it has such a response
	failing  bool   // a request has failed since the last such response
	down     bool   // at several URLs, or while connecting: an open breaker holds back all URLs
	asked    string // the URL that the lane's pause is for; empty: all

	// The lane is read ahead of the outbox's order, without taking.
	cursor   outbox.Cursor
	passes   string    // the URL for whose pause or breaker it was last read from its start
	rewindAt time.Time // when a retry that the cursor has passed is due; zero: none
	restEnd  time.Time
	ahead    bool // the queue may have deliveries that the cursor has passed
	probed   bool // the next probe has been chosen
}

// count adds n to the requests in flight to a URL.
func (h *host) count(url string, n int) {
	if h.inFlight[url] += n; h.inFlight[url] == 0 {
		delete(h.inFlight, url)
	}
}

// learnOfHost adjusts a host's window to a request that was sent, and reports whether its result counts for the
// breaker.
func (l *lane) learnOfHost(a *attempt, now time.Time) (counts bool) {
	h, url, res := l.host, a.own, &a.result
	h.probed = false
	if !overloaded(*res) {
		h.window.Grow(res.Duration, l.inFlight+1)
		h.answered, h.failing, h.down = url, false, false
		if h.suspect == url {
			h.suspect = ""
		}
		return true
	}
	if res.ErrorClass == webhook.ErrorConfig {
		return false
	}
	if a.pause.until.After(now) {
		l.pauseHost(url, &a.pause, now)
	}
	unreachable := res.ErrorClass == webhook.ErrorDNS || res.ErrorClass == webhook.ErrorConnect || res.ErrorClass == webhook.ErrorTLS
	another := h.failing && h.suspect != url
	h.suspect = url
	if !unreachable && h.answered != url && res.Started.Sub(l.answered) < hostWorks {
		if res.StatusCode == http.StatusTooManyRequests || res.StatusCode == http.StatusServiceUnavailable {
			h.window.Narrow()
		}
		return false
	}
	if h.failing, h.down = true, h.down || unreachable || another; h.down {
		h.window.Cut(res.Started, now)
	}
	return true
}

// pauseHost notes a Retry-After, which is for its URL alone. If another URL asks for one meanwhile, the whole host
// waits for the shorter of the two.
func (l *lane) pauseHost(url string, asked *pause, now time.Time) {
	switch h, p := l.host, &l.receiver.pause; {
	case !now.Before(p.until):
		h.asked = url
	case h.asked != url && h.asked != "":
		h.asked = ""
		if asked.until.Before(p.until) {
			*p = *asked
		}
		*asked = *p
	}
}

// pausedFor reports whether the lane's pause or open breaker holds back a URL of its host. "" stands for any URL.
func (l *lane) pausedFor(url string, now time.Time) bool {
	h, r := l.host, &l.receiver
	return now.Before(r.pause.until) && (h.asked == "" || h.asked == url) || r.breaker.Blocked(now) && (h.down || h.suspect == url)
}

// holds reports whether a request to a URL of the lane has to wait. One URL gets no more at a time than a profile
// does by default, and few until the host has answered, or after a failure.
func (l *lane) holds(url string, now time.Time) bool {
	h := l.host
	if h == nil {
		return false
	}
	most := model.DefaultWindowSize
	if h.suspect == url && l.receiver.breaker.Open {
		most = 1
	} else if h.suspect == url || h.window.Unused() {
		most = flow.InitialWindow
	}
	return h.inFlight[url] >= most || l.pausedFor(url, now)
}

// checkURL puts a delivery whose URL is not held back at the head of a host's queue.
func checkURL(t *turn) decision {
	l, h := t.lane, t.lane.host
	if h == nil {
		return ready
	}
	if l.receiver.breaker.Open && h.down && !h.probed && !l.recovery.urged {
		// The deliveries at the front may all be for URLs that fail, so each probe comes from further back.
		h.probed = true
		found := t.lookAhead(func(o *outbox.Delivery) bool { return !retried(o) && o.WebhookID == "" })
		if len(found) > 0 {
			t.prefer(found[len(found)-1:])
			return decision{again: true}
		}
		if !t.now.Before(h.restEnd) { // the lane ends here
			h.cursor = outbox.Cursor{}
		}
		l.toFront(len(l.queue) - 1)
	}
	return t.otherURL(decision{reason: event.BlockedWindowFull})
}

// passPaused is otherURL for a lane that is paused, perhaps only for one URL.
func (t *turn) passPaused(paused decision) decision {
	l, h := t.lane, t.lane.host
	if h == nil || l.pausedFor("", t.now) {
		return paused
	}
	if url := h.suspect; h.passes != url && l.pausedFor(url, t.now) {
		h.passes, h.cursor = url, outbox.Cursor{}
	}
	return t.otherURL(paused)
}

// otherURL looks for a delivery whose URL is not held back: in the queue, and then in the outbox. It returns blocked
// if there is none.
func (t *turn) otherURL(blocked decision) decision {
	l, h := t.lane, t.lane.host
	free := func(o *outbox.Delivery) bool { return !l.holds(o.Target.URL, t.now) }
	for i := range l.queue {
		if o := &l.queue[i]; free(o) && t.hasSlot(o) {
			l.toFront(i)
			return ready
		}
	}
	if len(l.queue) > lookPage || l.size > MaxBatchBytes {
		if !blocked.long {
			return blocked
		}
		t.returnQueue(l)
	}
	if !t.now.Before(h.restEnd) {
		if found := t.lookAhead(free); len(found) > 0 {
			t.prefer(found)
			h.ahead = true
			return decision{again: true}
		}
	}
	for _, at := range [...]time.Time{h.restEnd, h.rewindAt} {
		if at.After(t.now) {
			t.wakeLane(l, at)
		}
	}
	return blocked
}

// hasSlot reports whether a delivery needs no slot for a retry, or can have one.
func (t *turn) hasSlot(o *outbox.Delivery) bool { return !retried(o) || t.lane.admitted(&t.risky) }

// lookAhead reads the next page of a host's lane, and returns the due deliveries in it that fit. They are of one event
// group.
func (t *turn) lookAhead(fits func(*outbox.Delivery) bool) (found []outbox.Delivery) {
	l, h := t.lane, t.lane.host
	if !h.rewindAt.IsZero() && !t.now.Before(h.rewindAt) {
		h.cursor, h.rewindAt = outbox.Cursor{}, time.Time{}
	}
	for g, store := range t.d.opts.Groups.Of(l.key.Account) {
		if !t.owned[l.key.Partition].claimed.Has(g) {
			continue
		}
		page, err := store.Peek(l.key, h.cursor[g], lookPage, MaxBatchBytes)
		if err != nil {
			t.d.report.Tell(hclog.Error, report.Subject{What: outboxUnreadable}, 1, "error", err)
		}
		size := 0
		for i := range page {
			o := &page[i].Delivery
			o.Group, h.cursor[g], size = g, page[i].Position, size+len(o.Event.Payload)
			switch {
			case t.have[o.ID] != nil || !fits(o):
			case !o.NextAt.After(t.now) && t.hasSlot(o):
				found = append(found, *o)
			case h.rewindAt.IsZero() || o.NextAt.Before(h.rewindAt):
				h.rewindAt = slices.MaxFunc([]time.Time{o.NextAt, t.now.Add(hostWorks)}, time.Time.Compare)
			}
		}
		if len(found) > 0 {
			return found
		}
		if len(page) == lookPage || size >= MaxBatchBytes || err != nil {
			h.restEnd = t.now.Add(lookRest)
			break
		}
	}
	return nil
}

// prefer puts deliveries that were read ahead at the head of the queue. They count as held, so a Take leaves them aside.
func (t *turn) prefer(found []outbox.Delivery) {
	l := t.lane
	if len(l.queue) > 0 && l.queue[0].Group != found[0].Group {
		t.returnQueue(l) // INV dispatch-queue-one-group
	}
	t.readFrontier(l)
	rest := l.queue
	t.hold(l, found)
	t.setQueue(l, append(l.queue, rest...))
}

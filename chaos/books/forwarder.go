package books

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"example.com/belfry/fsm/job"
)

const (
	// forwardPause is between two posts of a forwarder.
	forwardPause = 2 * time.Second
	// forwardBatch events, most of which fail, would open a circuit breaker within three posts.
	forwardBatch = 10
	// promptly is how soon an event reaches a host that responds at once. A breaker waits for longer.
	promptly = 3 * time.Second
)

// forwarder is a customer whose events each have a URL of their own, all on one host. Most of these URLs
// return 404 or 410. Where limits are within reach, all work, and other accounts must not get it refused.
type forwarder struct {
	tenant

	account string
	ids     []string // of its events, which are their marks too
}

func (f *forwarder) path(id string) string { return f.name + "/report?id=" + id }

func (f *forwarder) run(ctx context.Context, stop <-chan struct{}) error {
	err := f.open(ctx, f.account)
	for err == nil && !stopped(stop) && job.Sleep(ctx, forwardPause) {
		err = f.forward(ctx)
	}
	return unlessAstray(err)
}

// newEvents makes the next events, whose URLs each return one of these statuses. 0 stands for success.
func (f *forwarder) newEvents(n int, refusals ...int) (ids []string, events []object) {
	for i := range n {
		id := fmt.Sprintf("%s-%d", f.name, len(f.ids)+i+1)
		f.inbox.refuse(f.path(id), pick(f.rng, refusals...))
		e := markedEvent(id)
		e["webhook"] = object{"url": f.url(f.path(id))}
		ids, events = append(ids, id), append(events, e)
	}
	return ids, events
}

// forward posts events, and returns when each URL has had a request.
func (f *forwarder) forward(ctx context.Context) error {
	n, refusals := forwardBatch, []int{0, http.StatusNotFound, http.StatusNotFound, http.StatusGone}
	if f.o.Limited {
		n, refusals = 1, []int{0}
	}
	ids, events := f.newEvents(n, refusals...)
	began := time.Now()
	if err := f.do(ctx, post(eventsPath, events), nil); err != nil {
		return err
	}
	f.ids = append(f.ids, ids...)
	accepted := time.Now()
	if err := f.awaitVisits(ctx, ids, began, func(v visits) bool { return v.taken+v.refused > 0 }); err != nil {
		return err
	}
	took := time.Since(accepted)
	return f.hold(took < promptly || f.disturbed(began), Served, "%v took %v, although their host responds at once", ids, took)
}

// awaitVisits returns when the requests for each event are enough. None may have gone to another URL.
func (f *forwarder) awaitVisits(ctx context.Context, ids []string, since time.Time, enough func(visits) bool) error {
	err := f.await(ctx, Served, func() (string, error) {
		left := only(ids, func(id string) bool { return !enough(f.inbox.visitsOf(id)[f.path(id)]) })
		if len(left) == 0 {
			return "", nil
		}
		if f.disturbed(since) {
			f.hurry(ctx, left)
		}
		return fmt.Sprintf("%v have not reached their own URLs", left), nil
	})
	if err != nil {
		return err
	}
	astray := only(ids, func(id string) bool { return len(f.inbox.visitsOf(id)) > 1 })
	return f.hold(len(astray) == 0, Routed, "%v went to the URLs of other events too", astray)
}

// hurry asks for retries, which would else come a minute after an attempt that no webhook saw.
func (f *forwarder) hurry(ctx context.Context, ids []string) {
	for _, id := range ids {
		var r record
		if f.try(ctx, get(eventsPath+"/"+id)).into(&r) == nil && r.has(retrying) {
			f.try(ctx, resendOf(r.Deliveries[0].DeliveryID, id))
		}
	}
}

// fillBacklog posts while the host is down. Its URLs are one destination, which gets full.
func (f *forwarder) fillBacklog(ctx context.Context) error {
	const batch = 4
	for n := 0; n <= 2*f.o.MaxBacklog; n += batch {
		ids, events := f.newEvents(batch, http.StatusInternalServerError)
		a, _ := f.write(ctx, post(eventsPath, events))
		if !a.ok() {
			full := a.status == http.StatusTooManyRequests && a.retryAfter != "" && n+batch > f.o.MaxBacklog
			return f.hold(full, Refused, "with %d pending deliveries and the limit %d: %v", n, f.o.MaxBacklog, a)
		}
		f.ids = append(f.ids, ids...)
	}
	return f.hold(false, Refused, "the own URLs of one host have twice the limit of %d pending deliveries, and get no 429", f.o.MaxBacklog)
}

// close repairs all URLs, and has belfry send what they have refused.
func (f *forwarder) close(ctx context.Context) error {
	began := time.Now()
	if f.o.Limited {
		job.Sleep(ctx, settleFor) // until the outcomes of its last events are recorded
		if err := f.fillBacklog(ctx); unlessAstray(err) != nil {
			return err
		}
	}
	for _, id := range f.ids {
		f.inbox.refuse(f.path(id), 0)
	}
	job.Sleep(ctx, settleFor) // a replay leaves out what dies after it began
	if err := f.do(ctx, post(replaysPath, object{"filter": object{"channel": "SMS", "status": "UNDELIVERED"}}), nil); err != nil {
		return err
	}
	return unlessAstray(f.awaitVisits(ctx, f.ids, began, func(v visits) bool { return v.taken > 0 }))
}

// markedEvent is an event for the inbox, with its id as its mark.
func markedEvent(id string) object {
	return object{"eventId": id, "channel": "SMS", "event": report, "payload": object{"mark": id}}
}

func resendOf(deliveryID, eventID string) request {
	return post("/events/1/deliveries/"+url.PathEscape(deliveryID)+"/resend?eventId="+eventID, nil)
}

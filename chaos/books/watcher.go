package books

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"example.com/belfry/fsm/job"
)

// watched is the id of a watcher's endpoint.
const watched = "shop"

// cause is why an endpoint fails.
type cause int

const (
	byStatus     cause = iota // 500, to each retry
	byDeadLetter              // 500, to the only attempt
	byRetryAfter              // 503, and no second request for a day
	byTransform               // no request at all
	causes
)

// watcher is a customer with one quiet endpoint, whose outages last until everybody has heard of them.
type watcher struct {
	tenant

	account string
	posted  int
	want    []string // the notices so far
}

func (w *watcher) run(ctx context.Context, stop <-chan struct{}) error {
	err := w.setUp(ctx)
	for err == nil && !stopped(stop) {
		err = w.outage(ctx, cause(w.rng.IntN(int(causes))))
	}
	return unlessAstray(err)
}

func (w *watcher) path() string { return w.name + "/" + watched }

func (w *watcher) setUp(ctx context.Context) error {
	if err := w.open(ctx, w.account); err != nil {
		return err
	}
	if err := w.change(ctx, post(profilesPath, object{"profileId": watched, "webhook": object{"notifyUrl": w.url(w.path())}})); err != nil {
		return err
	}
	// An endpoint that takes the notices about itself has not recovered by that.
	for _, channel := range pick(w.rng, []string{"SMS"}, []string{"SMS", systemChannel}) {
		s := object{"subscriptionId": watched, "events": []string{}, "profile": object{"profileId": watched}}
		if err := w.change(ctx, post(subscriptionsPath+channel, s)); err != nil {
			return err
		}
	}
	return nil
}

// post posts an event, with a URL of its own unless that is empty.
func (w *watcher) post(ctx context.Context, url string) error {
	w.posted++
	e := markedEvent(fmt.Sprintf("%s-%d", w.name, w.posted))
	if url != "" {
		e["webhook"], e["user"] = object{"url": url}, customerID(0)
	}
	return w.do(ctx, post(eventsPath, e), nil)
}

func (w *watcher) edit(ctx context.Context, fields object) error {
	return w.change(ctx, put(profilesPath+"/"+watched, fields))
}

// outage has the endpoint fail, changes something that is no repair, and repairs it.
func (w *watcher) outage(ctx context.Context, why cause) error {
	retry := object{"policy": "custom", "schedule": slices.Repeat([]int{3}, 20)}
	fields, status := object{"retry": retry}, http.StatusInternalServerError
	switch why {
	case byDeadLetter:
		retry["maxAttempts"] = 1
	case byRetryAfter:
		status = http.StatusServiceUnavailable
	case byTransform:
		fields["transform"] = `{"mark": payload.missing.field}`
	case byStatus, causes:
	}
	w.inbox.refuse(w.path(), status)
	if err := w.edit(ctx, fields); err != nil {
		return err
	}
	if err := w.post(ctx, ""); err != nil {
		return err
	}
	w.want = append(w.want, failing)
	return inTurn(ctx, w.awaitTold, w.tinker, w.awaitTold, w.repair, w.awaitTold)
}

func (w *watcher) tinker(ctx context.Context) error {
	defer job.Sleep(ctx, time.Second) // for a wrong notice to come
	switch w.rng.IntN(3) {
	case 0:
		return w.rename(ctx)
	case 1:
		return w.edit(ctx, object{"windowSize": 20 + w.rng.IntN(20)})
	}
	s := object{"events": []string{report}, "subscriptionGroupId": pick(w.rng, "main", "side"), "profile": object{"profileId": watched}}
	return w.change(ctx, put(subscriptionsPath+"SMS/"+watched, s))
}

// repair returns when the webhook has taken a new event.
func (w *watcher) repair(ctx context.Context) error {
	w.inbox.refuse(w.path(), 0)
	w.want = append(w.want, recovered)
	if err := w.edit(ctx, object{"transform": nil, "retry": patientRetry()}); err != nil {
		return err
	}
	if err := w.post(ctx, ""); err != nil {
		return err
	}
	return w.await(ctx, Served, func() (string, error) {
		var got struct{ Pending int }
		if err := w.do(ctx, post("/events/1/profiles/"+watched+"/retry", nil), &got); err != nil || got.Pending == 0 {
			return "", err
		}
		return "deliveries wait for a repaired endpoint", nil
	})
}

// awaitTold returns when the customer and the platform have had exactly the notices that are due, and health agrees.
func (w *watcher) awaitTold(ctx context.Context) error {
	return w.await(ctx, Told, func() (string, error) {
		own, all := w.inbox.told(w.name, w.name, watched), w.inbox.told(platform, w.name, watched)
		if !slices.Equal(own, w.want) || !slices.Equal(all, w.want) {
			return fmt.Sprintf("the customer was told %v and the platform %v, want %v", own, all, w.want), nil
		}
		var health struct{ Webhooks []trouble }
		err := w.do(ctx, get("/events/1/health"), &health)
		if last := w.want[len(w.want)-1]; slices.Contains(health.Webhooks, trouble{watched, "FAILING"}) != (last == failing) {
			return fmt.Sprintf("the last notice is %s, and health has %v", last, health.Webhooks), err
		}
		return "", err
	})
}

// close has events fail at a URL of their own with a phone number, and erases them by something else.
// No notice may keep the number.
func (w *watcher) close(ctx context.Context) error {
	path, number := w.name+"/own", phone(0)[1:]
	w.inbox.refuse(path, http.StatusInternalServerError)
	err := w.await(ctx, Told, func() (string, error) {
		if len(w.inbox.told(w.name, w.name, "")) > 0 {
			return "", nil
		}
		return "the customer has not heard that the own URLs of its events fail", w.post(ctx, w.url(path)+"?to="+number)
	})
	if unlessAstray(err) != nil {
		return err
	}
	if err := w.do(ctx, post(erasuresPath, object{"value": customerID(0)}), nil); err != nil {
		return err
	}
	l, err := w.list(ctx, eventsPath, "&channel="+systemChannel)
	for _, r := range l.Events {
		if err == nil {
			a, _ := w.insist(ctx, get(eventsPath+"/"+r.EventID))
			err = w.hold(!bytes.Contains(a.text, []byte(number)), Erased, "a notice has the URL of an erased event: %v", a)
		}
	}
	return unlessAstray(err)
}

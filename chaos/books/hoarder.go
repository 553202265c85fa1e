package books

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"example.com/belfry/fsm/job"
)

const (
	// hoardBatch is how many events a hoarder posts at once to its broken endpoint.
	hoardBatch = 2
	// broken is the endpoint of a hoarder that returns 404. Its other one, gone, returns 410.
	broken = "broken"
	// hoardingAccounts is how many accounts can have dead letters in a run with limits.
	hoardingAccounts = customers + 2
)

// hoarder is a customer who lets dead letters pile up until a limit stops that, and then recovers them.
type hoarder struct {
	tenant

	account string
	posted  int
	deaths  int  // how many of its events have become dead letters of broken
	astray  bool // an outage has not ended as it should
}

// hoard is the events of one outage.
type hoard struct {
	profile string
	began   time.Time
	// The ids of those that got a delivery, that got none, and that surely were not accepted.
	owed, skipped, refused []string
}

func (h *hoarder) path(profile string) string { return h.name + "/" + profile }

func (h *hoarder) run(ctx context.Context, stop <-chan struct{}) error {
	err := h.setUp(ctx)
	for err == nil && !stopped(stop) {
		err = pick(h.rng, h.fillUp, h.fillUp, h.goAway)(ctx)
		job.Sleep(ctx, 2*time.Second) // other accounts get room too
	}
	h.astray = err != nil
	return unlessAstray(err)
}

// close has both outages where no fault excuses anything.
func (h *hoarder) close(ctx context.Context) error {
	if h.astray {
		return nil
	}
	return unlessAstray(inTurn(ctx, h.goAway, h.fillUp))
}

func (h *hoarder) setUp(ctx context.Context) error {
	err := h.open(ctx, h.account)
	if err == nil {
		err = h.change(ctx, post(subscriptionsPath+systemChannel, object{"subscriptionId": dead, "events": []string{died}, "profile": object{"profileId": notices}}))
	}
	for _, id := range []string{broken, gone} {
		retry := patientRetry()
		retry["maxAttempts"] = 1
		if err == nil {
			err = h.change(ctx, post(subscriptionsPath+"SMS", object{
				"subscriptionId": id, "events": []string{report}, "criteria": []object{{"applicationId": id}},
				"profile": object{"profileId": id, "webhook": object{"notifyUrl": h.url(h.path(id))}, "retry": retry},
			}))
		}
	}
	return err
}

// post posts events for an endpoint. They must be accepted, or get 429.
func (h *hoarder) post(ctx context.Context, x *hoard, n int) (answer, error) {
	var ids []string
	var events []object
	for range n {
		h.posted++
		id := fmt.Sprintf("%s-%d", h.name, h.posted)
		e := markedEvent(id)
		e["applicationId"] = x.profile
		ids, events = append(ids, id), append(events, e)
	}
	var got struct{ Events []receipt }
	a, unknown := h.write(ctx, post(eventsPath, events))
	err := a.into(&got, http.StatusTooManyRequests)
	if !a.ok() && unknown == 0 {
		x.refused = append(x.refused, ids...)
	}
	for _, r := range got.Events {
		if r.Deliveries > 0 {
			x.owed = append(x.owed, r.EventID)
		} else {
			x.skipped = append(x.skipped, r.EventID)
		}
	}
	return a, err
}

// fillUp posts for a broken endpoint until that is refused. No dead letter may make way for a later one.
func (h *hoarder) fillUp(ctx context.Context) error {
	x := &hoard{profile: broken, began: time.Now()}
	h.inbox.refuse(h.path(broken), http.StatusNotFound)
	// An account that moves to another event group can be at the limit in both.
	for len(x.owed) <= 2*h.o.MaxDeadLetters {
		a, err := h.post(ctx, x, hoardBatch)
		if err != nil {
			return err
		}
		if err := h.awaitDead(ctx, x); err != nil {
			return err
		}
		if err := h.awaitNotices(ctx, h.deaths+len(x.owed)); err != nil {
			return err
		}
		if !a.ok() {
			if err := h.checkRefusal(ctx, x, a); err != nil {
				return err
			}
			h.deaths += len(x.owed)
			return h.recoverAll(ctx, x)
		}
		job.Sleep(ctx, h.o.Pace/2)
	}
	return h.hold(false, Refused, "%d dead letters are no reason for a 429 at the limit %d", len(x.owed), h.o.MaxDeadLetters)
}

// deadEvents returns the ids of the events that are dead letters of an endpoint.
func (h *hoarder) deadEvents(ctx context.Context, profile string) (ids []string, err error) {
	var page struct {
		DeadLetters []struct{ Event struct{ EventID string } }
	}
	err = h.do(ctx, get(deadLettersPath+"?limit=200&profileId="+profile), &page)
	for _, l := range page.DeadLetters {
		ids = append(ids, l.Event.EventID)
	}
	return ids, err
}

// awaitDead returns when all accepted events are dead letters. Its retries pass an open circuit breaker.
func (h *hoarder) awaitDead(ctx context.Context, x *hoard) error {
	job.Sleep(ctx, firstLook)
	return h.await(ctx, Kept, func() (string, error) {
		ids, err := h.deadEvents(ctx, x.profile)
		left := lacking(ids, slices.Concat(x.owed, x.skipped))
		if len(left) == 0 {
			return "", err
		}
		h.try(ctx, post("/events/1/profiles/"+x.profile+"/retry", nil))
		return fmt.Sprintf("%v got 202, and are not among the %d dead letters of their endpoint", left, len(ids)), err
	})
}

// awaitNotices returns when the account has heard of so many dead letters, at the limit too. Under a fault, more
// may have died: in a recovery, or from a post with an unknown outcome.
func (h *hoarder) awaitNotices(ctx context.Context, want int) error {
	return h.await(ctx, Told, func() (string, error) {
		if n := h.inbox.deaths(h.name, broken); n < want || n > want && !h.disturbed(h.opened) {
			return fmt.Sprintf("its notices stand for %d dead letters, want %d", n, want), nil
		}
		return "", nil
	})
}

// checkRefusal: a 429 says what to do, comes only above the account's share, and spares unmatched events.
func (h *hoarder) checkRefusal(ctx context.Context, x *hoard, a answer) error {
	if err := h.hold(a.retryAfter != "" && a.names(broken), Refused, "want Retry-After and the name %s: %q, %v", broken, a.retryAfter, a); err != nil {
		return err
	}
	above := len(x.owed) >= h.o.MaxDeadLetters/hoardingAccounts
	if err := h.hold(above || h.disturbed(x.began), Refused, "%d dead letters are within its share: %v", len(x.owed), a); err != nil {
		return err
	}
	a, err := h.post(ctx, &hoard{profile: nowhere}, 1)
	if err != nil {
		return err
	}
	return h.hold(a.ok(), Refused, "a post without deliveries got %v", a)
}

// goAway has an endpoint return 410, and posts for it until it says that it no longer collects events.
func (h *hoarder) goAway(ctx context.Context) error {
	x := &hoard{profile: gone, began: time.Now()}
	h.inbox.refuse(h.path(gone), http.StatusGone)
	err := h.await(ctx, Refused, func() (string, error) {
		var p profileState
		if err := h.do(ctx, get(profilesPath+"/"+gone), &p); err != nil {
			return "", err
		}
		if len(x.skipped) > 0 {
			return "", h.hold(!p.KeptUntil.IsZero() || h.disturbed(x.began), Kept, "%v got no delivery, and its profile has no keptUntil", x.skipped)
		}
		a, err := h.post(ctx, x, 1)
		if err == nil && p.Enabled != nil && !*p.Enabled {
			err = h.hold(a.ok() || h.disturbed(x.began), Refused, "the dead letters of a disabled profile caused %v", a)
		}
		return fmt.Sprintf("a disabled profile still collects events, and has %d", len(x.owed)), err
	})
	if err != nil {
		return err
	}
	return h.recoverAll(ctx, x)
}

// recoverAll repairs an endpoint, and returns when it has all accepted events and no dead letters.
// Under a fault, the only attempt can fail unseen, so the recovery is repeated.
func (h *hoarder) recoverAll(ctx context.Context, x *hoard) error {
	h.inbox.refuse(h.path(x.profile), 0)
	taken := func(id string) bool { return h.inbox.visitsOf(id)[h.path(x.profile)].taken > 0 }
	started := false
	err := h.await(ctx, Kept, func() (string, error) {
		left := only(slices.Concat(x.owed, x.skipped), func(id string) bool { return !taken(id) })
		letters, err := h.deadEvents(ctx, x.profile)
		if err != nil || started && len(left)+len(letters) == 0 {
			return "", err
		}
		if !started || h.disturbed(x.began) {
			started, err = true, h.startRecovery(ctx, x.profile)
		}
		return fmt.Sprintf("a recovery has not sent %v, and has left the dead letters %v", left, letters), err
	})
	if err != nil {
		return err
	}
	strays := only(x.refused, func(id string) bool { return len(h.inbox.visitsOf(id)) > 0 })
	return h.hold(len(strays) == 0, Refused, "%v got 429, and were sent", strays)
}

// startRecovery enables an endpoint too. A 410 that was under way may disable it again.
func (h *hoarder) startRecovery(ctx context.Context, profile string) error {
	if err := h.change(ctx, put(profilesPath+"/"+profile, object{"enabled": true})); err != nil {
		return err
	}
	a, _ := h.write(ctx, post("/events/1/profiles/"+profile+"/recover", object{"from": h.opened.Add(-time.Hour)}))
	return a.into(nil, http.StatusConflict, http.StatusTooManyRequests)
}

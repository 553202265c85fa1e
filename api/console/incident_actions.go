package console

import (
	"context"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	// "Retry now" looks tryLooks times, tryPause apart, for the outcome.
	tryLooks = 10
	tryPause = 200 * time.Millisecond

	fieldURL = "webhook.notifyUrl"
)

func incidentScreens() []screen {
	return []screen{
		{path: "/profiles/{id}/retry", title: "Retry now", scope: model.ScopeEventsResend, post: tryNow},
		{path: "/profiles/{id}/url", file: "profile_url.html", title: "Edit URL", scope: model.ScopeSubscriptionsManage, get: askURL, post: changeURL},
		{path: "/events/{id}/resend", title: "Resend", scope: model.ScopeEventsResend, post: resendDelivery},
	}
}

// tryNow probes a webhook, and tells the outcome if it comes soon.
func tryNow(v *visit) (*answer, error) {
	id := v.param("id")
	back := v.back(at("/profiles/{}", id))
	ctx, cancel := context.WithTimeout(v.ctx(), 2*tryLooks*tryPause)
	defer cancel()
	before, known := v.destination(ctx, id)
	pending, err := v.api.RetryProfile(v.ctx(), id)
	switch {
	case err != nil:
		return nil, err
	case pending == 0:
		return v.done(back, "No pending deliveries for %s.", id), nil
	}
	for look := 0; known && look < tryLooks; look++ {
		select {
		case <-time.After(tryPause):
		case <-ctx.Done():
			known = false
			continue
		}
		var now event.DestinationState
		switch now, known = v.destination(ctx, id); {
		case !known:
		case now.Incident == nil && now.Pending < pending:
			return v.done(back, "The retry for %s succeeded. %s queued to send now.", id, plural(pending, "delivery was", "deliveries were")), nil
		case now.Incident != nil && (before.Incident == nil || now.Incident.At.After(before.Incident.At)):
			return v.warn(back, "The retry for %s failed. Its deliveries are still pending.", id), nil
		}
	}
	return v.warn(back, "Retrying %s. If the attempt succeeds, all pending deliveries are sent.", id), nil
}

// destination reads the state of a webhook, which is zero if all is well.
func (v *visit) destination(ctx context.Context, profileID string) (d event.DestinationState, known bool) {
	st, err := v.api.Destinations(ctx, profileID)
	if len(st.Destinations) > 0 {
		return st.Destinations[0], true
	}
	return d, err == nil && len(st.Unreachable) == 0
}

// urlView is the form that corrects the URL of a profile.
type urlView struct {
	Form *form
	ID   string
}

// fillURL reads a profile into the form.
func (v *visit) fillURL(ctx context.Context, f *form) error {
	p, err := v.api.Profile(ctx, v.param("id"), client.Read{})
	f.set(fieldURL, urlOf(p))
	return err
}

func askURL(v *visit) (*answer, error) {
	f, id, tag := v.blank(), v.param("id"), ""
	if err := v.fillURL(client.KeepETag(v.ctx(), &tag), f); err != nil {
		return nil, err
	}
	f.set(fieldVersion, tag)
	return v.show(urlView{f, id}).under("Notification profiles", at("/profiles")).under(id, at("/profiles/{}", id)), nil
}

func changeURL(v *visit) (*answer, error) {
	f, id := v.form(), v.param("id")
	p, err := v.api.Profile(v.ctx(), id, client.Read{})
	if err != nil {
		return nil, err
	}
	var hook client.Webhook
	if p.Webhook != nil {
		hook = *p.Webhook
	}
	if hook.NotifyURL = f.Text(fieldURL); hook.NotifyURL == urlOf(p) {
		return v.done(at("/profiles/{}", id), "The URL is unchanged."), nil
	}
	err = v.save(f, func(ctx context.Context) error {
		_, err := v.api.UpdateProfile(ctx, id, client.ProfileUpdate{Webhook: model.Some(hook)})
		return err
	}, v.fillURL)
	switch {
	case err != nil:
		return v.invalid(urlView{f, id}, f, err, fieldURL)
	case !enabled(p):
		return v.done(at("/profiles/{}", id), "The URL was saved. Enable the profile to send pending deliveries."), nil
	}
	return v.done(at("/profiles/{}", id), "The URL was saved. Pending deliveries are being sent to the new URL."), nil
}

func resendDelivery(v *visit) (*answer, error) {
	id := v.param("id")
	resent, err := v.api.Resend(v.ctx(), v.form().Text("deliveryId"), id)
	switch {
	case err != nil:
		return nil, err
	case resent.PreviousStatus.Final():
		return v.done(at("/events/{}", id), "The delivery was queued for resending."), nil
	}
	return v.done(at("/events/{}", id), "The delivery is being sent now."), nil
}

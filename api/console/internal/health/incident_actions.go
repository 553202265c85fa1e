package health

import (
	"context"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	// "Retry now" polls for the outcome tryLooks times, tryPause apart.
	tryLooks = 10
	tryPause = 200 * time.Millisecond
)

func incidentScreens() []web.Screen {
	return []web.Screen{
		{Path: "/profiles/{id}/retry", Title: "Retry now", Scope: model.ScopeEventsResend, Post: tryNow},
		{Path: "/profiles/{id}/url", File: "profile_url.html", Title: "Edit URL", Scope: model.ScopeSubscriptionsManage, Get: askURL, Post: changeURL},
		{Path: "/events/{id}/resend", Title: "Resend", Scope: model.ScopeEventsResend, Post: resendDelivery},
	}
}

// tryNow retries a profile's pending deliveries, and reports the outcome if it is known soon.
func tryNow(v *web.Visit) (*web.Answer, error) {
	id := v.Param("id")
	back := backTo(v, web.At("/profiles/{}", id))
	ctx, cancel := context.WithTimeout(v.Ctx(), 2*tryLooks*tryPause)
	defer cancel()
	before, known := readDestination(ctx, v, id)
	pending, err := v.API.RetryProfile(v.Ctx(), id)
	switch {
	case err != nil:
		return nil, err
	case pending == 0:
		return v.Done(back, "No pending deliveries for %s.", id), nil
	}
	for look := 0; known && look < tryLooks; look++ {
		select {
		case <-time.After(tryPause):
		case <-ctx.Done():
			known = false
			continue
		}
		var now event.DestinationState
		switch now, known = readDestination(ctx, v, id); {
		case !known:
		case now.Incident == nil && now.Pending < pending:
			return v.Done(back, "The retry for %s succeeded. %s queued to send now.", id, format.Plural(pending, "delivery was", "deliveries were")), nil
		case now.Incident != nil && (before.Incident == nil || now.Incident.At.After(before.Incident.At)):
			return v.Warn(back, "The retry for %s failed. Its deliveries are still pending.", id), nil
		}
	}
	return v.Warn(back, "Retrying %s. If the attempt succeeds, all pending deliveries are sent.", id), nil
}

// readDestination returns the state of a webhook, which is zero if all is well. known is false if the
// state could not be loaded.
func readDestination(ctx context.Context, v *web.Visit, profileID string) (d event.DestinationState, known bool) {
	st, err := v.API.Destinations(ctx, profileID)
	if len(st.Destinations) > 0 {
		return st.Destinations[0], true
	}
	return d, err == nil && len(st.Unreachable) == 0
}

// urlView is the form that corrects the URL of a profile.
type urlView struct {
	Form *web.Form
	ID   string
}

// fillURL reads a profile into the form.
func fillURL(ctx context.Context, v *web.Visit, f *web.Form) error {
	p, err := v.API.Profile(ctx, v.Param("id"), client.Read{})
	f.Set(web.FieldURL, web.WebhookURL(p))
	return err
}

func askURL(v *web.Visit) (*web.Answer, error) {
	f, id, tag := web.NewForm(), v.Param("id"), ""
	if err := fillURL(client.KeepETag(v.Ctx(), &tag), v, f); err != nil {
		return nil, err
	}
	f.Set(web.FieldVersion, tag)
	return v.Show(urlView{f, id}).Under("Notification profiles", web.At("/profiles")).Under(id, web.At("/profiles/{}", id)), nil
}

func changeURL(v *web.Visit) (*web.Answer, error) {
	f, id := v.Form(), v.Param("id")
	p, err := v.API.Profile(v.Ctx(), id, client.Read{})
	if err != nil {
		return nil, err
	}
	var hook client.Webhook
	if p.Webhook != nil {
		hook = *p.Webhook
	}
	if hook.NotifyURL = f.Text(web.FieldURL); hook.NotifyURL == web.WebhookURL(p) {
		return v.Done(web.At("/profiles/{}", id), "The URL is unchanged."), nil
	}
	err = v.Save(f, func(ctx context.Context) error {
		_, err := v.API.UpdateProfile(ctx, id, client.ProfileUpdate{Webhook: model.Some(hook)})
		return err
	}, func(ctx context.Context, now *web.Form) error { return fillURL(ctx, v, now) })
	switch {
	case err != nil:
		return v.Invalid(urlView{f, id}, f, err, web.FieldURL)
	case !web.ProfileEnabled(p):
		return v.Done(web.At("/profiles/{}", id), "The URL was saved. Enable the profile to send pending deliveries."), nil
	}
	return v.Done(web.At("/profiles/{}", id), "The URL was saved. Pending deliveries are being sent to the new URL."), nil
}

func resendDelivery(v *web.Visit) (*web.Answer, error) {
	id := v.Param("id")
	back := backTo(v, web.At("/events/{}", id))
	resent, err := v.API.Resend(v.Ctx(), v.Form().Text("deliveryId"), id)
	switch {
	case err != nil:
		return nil, err
	case resent.PreviousStatus.Final():
		return v.Done(back, "The delivery was queued for resending."), nil
	}
	return v.Done(back, "The delivery is being sent now."), nil
}

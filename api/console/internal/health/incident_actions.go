package health

import (
	"context"
	"time"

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
		{Path: "/events/{id}/resend", Title: "Resend", Scope: model.ScopeEventsResend, Post: resendDelivery},
	}
}

// tryNow retries a profile's pending deliveries, and reports the outcome if it is known soon.
func tryNow(v *web.Visit) (*web.Answer, error) {
	id := v.Param("id")
	back := web.At("/profiles/{}", id)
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

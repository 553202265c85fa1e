package health

import (
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func incidentScreens() []web.Screen {
	return []web.Screen{
		{Path: "/profiles/{id}/retry", Title: "Retry now", Scope: model.ScopeEventsResend, Post: tryNow},
		{Path: "/events/{id}/resend", Title: "Resend", Scope: model.ScopeEventsResend, Post: resendDelivery},
	}
}

// tryNow retries a profile's pending deliveries. Its page shows the outcome, because it refreshes itself.
func tryNow(v *web.Visit) (*web.Answer, error) {
	id := v.Param("id")
	pending, err := v.API.RetryProfile(v.Ctx(), id)
	switch {
	case err != nil:
		return nil, err
	case pending == 0:
		return v.Done(web.ProfileHref(v, id), "No pending deliveries for %s.", id), nil
	}
	return v.Done(web.ProfileHref(v, id), "A retry of %s was started. If it succeeds, all pending deliveries are sent.", id), nil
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

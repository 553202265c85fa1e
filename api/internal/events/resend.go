package events

import (
	"net/http"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// resendHandler serves resends and immediate retries.
type resendHandler struct {
	resender rest.Resender
	audit    *rest.AccessAudit
}

func (h *resendHandler) routes() []rest.Route {
	return []rest.Route{
		{Method: http.MethodPost, Path: "/events/1/deliveries/{deliveryId}/resend", Scope: model.ScopeEventsResend, Delivers: true, Params: []string{"eventId"}, Handle: h.resendDelivery},
		{Method: http.MethodPost, Path: "/events/1/profiles/{profileId}/retry", Scope: model.ScopeEventsResend, Delivers: true, NoQuery: true, NoBody: true, Handle: h.retryProfile},
	}
}

type retryOut struct {
	Pending int `json:"pending"`
}

func (h *resendHandler) resendDelivery(r *rest.Request) error {
	p := r.StrictQuery()
	id, eventID, account := r.Param("deliveryId"), p.Text("eventId"), r.Caller.Account
	if err := p.Err(); err != nil {
		return err
	}
	if err := r.DecodeOptional(&struct{}{}); err != nil {
		return err
	}
	if event.CheckID(id) != "" {
		return model.Errorf(model.CodeNotFound, "there is no such delivery, or it is no longer kept")
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	if err := h.audit.RecordInOtherAccount(ctx, r, account, "delivery.resend", id); err != nil {
		return err
	}
	resent, err := h.resender.Resend(ctx, account, id, eventID)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusAccepted, resent)
}

func (h *resendHandler) retryProfile(r *rest.Request) error {
	account := r.Caller.Account
	id := r.Param("profileId")
	if model.CheckID(id) != "" {
		return rest.ProfileNotFound()
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	if err := h.audit.RecordInOtherAccount(ctx, r, account, "profile.retry", id); err != nil {
		return err
	}
	pending, err := h.resender.Retry(ctx, account, id)
	if err != nil {
		return rest.NotFoundAs(err, rest.ProfileNotFound())
	}
	return r.JSON(http.StatusAccepted, retryOut{pending})
}

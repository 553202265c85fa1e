package api

import (
	"context"
	"net/http"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Resender sends deliveries ahead of their schedule, or again. Its methods return when
// the change is on the disks of a quorum.
type Resender interface {
	// Resend sends a waiting delivery now, and a delivered or dead one again. eventID
	// may be empty. CodeNotFound; CodeConflict: it has no destination any more.
	Resend(ctx context.Context, account, deliveryID, eventID string) (event.Resent, error)
	// Retry has the next request to a profile's webhook sent now, and returns how many
	// deliveries wait. CodeNotFound; CodeConflict: the profile is disabled.
	Retry(ctx context.Context, account, profileID string) (pending int, err error)
}

// resendHandler serves resends and immediate retries.
type resendHandler struct {
	resender Resender
	audit    *views
}

func (h *resendHandler) routes() []route {
	return requires(h.resender, "this node cannot resend deliveries yet: try again later", []route{
		{method: http.MethodPost, path: "/events/1/deliveries/{deliveryId}/resend", scope: model.ScopeEventsResend, delivers: true, params: []string{"eventId"}, handle: h.resendDelivery},
		{method: http.MethodPost, path: "/events/1/profiles/{profileId}/retry", scope: model.ScopeEventsResend, delivers: true, noQuery: true, noBody: true, handle: h.retryProfile},
	})
}

type retryOut struct {
	Pending int `json:"pending"`
}

func (h *resendHandler) resendDelivery(r *request) error {
	p := r.strictQuery()
	id, eventID, account := r.param("deliveryId"), p.text("eventId"), r.caller.account
	if err := p.err(); err != nil {
		return err
	}
	if err := r.decodeOptional(&struct{}{}); err != nil {
		return err
	}
	if event.CheckID(id) != "" {
		return model.Errorf(model.CodeNotFound, "there is no such delivery, or it is no longer kept")
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := h.audit.auditReplay(ctx, r, account, "delivery.resend", id); err != nil {
		return err
	}
	resent, err := h.resender.Resend(ctx, account, id, eventID)
	if err != nil {
		return err
	}
	return r.json(http.StatusAccepted, resent)
}

func (h *resendHandler) retryProfile(r *request) error {
	account := r.caller.account
	id := r.param("profileId")
	if model.CheckID(id) != "" {
		return errNoProfile()
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := h.audit.auditReplay(ctx, r, account, "profile.retry", id); err != nil {
		return err
	}
	pending, err := h.resender.Retry(ctx, account, id)
	if err != nil {
		return notFoundAs(err, errNoProfile())
	}
	return r.json(http.StatusAccepted, retryOut{pending})
}

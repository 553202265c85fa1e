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

func (s *Server) resendRoutes() []route {
	return []route{
		{method: http.MethodPost, path: "/events/1/deliveries/{deliveryId}/resend", scope: model.ScopeEventsResend, delivers: true, params: []string{"eventId"}, handle: s.resendDelivery},
		{method: http.MethodPost, path: "/events/1/profiles/{profileId}/retry", scope: model.ScopeEventsResend, delivers: true, handle: s.retryProfile},
	}
}

type retryOut struct {
	Pending int `json:"pending"`
}

func errNoResender() error {
	return model.Errorf(model.CodeUnavailable, "this node cannot resend deliveries yet: try again later")
}

func (s *Server) resendDelivery(r *request) error {
	if s.o.Resender == nil {
		return errNoResender()
	}
	p := r.strictQuery()
	id, eventID, account := r.param("deliveryId"), p.text("eventId"), r.caller.account
	if err := p.err(); err != nil {
		return err
	}
	if err := r.noBody(); err != nil {
		return err
	}
	if event.CheckID(id) != "" {
		return model.Errorf(model.CodeNotFound, "there is no such delivery, or it is no longer kept")
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := r.auditReplay(ctx, account, "delivery.resend", id); err != nil {
		return err
	}
	resent, err := s.o.Resender.Resend(ctx, account, id, eventID)
	if err != nil {
		return err
	}
	return r.json(http.StatusAccepted, resent)
}

func (s *Server) retryProfile(r *request) error {
	if s.o.Resender == nil {
		return errNoResender()
	}
	if err := r.noQuery(); err != nil {
		return err
	}
	account := r.caller.account
	if err := r.noBody(); err != nil {
		return err
	}
	id := r.param("profileId")
	if model.CheckID(id) != "" {
		return errNoProfile()
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := r.auditReplay(ctx, account, "profile.retry", id); err != nil {
		return err
	}
	pending, err := s.o.Resender.Retry(ctx, account, id)
	if err != nil {
		return notFoundAs(err, errNoProfile())
	}
	return r.json(http.StatusAccepted, retryOut{pending})
}

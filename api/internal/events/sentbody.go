package events

import (
	"math"
	"net/http"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// sentBodyHandler serves the bodies of attempts.
type sentBodyHandler struct{ bodies rest.Archive }

func (h *sentBodyHandler) showSentBody(r *rest.Request) error {
	p := r.StrictQuery()
	p.Knows("attempt")
	ref := event.AttemptRef{
		DeliveryID: r.Param("deliveryId"), EventID: p.Text("eventId"), WebhookID: p.Text("webhookId"),
		Attempt: r.IntParam("attempt", 0, 1, math.MaxInt32, &p.Violations),
	}
	if ref.WebhookID != "" && !r.Query.Has("attempt") {
		p.Violations.Add("attempt", "is required together with webhookId")
	}
	if err := p.Err(); err != nil {
		return err
	}
	if event.CheckID(ref.DeliveryID) != "" {
		return model.Errorf(model.CodeNotFound, "there is no such delivery, or it is no longer kept")
	}
	sent, err := h.bodies.Body(r.Context(), r.Caller.Account, ref)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, sent)
}

func (h *sentBodyHandler) routes() []rest.Route {
	return []rest.Route{{Method: http.MethodGet, Path: "/events/1/deliveries/{deliveryId}/body", Scope: model.ScopeEventsRead, Handle: h.showSentBody}}
}

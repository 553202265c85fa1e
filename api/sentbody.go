package api

import (
	"context"
	"math"
	"net/http"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// SentBodies has the bodies of the requests that were made to webhooks.
type SentBodies interface {
	// Body asks the nodes that keep an attempt. CodeNotFound: there is no such attempt, or
	// its body is not kept.
	Body(ctx context.Context, account string, ref event.AttemptRef) (event.SentBody, error)
}

// sentBodyHandler serves the bodies of attempts.
type sentBodyHandler struct{ bodies SentBodies }

func (h *sentBodyHandler) showSentBody(r *request) error {
	p := r.strictQuery()
	p.knows("attempt")
	ref := event.AttemptRef{
		DeliveryID: r.param("deliveryId"), EventID: p.text("eventId"), WebhookID: p.text("webhookId"),
		Attempt: r.intParam("attempt", 0, 1, math.MaxInt32, &p.v),
	}
	if ref.WebhookID != "" && !r.query.Has("attempt") {
		p.v.Add("attempt", "is required together with webhookId")
	}
	if err := p.err(); err != nil {
		return err
	}
	if event.CheckID(ref.DeliveryID) != "" {
		return model.Errorf(model.CodeNotFound, "there is no such delivery, or it is no longer kept")
	}
	sent, err := h.bodies.Body(r.ctx(), r.caller.account, ref)
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, sent)
}

func (h *sentBodyHandler) routes() []route {
	return requires(h.bodies, "request bodies are not available on this node yet: try again later", []route{{method: http.MethodGet, path: "/events/1/deliveries/{deliveryId}/body", scope: model.ScopeEventsRead, handle: h.showSentBody}})
}

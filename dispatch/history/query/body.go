package query

import (
	"context"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// methodBody is the peer call for the body of a request.
const methodBody = "events.body"

// Body returns the body of an attempt, from any node that has it. CodeNotFound: there is
// no such attempt, or its body is not kept.
func (s *Service) Body(ctx context.Context, account string, ref event.AttemptRef) (event.SentBody, error) {
	q := s.inquiry()
	rec, d, err := q.findDelivery(ctx, account, ref.DeliveryID, ref.EventID)
	if err != nil {
		return event.SentBody{}, err
	}
	i := slices.IndexFunc(d.Attempts, func(a event.Attempt) bool {
		return a.Attempt == ref.Attempt && (ref.WebhookID == "" || a.WebhookID == ref.WebhookID)
	})
	if ref.Attempt == 0 {
		i = len(d.Attempts) - 1
	}
	if i < 0 {
		return event.SentBody{}, model.Errorf(model.CodeNotFound, "there is no such attempt, or it is no longer kept")
	}
	if rec.Erased {
		return event.SentBody{}, model.Errorf(model.CodeNotFound, "the body of this attempt was erased")
	}
	a := &d.Attempts[i]
	x := event.RequestRef{Account: account, EventID: rec.ID, WebhookID: a.WebhookID, At: a.At}
	body, err := s.serveBody(ctx, x)
	if body == nil && err == nil {
		ask(ctx, q, methodBody, x, func(b []byte) {
			if b != nil {
				body = b
			}
		})
	}
	switch {
	case body != nil || err != nil:
	case slices.Contains(q.silent, a.NodeID) && q.absence().Incomplete:
		err = q.unavailable("the body was not found")
	default:
		err = model.Errorf(model.CodeNotFound, "the body of this attempt is not kept")
	}
	return event.SentBody{Attempt: a.Attempt, WebhookID: a.WebhookID, Body: string(body)}, err
}

// serveBody answers methodBody; nil: it is not kept.
func (s *Service) serveBody(_ context.Context, q event.RequestRef) ([]byte, error) {
	body, kept, err := s.o.Attempts.Body(q)
	if !kept {
		return nil, err
	}
	return body, nil
}

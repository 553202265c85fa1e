package query

import (
	"context"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// methodBody is the peer call for the body of a request.
const methodBody = "events.body"

// bodies is what Options.Attempts can do besides, if it is an attemptlog.Log.
type bodies interface {
	Body(event.RequestRef) (body []byte, kept bool, err error)
}

// Body returns the body of an attempt, from the node that made it. CodeNotFound: there is
// no such attempt, or its body is not kept.
func (s *Service) Body(ctx context.Context, account string, ref event.AttemptRef) (event.SentBody, error) {
	rec, d, err := s.findDelivery(ctx, account, ref.DeliveryID, ref.EventID)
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
	a := &d.Attempts[i]
	q := event.RequestRef{Account: account, EventID: rec.ID, WebhookID: a.WebhookID, At: a.At}
	var body []byte
	if a.NodeID == s.o.NodeID {
		body, err = s.serveBody(ctx, q)
	} else {
		ctx, cancel := context.WithTimeout(ctx, Timeout)
		defer cancel()
		if silent := Gather(ctx, s.o.Caller, []string{a.NodeID}, methodBody, q, func(b []byte) { body = b }); len(silent) > 0 {
			err = model.Errorf(model.CodeUnavailable, "the node that made the attempt (%s) is unreachable: try again when it is back", a.NodeID)
		}
	}
	if err == nil && body == nil {
		err = model.Errorf(model.CodeNotFound, "the body of this attempt is not kept")
	}
	return event.SentBody{Attempt: a.Attempt, WebhookID: a.WebhookID, Body: string(body)}, err
}

// serveBody answers methodBody; nil: it is not kept.
func (s *Service) serveBody(_ context.Context, q event.RequestRef) ([]byte, error) {
	log, ok := s.o.Attempts.(bodies)
	if !ok {
		return nil, nil
	}
	body, kept, err := log.Body(q)
	if !kept {
		return nil, err
	}
	return body, nil
}

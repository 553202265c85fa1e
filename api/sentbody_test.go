package api

import (
	"context"
	"fmt"
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// fakeSentBodies knows the delivery d1 of acme, whose body says how it was asked for.
type fakeSentBodies struct{}

func (fakeSentBodies) Body(_ context.Context, account string, ref event.AttemptRef) (event.SentBody, error) {
	if account != accAcme || ref.DeliveryID != "d1" {
		return event.SentBody{}, model.Errorf(model.CodeNotFound, "there is no such delivery")
	}
	return event.SentBody{Attempt: 1, WebhookID: "d1", Body: fmt.Sprint("acme.example&", ref)}, nil
}

func TestSentBody(t *testing.T) {
	t.Parallel()
	h := newHarness(t, func(o *Options) { o.SentBodies = fakeSentBodies{} })
	for _, sc := range []scenario{
		{url: "d1/body", key: keyFull, status: 200, has: []string{"acme.example&{d1  0 }"}},
		{url: "d1/body?eventId=e1&attempt=2&webhookId=bat_1&accountId=acme", key: keyAdmin, status: 200, has: []string{"{d1 e1 2 bat_1}"}},
		{url: "d1/body", key: keyAdmin, status: 404},
		{url: "d1/body", key: keyRead, status: 403},
		{url: "d1/body?attempt=0", key: keyFull, status: 400},
		{url: "d1/body?webhookId=bat_1", key: keyFull, status: 400},
	} {
		sc.method, sc.url = "GET", "/events/1/deliveries/"+sc.url
		sc.on(t, h)
	}
	newHarness(t).must(t, "GET", "/events/1/deliveries/d1/body", keyFull, "", 503)
}

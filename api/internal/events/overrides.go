package events

import (
	"errors"
	"strconv"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// overrideChecker checks the webhooks that events bring along.
type overrideChecker struct {
	urls rest.URLPolicy
}

// checkAll refuses events at the first fault that check finds.
func (c overrideChecker) checkAll(es []*event.Event, single bool) error {
	for i, e := range es {
		fault, err := c.check(e)
		if err != nil {
			return err
		}
		if fault == nil {
			continue
		}
		refusal := &model.Error{Code: model.CodeInvalid, Field: fault.Pointer, Message: fault.Reason}
		if !single {
			refusal.Field = "/" + strconv.Itoa(i) + fault.Pointer
		}
		return refusal
	}
	return nil
}

// check asks the policy about the URL that came with an event. The
// dialer asks again, after DNS.
func (c overrideChecker) check(e *event.Event) (*event.Error, error) {
	switch {
	case e.Webhook == nil:
	case model.IsMaskedURL(e.Webhook.URL):
		return &event.Error{Pointer: "/webhook/url", Reason: model.MaskedURLProblem}, nil
	case e.Webhook.URL != "":
		err := c.urls.CheckURL(e.Webhook.URL)
		if me, ok := errors.AsType[*model.Error](err); ok && me.Code == model.CodeInvalid {
			return &event.Error{Pointer: "/webhook/url", Reason: me.Message}, nil
		}
		return nil, err
	}
	return nil, nil
}

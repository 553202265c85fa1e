package tenant

import (
	"context"
	"slices"
	"strconv"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/fsm/model"
)

// Publisher accepts events under the names that they are stored with.
type Publisher interface {
	Publish(ctx context.Context, es []*event.Event) ([]event.Receipt, error)
	PublishInParts(ctx context.Context, es []*event.Event) ([]event.Receipt, error)
	Repeats(e *event.Event) bool
	CountUnpublished(rejected, refused int)
}

// Events implements the API's Events.
type Events struct {
	Queries

	Publisher Publisher
	Recorder  *stats.Recorder
	// MatchedAt returns the config index at which events are matched.
	MatchedAt func() uint64
}

// Publish implements the API's Events. It rejects the whole request while one of its accounts is
// newer than MatchedAt: the event would be matched against a config without the account.
func (t Events) Publish(ctx context.Context, es []*event.Event) ([]event.Receipt, error) {
	return t.publish(ctx, es, t.Publisher.Publish)
}

func (t Events) publish(ctx context.Context, es []*event.Event, next func(context.Context, []*event.Event) ([]event.Receipt, error)) ([]event.Receipt, error) {
	names := map[string]string{}
	var renamed []*event.Event
	for i, e := range es {
		name, known := names[e.Account]
		if !known {
			a, err := t.Config.Account(e.Account)
			switch {
			case model.CodeOf(err) == model.CodeNotFound || err == nil && a.CreatedIndex > t.MatchedAt():
				return nil, unknownAccount(es, i)
			case err != nil:
				return nil, err
			}
			name = a.EventName()
			names[e.Account] = name
		}
		if name == e.Account {
			continue
		}
		if renamed == nil {
			renamed = slices.Clone(es)
		}
		of := *e // the caller's has the id
		of.Account = name
		renamed[i] = &of
	}
	if renamed != nil {
		es = renamed
	}
	receipts, err := next(ctx, es)
	if err == nil {
		t.Service.CountMatches(es, receipts)
	}
	return receipts, err
}

// Repeats reports whether the same event was accepted before, in the account that has its id today.
func (t Events) Repeats(e *event.Event) bool {
	a, err := t.Config.Account(e.Account)
	if err != nil {
		return false
	}
	of := *e
	of.Account = a.EventName()
	return t.Publisher.Repeats(&of)
}

// PublishInParts is like Publish, for events that need not be accepted atomically.
func (t Events) PublishInParts(ctx context.Context, es []*event.Event) ([]event.Receipt, error) {
	return t.publish(ctx, es, t.Publisher.PublishInParts)
}

// Count counts events that were not published.
func (t Events) Count(rejected, refused int) { t.Publisher.CountUnpublished(rejected, refused) }

// Rejected counts rejected events for the health report of their account.
func (t Events) Rejected(r event.Rejection) {
	r.Account = t.name(r.Account)
	t.Recorder.Rejected(r)
}

// unknownAccount rejects a request because of the account of one event. It names that
// event if the request has events of several accounts.
func unknownAccount(es []*event.Event, at int) error {
	err := &model.Error{Code: model.CodeUnavailable, Message: "the account was deleted, or has not reached this node yet", RetryAfter: 1}
	if slices.ContainsFunc(es, func(e *event.Event) bool { return e.Account != es[at].Account }) {
		err.Field = "/" + strconv.Itoa(at) + "/accountId"
	}
	return err
}

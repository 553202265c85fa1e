package events

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	catalogue "example.com/belfry/dispatch/event/sample"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

const (
	evaluatePath = "/events/1/evaluate"
	// maxEvaluated is how many recent events an expression is tried on.
	maxEvaluated = 20
)

// evaluateHandler serves previews of filters and transforms.
type evaluateHandler struct {
	events     rest.Events
	archive    rest.Archive
	processors *expr.Processors
	now        func() time.Time
}

func (h *evaluateHandler) routes() []rest.Route {
	return []rest.Route{{Method: http.MethodPost, Path: evaluatePath, Scope: model.ScopeEventsRead, ReadOnly: true, NoQuery: true, Handle: h.evaluate}}
}

// evaluate tries a filter and a transform on recent events. It stores and sends nothing.
func (h *evaluateHandler) evaluate(r *rest.Request) error {
	account := r.Caller.Account
	var in client.Expressions
	if err := r.Decode(&in); err != nil {
		return err
	}
	var v model.Violations
	filter := expr.NewFilter(rest.CheckedExpression(h.processors, r, in.Filter, expr.NewFilter, "filter", &v))
	transform := expr.NewTransform(rest.CheckedExpression(h.processors, r, in.Transform, expr.NewTransform, "transform", &v))
	if strings.TrimSpace(in.Filter+in.Transform) == "" {
		v.Add("filter", "is required unless there is a transform")
	}
	checkHistoryFilter(r.Catalogue(), in.Channel, in.Event, "", &v)
	if err := v.Err(); err != nil {
		return err
	}
	records, err := h.recentEvents(r, account, in)
	if err != nil {
		return err
	}
	out := event.Evaluations{Results: make([]event.Evaluation, len(records)), WebhookIDSuffix: transform.WebhookID("")}
	work := h.processors.Begin(r.Context(), account, expr.ForPeople)
	defer work.End() //nolint:errcheck // in case of a panic
	for i := range records {
		out.Results[i] = evaluation(work, filter, transform, &records[i].Event)
	}
	if err := work.End(); err != nil {
		return err
	}
	return r.JSON(http.StatusOK, out)
}

// recentEvents are the newest that fit or, for a channel without any, a sample.
func (h *evaluateHandler) recentEvents(r *rest.Request, account string, in client.Expressions) ([]event.Record, error) {
	f := event.Filter{EventID: in.EventID, Channel: in.Channel, Name: in.Event, ProfileID: in.ProfileID}
	page, err := h.archive.Search(r.Context(), account, f, event.Ref{}, maxEvaluated)
	if err != nil {
		return nil, err
	}
	types := r.ShownCatalogue()
	if owners := types.OwnChannelsWith(in.Event); in.Channel == "" && len(owners) == 1 {
		in.Channel = owners[0]
	}
	channel, _ := types.Channel(in.Channel)
	if len(page.Records) > 0 || in.EventID != "" || len(channel.Events) == 0 || in.Event != "" && !channel.Has(in.Event) {
		return h.withPayloads(r, account, page.Records)
	}
	name, now := cmp.Or(in.Event, channel.Events[0]), h.now().UTC()
	if in.Event == "" && channel.Has("DELIVERY") {
		name = "DELIVERY"
	}
	return []event.Record{{Event: event.Event{Channel: in.Channel, Name: name, OccurredAt: now, ReceivedAt: now, Payload: catalogue.Of(types, in.Channel, name)}}}, nil
}

// withPayloads reads the events of a list whole, and leaves out those that are no longer kept.
func (h *evaluateHandler) withPayloads(r *rest.Request, account string, listed []event.Record) ([]event.Record, error) {
	whole, errs := make([]event.Record, len(listed)), make([]error, len(listed))
	var all sync.WaitGroup // a node that hangs is waited for once
	for i := range listed {
		at := event.Ref{EventID: listed[i].ID}
		if listed[i].IDReused {
			at.AcceptedAt = listed[i].AcceptedAt
		}
		all.Go(func() { whole[i], errs[i] = h.events.EventAt(r.Context(), account, at) })
	}
	all.Wait()
	for _, err := range errs {
		if err != nil && model.CodeOf(err) != model.CodeNotFound {
			return nil, err
		}
	}
	return slices.DeleteFunc(whole, func(rec event.Record) bool { return len(rec.Payload) == 0 }), nil
}

func evaluation(work *expr.Work, filter *expr.Filter, transform *expr.Transform, e *event.Event) event.Evaluation {
	in := work.Input(e)
	out := event.Evaluation{EventID: e.ID, Channel: e.Channel, Name: e.Name, Reason: filter.Explain(in)}
	var err error
	if out.Passes, err = filter.Passes(in); err != nil {
		out.FilterError = err.Error()
	}
	if transform == nil || !out.Passes {
		return out
	}
	if out.Payload, err = transform.Run(in); err != nil {
		out.TransformError = err.Error()
	}
	return out
}

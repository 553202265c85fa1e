package api

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	catalogue "example.com/belfry/dispatch/event/sample"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

// expressionError gives its own code to the refusal of an expression that may be valid. Until
// here it is a violation like any other, which keeps the request from changing anything.
func (r *request) expressionError(err error) error {
	if r.overShare != nil {
		return r.overShare
	}
	if e, ok := errors.AsType[*model.Error](err); ok && e.Code == model.CodeInvalid {
		if v := e.Violations(); len(v) > 0 && v[0].Message == model.NeedsUpgrade {
			return &model.Error{Code: model.CodeConflict, Field: v[0].Field, Message: model.NeedsUpgrade}
		}
	}
	return err
}

// featureLevel returns the feature level in force; nil stands for that of this build.
type featureLevel func() uint64

func (l featureLevel) belowThree() bool { return l != nil && l() < model.LevelThree }

// storedExpression is checkedExpression for one that every node has to evaluate.
func storedExpression[X interface{ Check() error }](dr *drafter, r *request, source string, as func(string) X, at string, v *model.Violations) string {
	if dr.level.belowThree() {
		return checkedExpression(dr.processors, r, source, func(source string) released { return released{as(source), source} }, at, v)
	}
	return checkedExpression(dr.processors, r, source, as, at, v)
}

// released is an expression that nodes of the released build must understand too.
type released struct {
	expression interface{ Check() error }
	source     string
}

func (x released) Check() error {
	err := x.expression.Check()
	if err == nil && expr.Level(x.source) >= model.LevelThree {
		return errors.New(model.NeedsUpgrade)
	}
	return err
}

// checkedExpression returns a filter or a transform as it is stored: empty if it is blank or refused.
func checkedExpression[X interface{ Check() error }](processors *expr.Processors, r *request, source string, as func(string) X, at string, v *model.Violations) string {
	if strings.TrimSpace(source) == "" {
		return ""
	}
	if len(source) > model.MaxExpressionLength {
		v.Add(at, "must not be longer than %d bytes", model.MaxExpressionLength)
		return ""
	}
	err := r.overShare
	if err == nil {
		work := processors.Begin(r.ctx(), r.caller.account, expr.ForPeople)
		defer func() { r.overShare = work.End() }()
		err = work.Check(as(source))
	}
	if err != nil {
		v.Add(at, "%s", err.Error())
		return ""
	}
	return source
}

const (
	evaluatePath = "/events/1/evaluate"
	// maxEvaluated is how many recent events an expression is tried on.
	maxEvaluated = 20
)

// evaluateHandler serves previews of filters and transforms.
type evaluateHandler struct {
	events     Events
	dated      DatedEvents // may be nil
	archive    Archive
	processors *expr.Processors
	now        func() time.Time
}

func (h *evaluateHandler) routes() []route {
	return []route{{method: http.MethodPost, path: evaluatePath, scope: model.ScopeEventsRead, looks: true, noQuery: true, handle: h.evaluate}}
}

// evaluate tries a filter and a transform on recent events. It stores and sends nothing.
func (h *evaluateHandler) evaluate(r *request) error {
	account := r.caller.account
	var in client.Expressions
	if err := r.decode(&in); err != nil {
		return err
	}
	var v model.Violations
	filter := expr.NewFilter(checkedExpression(h.processors, r, in.Filter, expr.NewFilter, "filter", &v))
	transform := expr.NewTransform(checkedExpression(h.processors, r, in.Transform, expr.NewTransform, "transform", &v))
	if strings.TrimSpace(in.Filter+in.Transform) == "" {
		v.Add("filter", "is required unless there is a transform")
	}
	checkHistoryFilter(r.catalogue(), in.Channel, in.Event, "", &v)
	if err := v.Err(); err != nil {
		return err
	}
	records, err := h.recentEvents(r, account, in)
	if err != nil {
		return err
	}
	out := event.Evaluations{Results: make([]event.Evaluation, len(records)), WebhookIDSuffix: transform.WebhookID("")}
	work := h.processors.Begin(r.ctx(), account, expr.ForPeople)
	defer work.End() //nolint:errcheck // in case of a panic
	for i := range records {
		out.Results[i] = evaluation(work, filter, transform, &records[i].Event)
	}
	if err := work.End(); err != nil {
		return err
	}
	return r.json(http.StatusOK, out)
}

// recentEvents are the newest that fit or, for a channel without any, a sample.
func (h *evaluateHandler) recentEvents(r *request, account string, in client.Expressions) ([]event.Record, error) {
	if h.archive == nil {
		return nil, model.Errorf(model.CodeUnavailable, noArchive)
	}
	f := event.Filter{EventID: in.EventID, Channel: in.Channel, Name: in.Event, ProfileID: in.ProfileID}
	page, err := h.archive.Search(r.ctx(), account, f, event.Ref{}, maxEvaluated)
	if err != nil {
		return nil, err
	}
	types := r.catalogue()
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
func (h *evaluateHandler) withPayloads(r *request, account string, listed []event.Record) ([]event.Record, error) {
	if h.events == nil {
		return nil, model.Errorf(model.CodeUnavailable, noEvents)
	}
	whole, errs := make([]event.Record, len(listed)), make([]error, len(listed))
	var all sync.WaitGroup // a node that hangs is waited for once
	for i := range listed {
		at := event.Ref{EventID: listed[i].ID}
		if listed[i].IDReused {
			at.AcceptedAt = listed[i].AcceptedAt
		}
		all.Go(func() { whole[i], errs[i] = eventAt(r.ctx(), h.events, h.dated, account, at) })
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

// withFilterErrors says which filters let an event pass because they could not decide. That is
// not stored: those that have not changed since are evaluated again.
func (h *eventHandler) withFilterErrors(r *request, account string, rec event.Record) (event.Record, error) {
	work := h.processors.Begin(r.ctx(), account, expr.ForPeople)
	defer work.End() //nolint:errcheck // in case of a panic
	in := work.Input(&rec.Event)
	for i := range rec.Deliveries {
		d := &rec.Deliveries[i]
		for _, id := range d.SubscriptionIDs {
			sub, err := h.reader.Subscription(account, rec.Channel, id)
			if err != nil || sub.UpdatedAt.After(rec.ReceivedAt) {
				continue
			}
			if _, err := expr.NewFilter(sub.Filter).Passes(in); err != nil {
				if d.FilterErrors == nil {
					d.FilterErrors = map[string]string{}
				}
				d.FilterErrors[id] = err.Error()
			}
		}
	}
	return rec, work.End()
}

// Package tracing records OpenTelemetry traces from the post of an event to the responses
// of its webhooks. [Open] returns the [Tracer]. It is the only package that knows
// OpenTelemetry: others carry an event.Trace.
//
// INV tracing-no-content: spans have no payload, header, path or query, and
// nothing of a response but its status.
package tracing

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// Tracer makes spans. It is safe for concurrent use, and never waits for the
// collector.
type Tracer struct {
	provider *sdk.TracerProvider
	tracer   trace.Tracer
}

func newTracer(o ...sdk.TracerProviderOption) *Tracer {
	p := sdk.NewTracerProvider(o...)
	return &Tracer{p, p.Tracer("belfry")}
}

// Post starts the span of a request that posts events. adopt gives events their
// trace: the valid one that they brought, or that of the request. end takes the
// status of the answer.
func (t *Tracer) Post(r *http.Request, account string) (adopt func([]*event.Event), end func(status int)) {
	caller := event.Trace{Parent: r.Header.Get(event.TraceParent), State: strings.Join(r.Header.Values(event.TraceState), ",")}
	ctx, span := t.tracer.Start(extract(caller), r.Method+" "+r.URL.Path, trace.WithSpanKind(trace.SpanKindServer), trace.WithAttributes(
		attribute.String("http.request.method", r.Method), attribute.String("http.route", r.URL.Path), attribute.String("belfry.account.id", account),
	))
	adopt = func(es []*event.Event) {
		span.SetAttributes(describe(es)...)
		post := inject(ctx)
		for _, e := range es {
			own := extract(e.Trace)
			e.Trace = post
			if c := trace.SpanContextFromContext(own); c.IsValid() && c.TraceID() != span.SpanContext().TraceID() {
				e.Trace = inject(own)
				span.AddLink(trace.Link{SpanContext: c})
			}
		}
	}
	return adopt, func(status int) {
		span.SetAttributes(attribute.Int("http.response.status_code", status))
		if status >= http.StatusInternalServerError {
			span.SetStatus(codes.Error, "")
		}
		span.End()
	}
}

// Attempt starts the spans of a request to a webhook, and returns the trace to
// send with it. A batch gets a span in each trace that it has events of. A request
// can name only one, which is the first that is sampled; the others link to it.
func (t *Tracer) Attempt(r *webhook.Request, ds []outbox.Delivery) (sent event.Trace, end func(webhook.Result)) {
	common := trace.WithAttributes(
		attribute.String("http.request.method", http.MethodPost), attribute.String("server.address", hostOf(r.Destination.URL)),
		attribute.String("belfry.account.id", model.AccountOf(ds[0].Event.Account)), attribute.String("belfry.profile.id", ds[0].Target.ProfileID),
		attribute.String("belfry.webhook.id", r.WebhookID), attribute.Int("belfry.attempt", ds[0].Attempt+1),
	)
	var spans []trace.Span
	var named trace.SpanContext
	for _, es := range byTrace(ds) {
		ctx, span := t.tracer.Start(extract(es[0].Trace), "POST webhook", trace.WithSpanKind(trace.SpanKindClient), common, trace.WithAttributes(describe(es)...))
		switch c := span.SpanContext(); {
		case named.IsSampled():
			span.AddLink(trace.Link{SpanContext: named})
		case c.IsSampled(), !named.IsValid():
			named, sent = c, inject(ctx)
		}
		spans = append(spans, span)
	}
	return sent, func(res webhook.Result) {
		for _, span := range spans {
			span.SetAttributes(attribute.String("belfry.outcome", string(res.Class)))
			if res.StatusCode != 0 {
				span.SetAttributes(attribute.Int("http.response.status_code", res.StatusCode))
			}
			if res.Class != webhook.ClassOK {
				span.SetAttributes(attribute.String("error.type", string(res.ErrorClass)))
				span.SetStatus(codes.Error, "")
			}
			span.End()
		}
	}
}

// byTrace groups the events of deliveries by their trace, in order.
func byTrace(ds []outbox.Delivery) (groups [][]*event.Event) {
	at := map[event.Trace]int{}
	for i := range ds {
		e := &ds[i].Event
		if _, known := at[e.Trace]; !known {
			at[e.Trace], groups = len(groups), append(groups, nil)
		}
		groups[at[e.Trace]] = append(groups[at[e.Trace]], e)
	}
	return groups
}

func describe(es []*event.Event) []attribute.KeyValue {
	count := attribute.Int("belfry.events", len(es))
	if len(es) != 1 {
		return []attribute.KeyValue{count}
	}
	return []attribute.KeyValue{
		count, attribute.String("belfry.event.id", es[0].ID), attribute.String("belfry.channel", es[0].Channel), attribute.String("belfry.event.name", es[0].Name),
	}
}

func hostOf(raw string) string {
	u, err := url.Parse(raw)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// extract ignores what is not valid, as W3C Trace Context asks.
func extract(t event.Trace) context.Context {
	if len(t.State) > event.MaxTraceState {
		t.State = ""
	}
	return propagation.TraceContext{}.Extract(context.Background(), propagation.MapCarrier{event.TraceParent: t.Parent, event.TraceState: t.State})
}

func inject(ctx context.Context) event.Trace {
	c := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(ctx, c)
	return event.Trace{Parent: c[event.TraceParent], State: c[event.TraceState]}
}

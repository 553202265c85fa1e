package tracing

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"go.opentelemetry.io/otel/codes"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
)

func parent(trace int, flags string) string {
	return fmt.Sprintf("00-%032x-00f067aa0ba902b7-%s", trace, flags)
}

func sameTrace(a, b string) bool { return a[:35] == b[:35] }

func TestPost(t *testing.T) {
	t.Parallel()
	longest := "a=" + strings.Repeat("x", 253) + ",b=" + strings.Repeat("x", event.MaxTraceState-258)
	for state, want := range map[string]string{"a=1": "a=1", longest: longest, longest + "x": "", "no list": ""} {
		spans := tracetest.NewSpanRecorder()
		r := httptest.NewRequest(http.MethodPost, "/events/1/events", nil)
		r.Header.Set("traceparent", parent(1, "01"))
		r.Header.Set("tracestate", state)
		adopt, end := newTracer(sdk.WithSpanProcessor(spans)).Post(r, "acme")
		es := []*event.Event{{}, {Trace: event.Trace{Parent: "00-ab\r\n"}}, {Trace: event.Trace{Parent: parent(2, "01")}}}
		adopt(es)
		end(http.StatusServiceUnavailable)
		span := spans.Ended()[0]
		post := event.Trace{Parent: fmt.Sprintf("00-%032x-%s-01", 1, span.SpanContext().SpanID()), State: want}
		if es[0].Trace != post || es[1].Trace != post || es[2].Trace.Parent != parent(2, "01") {
			t.Errorf("traces %v, %v, %v; that of the post is %v", es[0].Trace, es[1].Trace, es[2].Trace, post)
		}
		if len(span.Links()) != 1 || span.Status().Code != codes.Error {
			t.Errorf("links %v, status %v", span.Links(), span.Status())
		}
	}
}

// INV tracing-no-content.
func TestAttempt_batch(t *testing.T) {
	t.Parallel()
	spans := tracetest.NewSpanRecorder()
	var ds []outbox.Delivery
	for _, p := range []string{parent(1, "00"), parent(2, "01"), parent(3, "01"), parent(2, "01")} {
		ds = append(ds, outbox.Delivery{Event: event.Event{Trace: event.Trace{Parent: p}, Payload: []byte("canary")}})
	}
	r := &webhook.Request{Destination: &webhook.Destination{URL: "https://shop.example/canary?sig=canary"}, Body: []byte("canary")}
	sent, end := newTracer(sdk.WithSpanProcessor(spans)).Attempt(r, ds)
	end(webhook.Result{Class: webhook.ClassTemporary, StatusCode: 503, Error: "canary", Body: []byte("canary")})
	got := spans.Ended()
	if len(got) != 2 || !sameTrace(sent.Parent, parent(2, "01")) {
		t.Fatalf("%d spans, sent %v; want one for each sampled trace, and the first of them sent", len(got), sent)
	}
	if l := got[1].Links(); len(l) != 1 || !strings.Contains(sent.Parent, l[0].SpanContext.SpanID().String()) {
		t.Errorf("links %v, want one to %v", l, sent)
	}
	if all := fmt.Sprintf("%+v", tracetest.SpanStubsFromReadOnlySpans(got)); strings.Contains(all, "canary") || !strings.Contains(all, "shop.example") || got[1].Status().Code != codes.Error {
		t.Errorf("spans: %s", all)
	}
}

func TestConfigured(t *testing.T) {
	t.Parallel()
	const on = "EXPORTER_OTLP_ENDPOINT=http://c:4318 "
	for env, want := range map[string]string{
		"":                          "",
		"SERVICE_NAME=x":            "",
		on:                          "http/protobuf",
		"TRACES_EXPORTER=otlp":      "http/protobuf",
		on + "SDK_DISABLED=TRUE":    "",
		on + "TRACES_EXPORTER=none": "",
		on + "EXPORTER_OTLP_PROTOCOL=http/json EXPORTER_OTLP_TRACES_PROTOCOL=grpc": "grpc",
		on + "EXPORTER_OTLP_PROTOCOL=http":                                         "OTEL_EXPORTER_OTLP_PROTOCOL",
		"TRACES_EXPORTER=zipkin":                                                   "OTEL_TRACES_EXPORTER",
		`EXPORTER_OTLP_ENDPOINT="http://c:4318"`:                                   "OTEL_EXPORTER_OTLP_ENDPOINT",
		on + "EXPORTER_OTLP_TRACES_ENDPOINT=c:4317":                                "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT",
	} {
		vars := map[string]string{}
		for v := range strings.FieldsSeq(env) {
			name, value, _ := strings.Cut(v, "=")
			vars["OTEL_"+name] = value
		}
		got, err := Configured(func(name string) string { return vars[name] })
		if err != nil {
			got, _, _ = strings.Cut(err.Error(), " must be")
		}
		if got != want {
			t.Errorf("%s: %q, want %q", env, got, want)
		}
	}
}

func TestOpen_libraryLog(t *testing.T) {
	collector := httptest.NewServer(http.NotFoundHandler())
	defer collector.Close()
	t.Setenv("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", collector.URL)
	t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", "Bearer canary,key=canary%zz,a canary=x")
	var log strings.Builder
	tracer, err := Open(t.Context(), Options{Logger: hclog.New(&hclog.LoggerOptions{Output: &log})})
	if err != nil {
		t.Fatal(err)
	}
	if err := tracer.Close(t.Context()); err != nil || !strings.Contains(log.String(), "parse headers") || strings.Contains(log.String(), "canary") {
		t.Errorf("%v, and the log has %q", err, log.String())
	}
}

package tracing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/go-logr/logr/funcr"
	"github.com/hashicorp/go-hclog"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"

	"example.com/belfry/fsm/model"
)

const (
	// closeTimeout is how long a stopping node waits for the collector.
	closeTimeout = 2 * time.Second
	// failurePause is the least time between two log lines about the collector.
	failurePause = time.Minute

	protocolGRPC = "grpc"
)

// Options of Open.
type Options struct {
	// Protocol is what Configured returned.
	Protocol        string
	NodeID, Version string
	Logger          hclog.Logger
}

// Configured returns the OTLP protocol that the environment asks for, or "" if
// it asks for no traces.
func Configured(getenv func(string) string) (protocol string, err error) {
	otlp := func(setting string) (name, value string) {
		if name = "OTEL_EXPORTER_OTLP_TRACES_" + setting; getenv(name) == "" {
			name = "OTEL_EXPORTER_OTLP_" + setting
		}
		return name, strings.TrimSpace(getenv(name))
	}
	exporter := strings.ToLower(strings.TrimSpace(getenv("OTEL_TRACES_EXPORTER")))
	name, endpoint := otlp("ENDPOINT")
	switch {
	case strings.EqualFold(getenv("OTEL_SDK_DISABLED"), "true"), exporter == "none", exporter == "" && endpoint == "":
		return "", nil
	case exporter != "" && exporter != "otlp":
		return "", errors.New("OTEL_TRACES_EXPORTER must be otlp or none")
	}
	// The exporters ignore an endpoint that they cannot read, and send to localhost.
	if u, err := url.Parse(endpoint); endpoint != "" && (err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https") {
		return "", fmt.Errorf("%s must be a URL without quotes, such as http://collector:4318", name)
	}
	switch name, protocol = otlp("PROTOCOL"); protocol {
	case "", "http/protobuf", "http/json", protocolGRPC:
		return cmp.Or(protocol, "http/protobuf"), nil
	}
	return "", fmt.Errorf("%s must be http/protobuf, http/json or grpc", name)
}

// Open starts to export spans as the OTEL_ variables of the process say. It does
// not wait for the collector. It takes over OpenTelemetry's logger, which the process
// shares and which would write to standard error itself.
func Open(ctx context.Context, o Options) (*Tracer, error) {
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	otel.SetLogger(funcr.New(func(_, text string) {
		o.Logger.Warn("OpenTelemetry reports an error; check the OTEL_ variables", "error", text)
	}, funcr.Options{}))
	service, err := resource.New(ctx, resource.WithAttributes(
		attribute.String("service.name", "belfry"), attribute.String("service.version", o.Version), attribute.String("service.instance.id", o.NodeID),
	), resource.WithTelemetrySDK(), resource.WithFromEnv())
	if err != nil {
		return nil, fmt.Errorf("OTEL_RESOURCE_ATTRIBUTES must be a list of name=value: %w", err)
	}
	var exporter sdk.SpanExporter
	if o.Protocol == protocolGRPC {
		exporter, err = otlptracegrpc.New(ctx)
	} else {
		exporter, err = otlptracehttp.New(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("OTLP exporter: %w", err)
	}
	logged := &loggedExporter{SpanExporter: exporter, log: o.Logger, seldom: model.Seldom[struct{}]{Pause: failurePause}}
	return newTracer(sdk.WithResource(service), sdk.WithBatcher(logged)), nil
}

// Close exports the spans that are left, unless the collector takes too long.
func (t *Tracer) Close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	err := t.provider.Shutdown(ctx)
	if ctx.Err() == nil {
		return err
	}
	return nil
}

// loggedExporter reports failures in the node's log. The SDK would pass them to a
// handler that all of the process shares.
type loggedExporter struct {
	sdk.SpanExporter
	log    hclog.Logger
	seldom model.Seldom[struct{}]
}

// ExportSpans never fails.
func (e *loggedExporter) ExportSpans(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	if err := e.SpanExporter.ExportSpans(ctx, spans); err != nil {
		if before, ok := e.seldom.Turn(struct{}{}, len(spans), time.Now()); ok {
			e.log.Warn("cannot export traces; deliveries are not affected. Check the collector and OTEL_EXPORTER_OTLP_ENDPOINT", "spans_lost", before+len(spans), "error", err)
		}
	}
	return nil
}

package node

import (
	"context"
	"os"

	"example.com/belfry/api"
	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/tracing"
)

// tracer is a *tracing.Tracer, or nil.
type tracer interface {
	api.Tracer
	dispatch.Tracer
}

// openTracer starts to export traces if the environment asks for it. A mistake
// there does not stop the node: platforms set these variables for every process.
func (n *Node) openTracer(ctx context.Context) tracer {
	protocol, err := tracing.Configured(os.Getenv)
	if err == nil && protocol == "" {
		return nil
	}
	var t *tracing.Tracer
	if err == nil {
		t, err = tracing.Open(ctx, tracing.Options{Protocol: protocol, NodeID: n.cfg.NodeID, Version: n.version, Logger: n.log})
	}
	if err != nil {
		n.log.Error("tracing is off; correct the variable and restart the node", "error", err)
		return nil
	}
	n.log.Info("exporting traces with OTLP", "protocol", protocol)
	n.closers.add("traces", func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, n.cfg.DrainTimeout/exportWaitDivisor)
		defer cancel()
		return t.Close(ctx)
	})
	return t
}

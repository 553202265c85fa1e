package upkeep

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch/report"
)

// Notices does nothing: Platform publishes all notices.
type Notices struct{}

// NewNotices returns a Notices.
func NewNotices(func() time.Time, hclog.Logger, prometheus.Registerer) *Notices { return &Notices{} }

// Notify does nothing.
func (*Notices) Notify(report.Notice) {}

// Run waits until ctx ends.
func (*Notices) Run(ctx context.Context, _ Publisher) error {
	<-ctx.Done()
	return nil
}

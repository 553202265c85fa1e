package api

import (
	"net/http"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// maxScrapes is how many answers of GET /metrics are made at once.
const maxScrapes = 4

// MetricsAccess says who may read GET /metrics.
type MetricsAccess string

// The values of MetricsAccess. The figures are those of the node, never of an
// account, but they tell how busy it is.
const (
	MetricsOpen MetricsAccess = "open" // everybody who reaches the API
	MetricsKey  MetricsAccess = "key"  // callers with admin:cluster
	MetricsOff  MetricsAccess = "off"  // nobody
)

func metricsRoutes(access MetricsAccess, gatherer prometheus.Gatherer, log hclog.Logger) []rest.Route {
	scope := rest.ScopePublic
	switch access {
	case MetricsOpen:
	case MetricsKey:
		scope = model.ScopeAdminCluster
	case MetricsOff:
		return []rest.Route{{Method: http.MethodGet, Path: rest.MetricsPath, Scope: rest.ScopePublic, Quiet: true, Handle: func(*rest.Request) error {
			return model.Errorf(model.CodeNotFound, "metrics are disabled at this address: enable them with --metrics")
		}}}
	}
	handle := func(*rest.Request) error {
		return model.Errorf(model.CodeUnavailable, "this node has no metrics")
	}
	if gatherer != nil {
		h := promhttp.HandlerFor(gatherer, promhttp.HandlerOpts{
			ErrorLog:          log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Warn}),
			ErrorHandling:     promhttp.ContinueOnError,
			EnableOpenMetrics: true,
		})
		slots := make(chan struct{}, maxScrapes)
		handle = func(r *rest.Request) error {
			select {
			case slots <- struct{}{}:
			default:
				return model.Errorf(model.CodeUnavailable, "the metrics are already being read by %d clients: try again", maxScrapes)
			}
			defer func() { <-slots }()
			h.ServeHTTP(r.Response, r.HTTP)
			return nil
		}
	}
	return []rest.Route{{Method: http.MethodGet, Path: rest.MetricsPath, Scope: scope, Quiet: true, Handle: handle}}
}

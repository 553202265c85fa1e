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

func metricsRoutes(access MetricsAccess, gatherer prometheus.Gatherer, log hclog.Logger) []rest.Route {
	scope := rest.ScopePublic
	switch access {
	case rest.MetricsOpen:
	case rest.MetricsKey:
		scope = model.ScopeAdminCluster
	case rest.MetricsOff:
		return []rest.Route{{Method: http.MethodGet, Path: rest.MetricsPath, Scope: rest.ScopePublic, Quiet: true, Handle: func(*rest.Request) error {
			return model.Errorf(model.CodeNotFound, "metrics are disabled at this address: enable them with --metrics")
		}}}
	}
	h := promhttp.HandlerFor(gatherer, promhttp.HandlerOpts{
		ErrorLog:          log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Warn}),
		ErrorHandling:     promhttp.ContinueOnError,
		EnableOpenMetrics: true,
	})
	slots := make(chan struct{}, maxScrapes)
	handle := func(r *rest.Request) error {
		select {
		case slots <- struct{}{}:
		default:
			return model.Errorf(model.CodeUnavailable, "the metrics are already being read by %d clients: try again", maxScrapes)
		}
		defer func() { <-slots }()
		h.ServeHTTP(r.Response, r.HTTP)
		return nil
	}
	return []rest.Route{{Method: http.MethodGet, Path: rest.MetricsPath, Scope: scope, Quiet: true, Handle: handle}}
}

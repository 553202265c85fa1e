package webhook

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Outcomes of token requests; the set is closed.
const (
	tokenOK      = "ok"
	tokenRefused = "refused" // the endpoint answered something else than a token
	tokenFailed  = "failed"  // there was no answer
	tokenBlocked = "blocked" // the guard refused the address
)

// metrics are the figures of the package. All label sets are closed.
type metrics struct {
	connections   *prometheus.CounterVec
	tokenRequests *prometheus.CounterVec
	blocked       prometheus.Counter
}

func newMetrics(reg prometheus.Registerer) *metrics {
	with := promauto.With(reg)
	m := &metrics{
		connections: with.NewCounterVec(prometheus.CounterOpts{
			Name: "belfry_webhook_connections_total",
			Help: "Connections used for requests to webhooks and token endpoints, by whether they were reused.",
		}, []string{"reused"}),
		tokenRequests: with.NewCounterVec(prometheus.CounterOpts{
			Name: "belfry_webhook_token_requests_total", Help: "Requests for OAuth access tokens by outcome.",
		}, []string{"outcome"}),
		blocked: with.NewCounter(prometheus.CounterOpts{
			Name: "belfry_webhook_blocked_total", Help: "Connections and URLs blocked by the egress guard.",
		}),
	}
	for _, reused := range []string{"true", "false"} {
		m.connections.WithLabelValues(reused)
	}
	for _, o := range []string{tokenOK, tokenRefused, tokenFailed, tokenBlocked} {
		m.tokenRequests.WithLabelValues(o)
	}
	return m
}

func (m *metrics) connection(reused bool) {
	m.connections.WithLabelValues(strconv.FormatBool(reused)).Inc()
}

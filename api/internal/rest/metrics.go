package rest

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// metrics are the figures of the HTTP layer. Labels are closed: the route as
// it stands in the table, the method, the class of the status. A series begins
// with its first request: most of the thousand are never used.
type metrics struct {
	requests *prometheus.CounterVec
	duration *prometheus.HistogramVec
}

// NoRoute is the label of requests that no row of the table fits.
const NoRoute = "none"

func newMetrics(reg prometheus.Registerer) *metrics {
	m := &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "belfry_http_requests_total", Help: "HTTP requests by route, method and class of status.",
		}, []string{"route", "method", "class"}),
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "belfry_http_request_duration_seconds", Help: "Duration of HTTP requests by route.",
			Buckets: []float64{.0005, .001, .002, .005, .01, .02, .05, .1, .2, .5, 1, 2, 5, 10},
		}, []string{"route"}),
	}
	if reg != nil {
		reg.MustRegister(m.requests, m.duration)
	}
	return m
}

// observe counts a request. One that got no answer, because its handler gave
// up half-way, has failed.
func (m *metrics) observe(r *Request, took time.Duration) {
	route, method := NoRoute, safeMethod(r.HTTP.Method)
	if r.Route != nil {
		route, method = r.Route.Path, r.Route.Method
	} else if method == otherMethod {
		method = "other"
	}
	class := "5xx"
	switch r.Response.status / 100 {
	case 2:
		class = "2xx"
	case 4:
		class = "4xx"
	}
	m.requests.WithLabelValues(route, method, class).Inc()
	m.duration.WithLabelValues(route).Observe(took.Seconds())
}

package api_test

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// scrape reads the series of the HTTP layer from the page: name and labels.
func scrape(t *testing.T, h *apitest.Harness) map[string]string {
	t.Helper()
	out := map[string]string{}
	for line := range strings.Lines(h.Must(t, "GET", "/metrics", "", "", 200)) {
		if series, value, ok := strings.Cut(strings.TrimSpace(line), " "); ok && strings.HasPrefix(series, "belfry_http_") {
			out[series] = value
		}
	}
	return out
}

// A series is there once it has counted, and no request makes one of its own.
func TestMetrics_closedLabels(t *testing.T) {
	t.Parallel()
	h, _ := apitest.EventsHarness(t)
	if before := scrape(t, h); len(before) != 0 {
		t.Errorf("before the first request there are %v", before)
	}
	h.Publish(t, apitest.TypeJSON, apitest.SmallestEvent, 202)
	h.Publish(t, apitest.TypeJSON, "x", 400)
	scrape(t, h)
	h.Must(t, "GET", "/subscriptions/v1/profiles", apitest.KeyManage, "", 200)
	h.Must(t, "GET", "/nowhere/"+apitest.Canary, apitest.KeyManage, "", 404)
	h.Must(t, "PATCH", apitest.EventsPath, apitest.KeyManage, "", 405)
	for range 2 {
		h.Do(t, apitest.Scenario{Method: "BREW", URL: "/" + apitest.Canary})
	}
	h.Config.Fail = model.Errorf(model.CodeUnavailable, "there is no leader right now")
	h.Must(t, "DELETE", apitest.Profiles+"/"+apitest.Canary, apitest.KeyManage, "", 503)
	after := scrape(t, h)
	for series, want := range map[string]string{
		`belfry_http_requests_total{class="2xx",method="POST",route="/events/1/events"}`:                        "1",
		`belfry_http_requests_total{class="4xx",method="POST",route="/events/1/events"}`:                        "1",
		`belfry_http_request_duration_seconds_count{route="/events/1/events"}`:                                  "2",
		`belfry_http_requests_total{class="2xx",method="GET",route="/subscriptions/1/profiles"}`:                "1",
		`belfry_http_requests_total{class="5xx",method="DELETE",route="/subscriptions/1/profiles/{profileId}"}`: "1",
		`belfry_http_requests_total{class="4xx",method="GET",route="none"}`:                                     "1",
		`belfry_http_requests_total{class="4xx",method="PATCH",route="none"}`:                                   "1",
		`belfry_http_requests_total{class="4xx",method="other",route="none"}`:                                   "2",
		`belfry_http_requests_total{class="2xx",method="GET",route="/metrics"}`:                                 "2",
	} {
		if after[series] != want {
			t.Errorf("%s is %q, want %s", series, after[series], want)
		}
	}
	routes := map[string]bool{rest.NoRoute: true}
	for _, r := range h.Router.Routes() {
		routes[r.Path] = true
	}
	label := regexp.MustCompile(`route="([^"]*)"`)
	for series := range after {
		if m := label.FindStringSubmatch(series); m == nil || !routes[m[1]] {
			t.Errorf("%s has a route that is not in the table", series)
		}
	}
}

// slowCollector gives its metrics when its gate is open.
type slowCollector chan struct{}

func (slowCollector) Describe(chan<- *prometheus.Desc)   {}
func (c slowCollector) Collect(chan<- prometheus.Metric) { <-c }

// A node without a registry answers, and so does one that is asked too often
// at once.
func TestMetrics_page(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		gate := make(chan struct{})
		h := apitest.New(t)
		h.Registry.MustRegister(slowCollector(gate))
		var wg sync.WaitGroup
		for range api.MaxScrapes {
			wg.Go(func() {
				if res := h.Do(t, apitest.Scenario{Method: "GET", URL: "/metrics"}); res.Code != 200 || !strings.HasPrefix(res.Header().Get("Content-Type"), "text/plain") {
					t.Errorf("within the limit: %d %v", res.Code, res.Header())
				}
			})
		}
		synctest.Wait()
		h.Must(t, "GET", "/metrics", "", "", 503)
		close(gate)
		wg.Wait()
		h.Must(t, "GET", "/metrics", "", "", 200)
	})
}

// logged are the levels of the access log lines since the last call.
func logged(b *bytes.Buffer) []string {
	defer b.Reset()
	var out []string
	for _, m := range regexp.MustCompile(`\[(\w+)\] *api: request: method=(\w+) path=(\S+) status=(\d+)`).FindAllStringSubmatch(b.String(), -1) {
		out = append(out, strings.Join(m[1:], " "))
	}
	return out
}

// The access log has every request at info, but probes and events that were
// taken, or refused for a time.
func TestAccessLog_levels(t *testing.T) {
	t.Parallel()
	for level, want := range map[hclog.Level][]string{
		hclog.Debug: {
			"DEBUG POST /events/1/events 202", "INFO POST /events/1/events 400", "INFO POST /events/1/events 401", "DEBUG POST /events/1/events 503", "INFO GET /events/1/events/none 404",
			"DEBUG GET /livez 200", "DEBUG GET /metrics 200", "INFO GET /subscriptions/1/profiles 200", "INFO GET /nowhere 404",
		},
		hclog.Info: {
			"INFO POST /events/1/events 400", "INFO POST /events/1/events 401", "INFO GET /events/1/events/none 404",
			"INFO GET /subscriptions/1/profiles 200", "INFO GET /nowhere 404",
		},
		hclog.Warn: nil,
	} {
		var log bytes.Buffer
		h, plane := apitest.EventsHarness(t, func(o *api.Options) { o.Logger = hclog.New(&hclog.LoggerOptions{Output: &log, Level: level}) })
		h.Publish(t, apitest.TypeJSON, apitest.SmallestEvent, 202)
		h.Publish(t, apitest.TypeJSON, "x", 400)
		h.Must(t, "POST", apitest.EventsPath, "", apitest.SmallestEvent, 401)
		plane.Fail = model.Errorf(model.CodeUnavailable, "there is no leader right now")
		h.Publish(t, apitest.TypeJSON, apitest.SmallestEvent, 503)
		plane.Fail = nil
		h.Must(t, "GET", apitest.EventsPath+"/none", apitest.KeyFull, "", 404)
		for _, url := range []string{"/livez", "/metrics", apitest.Profiles + "?size=7", "/nowhere"} {
			h.Do(t, apitest.Scenario{Method: "GET", URL: url, Key: apitest.KeyManage})
		}
		if strings.Contains(log.String(), "size=7") {
			t.Error("the log holds a query string")
		}
		if got := logged(&log); !slices.Equal(got, want) {
			t.Errorf("at %s:\n%s\nwant\n%s", level, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
}

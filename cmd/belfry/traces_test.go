package main

import (
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
)

// TestTraces: the trace of an event reaches the webhook and the collector, also in a
// retry after a restart. Without a collector nothing is passed on.
//
//test:long
func TestTraces(t *testing.T) {
	t.Parallel()
	const key, trace = "traces-test-key-0123456", "4bf92f3577b34da6a3ce929d0e0e4736"
	const parent = "00-" + trace + "-00f067aa0ba902b7-01"
	hook, collector := dispatchtest.New(t, dispatchtest.Options{}), dispatchtest.New(t, dispatchtest.Options{})
	dir, base := t.TempDir(), freeBase(t, 1)
	serve := func(endpoint string) running {
		n := start(t, dir, []string{"BELFRY_ADMIN_KEY=" + key, "OTEL_EXPORTER_OTLP_ENDPOINT=" + endpoint, "OTEL_EXPORTER_OTLP_PROTOCOL=http/json"},
			"serve", "--dev", "--bootstrap", "--node-id=n1", "--data-dir=n1", "--shutdown-delay=0s", fmt.Sprint("--api-addr=127.0.0.1:", base), fmt.Sprint("--peer-addr=127.0.0.1:", base+100))
		n.waitFor(t, "is serving")
		return n
	}
	stop := func(n running) {
		n.Signal(syscall.SIGTERM)
		if n.exit(t) != 0 {
			t.Fatal(n.out)
		}
	}
	post := func(path, media, traceparent, body string) {
		for status, n := http.StatusServiceUnavailable, 0; status >= 300; n++ {
			if status != http.StatusServiceUnavailable || n == 10_000 {
				t.Fatalf("%s: %d", path, status)
			}
			req, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, fmt.Sprint("http://127.0.0.1:", base, path), strings.NewReader(body))
			req.Header = http.Header{"Authorization": {"App " + key}, "Content-Type": {"application/" + media}, "Traceparent": {traceparent}}
			resp, err := (&http.Client{}).Do(req)
			if err != nil {
				t.Fatal(err)
			}
			resp.Body.Close()
			status = resp.StatusCode
		}
	}
	const events, plain = "/events/1/events", `{"channel":"SMS","event":"DELIVERY","payload":{}}`

	n := serve("")
	post("/subscriptions/1/subscription/SMS", "json", "", `{"subscriptionId":"s","events":[],"profile":{"profileId":"p","webhook":{"notifyUrl":"`+hook.URL+`"},"retry":{"policy":"custom","schedule":[2]}}}`)
	post(events, "json", parent, plain)
	if got := hook.Next(t).Header.Get("Traceparent"); got != "" {
		t.Errorf("traceparent %q without a collector", got)
	}
	n.waitFor(t, "new feature level")
	stop(n)

	n = serve(collector.URL)
	// The event group follows the feature level a moment later.
	for i := 0; ; i++ {
		post(events, "json", parent, plain)
		if strings.Contains(hook.Next(t).Header.Get("Traceparent"), trace) {
			break
		} else if i == 10_000 {
			t.Fatal("the trace of the post does not reach the webhook")
		}
	}
	hook.Script(dispatchtest.Answer{Status: http.StatusInternalServerError})
	post(events, "cloudevents+json", "", `{"specversion":"1.0","id":"1","source":"/s","type":"SMS.DELIVERY","data":{},"traceparent":"`+parent+`","tracestate":"a=1"}`)
	attempts := []dispatchtest.Arrival{hook.Next(t)}
	stop(n)
	n = serve(collector.URL)
	attempts = append(attempts, hook.Next(t))
	stop(n)

	var exported strings.Builder
	for _, a := range collector.Arrivals() {
		exported.WriteString(strings.ToLower(string(a.Body)))
	}
	for i, a := range attempts {
		got := strings.Split(a.Header.Get("Traceparent"), "-")
		if len(got) != 4 || got[1] != trace || a.Header.Get("Tracestate") != "a=1" || !strings.Contains(exported.String(), `"spanid":"`+got[2]) {
			t.Errorf("attempt %d: %v\nexported: %s", i+1, a.Header, &exported)
		}
	}
	if !strings.Contains(exported.String(), "post "+events) {
		t.Errorf("no span of a post: %s", &exported)
	}
}

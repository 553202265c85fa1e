package bench

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// retrier stands in for a cluster that gives up a request after a second, and repeats it after retry; 0: never.
type retrier struct {
	*bench

	retry time.Duration
	posts int
}

// RoundTrip takes a post of one event. Deliveries take longer during the outage.
func (c *retrier) RoundTrip(req *http.Request) (*http.Response, error) {
	body, _ := io.ReadAll(req.Body)
	path, delay := c.Fleet.path(c.traffic.host(c.posts)), 10*time.Millisecond
	if tr := c.receiver.tracker.Load(); tr.outage.covers(tr.now()) {
		delay *= 3
	}
	c.posts++
	var send func()
	send = func() {
		ctx, cancel := context.WithTimeout(req.Context(), time.Second)
		defer cancel()
		c.receiver.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodPost, path, bytes.NewReader(body)))
		if ctx.Err() != nil && c.retry > 0 {
			time.AfterFunc(c.retry, send)
		}
	}
	time.AfterFunc(delay, send)
	return &http.Response{StatusCode: http.StatusAccepted, Body: http.NoBody}, nil
}

func TestOutage(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		retry, drain time.Duration
		text         string
	}{{29 * time.Second, 30 * time.Second, "deliveries drained in"}, {0, maxRecovery, "did not drain"}} {
		synctest.Test(t, func(t *testing.T) {
			f := Fleet{Hosts: 100, Outage: time.Minute, OutageShare: 33}
			o := Options{Load: f.Load(), Duration: 2 * time.Second, Patience: time.Second}
			o.Rate, o.Batch, o.Connections = 10, 1, 1
			b := &bench{Options: o, receiver: newReceiver(), traffic: f.traffic(), accounts: make([]account, f.Hosts)}
			b.http = &http.Client{Transport: &retrier{bench: b, retry: tt.retry}}
			s, began := &subject{bench: b, urls: []string{""}, rounds: []Round{{}}}, time.Now()
			if err := s.measure(t.Context(), o.plan()); err != nil {
				t.Fatal(err)
			}
			var table strings.Builder
			newReport(o.Load, []*subject{s}).Table(&table)
			r, got := s.rounds[1], s.rounds[1].Outage
			if got.During.P50 != 30 || got.Draining.Max != 10 || r.Arrival.Max != 30 || got.Backlog < 160 || got.Backlog > 240 || (r.Lost == 0) != got.Drained ||
				(time.Duration(got.DrainSeconds)*time.Second-tt.drain).Abs() > 2*time.Second || time.Since(began) > f.Outage+tt.drain+4*time.Second || !strings.Contains(table.String(), tt.text) {
				t.Errorf("%+v after %s:\n%s", got, time.Since(began), &table)
			}
		})
	}
}

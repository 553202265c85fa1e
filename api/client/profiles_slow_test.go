package client

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
)

// slowNode responds after this time with the report of a test that has timed out.
type slowNode time.Duration

func (n slowNode) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case <-time.After(time.Duration(n)):
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(`{"attempt":{"error":"timeout"}}`))}, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

// A webhook that hangs is the result of a test, not a node that does not respond.
func TestTestProfile_outwaitsTheNode(t *testing.T) {
	t.Parallel()
	for after, reported := range map[time.Duration]bool{event.MaxTestTime: true, event.MaxTestTime + DefaultTimeout + time.Second: false} {
		synctest.Test(t, func(t *testing.T) {
			c, err := New(Options{BaseURLs: []string{"http://127.0.0.1:1"}, Transport: slowNode(after), AnyServer: true})
			if err != nil {
				t.Fatal(err)
			}
			if report, err := c.TestProfile(t.Context(), "p", "SMS", "DELIVERY"); (err == nil && report.Attempt.Error == "timeout") != reported {
				t.Errorf("after %s: %+v, %v", after, report, err)
			}
		})
	}
}

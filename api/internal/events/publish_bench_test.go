package events_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
)

// instantEvents takes everything and keeps nothing.
type instantEvents struct{ rest.Events }

func (instantEvents) Publish(_ context.Context, es []*event.Event) ([]event.Receipt, error) {
	return []event.Receipt{{EventID: es[0].ID, Status: event.Accepted, Deliveries: 1}}, nil
}

// BenchmarkPublish is the whole chain for one event, with the access log that
// a node has by default and with none.
func BenchmarkPublish(b *testing.B) {
	for name, level := range map[string]hclog.Level{"info": hclog.Info, "debug": hclog.Debug, "off": hclog.Off} {
		b.Run(name, func(b *testing.B) {
			h := benchHarness(b, level)
			body := `{"eventId":"e-1","channel":"SMS","event":"DELIVERY","payload":{"text":"` + strings.Repeat("x", 900) + `"}}`
			b.ReportAllocs()
			for b.Loop() {
				req := httptest.NewRequest(http.MethodPost, apitest.EventsPath, strings.NewReader(body))
				req.Header.Set("Content-Type", apitest.TypeJSON)
				req.Header.Set("Authorization", "App "+apitest.KeyFull)
				res := httptest.NewRecorder()
				h.ServeHTTP(res, req)
				if res.Code != http.StatusAccepted {
					b.Fatalf("%d\n%s", res.Code, res.Body)
				}
			}
		})
	}
}

func benchHarness(b *testing.B, level hclog.Level) *apitest.Harness {
	b.Helper()
	return apitest.New(b, func(o *api.Options) {
		o.Events = instantEvents{o.Events}
		o.Logger = hclog.New(&hclog.LoggerOptions{Output: io.Discard, Level: level})
		o.Limits.KeyRequests = 1 << 40
	})
}

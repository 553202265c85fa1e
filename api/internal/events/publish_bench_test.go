package events_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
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
			h := benchHarness(b, level, platformTypes)
			body := `{"eventId":"e-1","channel":"SMS","event":"DELIVERY","payload":{"text":"` + strings.Repeat("x", 900) + `"}}`
			b.ReportAllocs()
			for b.Loop() {
				benchPost(b, h, body)
			}
		})
	}
}

func benchHarness(b *testing.B, level hclog.Level, c *model.Catalogue) *apitest.Harness {
	b.Helper()
	return apitest.New(b, func(o *api.Options) {
		o.Events = instantEvents{o.Events}
		o.Logger = hclog.New(&hclog.LoggerOptions{Output: io.Discard, Level: level})
		o.Catalogue = func() *model.Catalogue { return c }
		o.Limits.KeyRequests = 1 << 40
	})
}

// BenchmarkPublish_validated posts an invoice with and without validation, in turns. ratio is the time with it
// divided by the time without. Nothing is stored or delivered, so a node's ratio is lower.
func BenchmarkPublish_validated(b *testing.B) {
	const schema = `{"type":"object","required":["id","items"],"properties":{"id":{"type":"string","pattern":"^in_"},
		"items":{"type":"array","items":{"type":"object","required":["sku","quantity"],"properties":{
			"sku":{"type":"string"},"name":{"type":"string","maxLength":200},"quantity":{"type":"integer","minimum":1},
			"price":{"type":"number"},"currency":{"enum":["EUR","USD"]}}}}}}`
	const item = `{"sku":"sku-20471","name":"A lamp with a green shade","quantity":2,"price":19.99,"currency":"EUR"}`
	catalogue := model.NewCatalogueAt(model.FeatureLevel, []model.ChannelSpec{{Name: "BILLING", Own: true, Events: []model.EventType{
		{Name: "plain", Schema: json.RawMessage(schema)}, {Name: "validated", Schema: json.RawMessage(schema), Validate: true},
	}}})
	for _, items := range []int{1, 10, 100} {
		b.Run(fmt.Sprintf("items=%d", items), func(b *testing.B) {
			h := benchHarness(b, hclog.Info, catalogue)
			payload := `{"id":"in_1","items":[` + strings.Repeat(item+",", items-1) + item + `]}`
			timed := func(name string) time.Duration {
				body, began := `{"event":"`+name+`","payload":`+payload+`}`, time.Now()
				benchPost(b, h, body)
				return time.Since(began)
			}
			var plain, validated time.Duration
			b.ReportAllocs()
			for b.Loop() {
				plain += timed("plain")
				validated += timed("validated")
			}
			b.ReportMetric(float64(plain)/float64(b.N), "plain-ns")
			b.ReportMetric(float64(validated)/float64(plain), "ratio")
		})
	}
}

func benchPost(b *testing.B, h *apitest.Harness, body string) {
	b.Helper()
	req := httptest.NewRequest(http.MethodPost, apitest.EventsPath, strings.NewReader(body))
	req.Header.Set("Content-Type", apitest.TypeJSON)
	req.Header.Set("Authorization", "App "+apitest.KeyFull)
	res := httptest.NewRecorder()
	h.ServeHTTP(res, req)
	if res.Code != http.StatusAccepted {
		b.Fatalf("%d\n%s", res.Code, res.Body)
	}
}

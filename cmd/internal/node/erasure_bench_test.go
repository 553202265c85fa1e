package node_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/google/uuid"
	"golang.org/x/sys/unix"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/fsm/model"
)

// BenchmarkErasure measures erasures from their request to DONE on one node. The account has so many
// events in the history, and three tenths as many pending. The steps follow each other on the same
// data, so run it with -benchtime 1x. Bytes are those that reach a block device.
func BenchmarkErasure(b *testing.B) {
	for _, records := range []int{10_000, 1_000_000} {
		b.Run(fmt.Sprint(records), func(b *testing.B) {
			c := nodetest.NewCluster(b, 1, func(cfg *config.Config) { cfg.AccountEventRate = 10_000_000 })
			all := records + records*3/10
			fillForErasure(c, records, all)
			spread := func(n, offset int) map[string]any {
				numbers := make([]string, n)
				for i := range numbers {
					numbers[i] = "+" + benchNumber(i*(all/n)+offset)
				}
				return map[string]any{"searches": numbers}
			}
			for _, step := range []struct {
				name    string
				request map[string]any
				events  int
			}{
				{"terms=1", spread(1, 0), 1},
				{"terms=200", spread(200, 1), 200},
				{"terms=1000", spread(model.MaxErasureTerms, 2), model.MaxErasureTerms},
				{"all", map[string]any{"before": time.Now()}, all * 8 / 10},
			} {
				b.Run(step.name, func(b *testing.B) { measureErasure(b, c, step.request, step.events) })
			}
		})
	}
}

func benchNumber(i int) string { return fmt.Sprintf("38591%07d", i) }

func benchReport(i int) []byte {
	return fmt.Appendf(nil, `{"messageId":%q,"to":%q,"sentAt":"2026-03-01T10:00:00.000+0000","price":{"pricePerMessage":0.01,"currency":"EUR"},`+
		`"status":{"groupId":3,"groupName":"DELIVERED","id":5,"name":"DELIVERED_TO_HANDSET","description":"Message delivered to handset"}}`, uuid.NewString(), benchNumber(i))
}

// fillForErasure records the first events as delivered, and posts the others for a paused profile.
func fillForErasure(c *nodetest.Cluster, records, all int) {
	c.TB.Helper()
	const batch = 1000
	n := c.Nodes[0]
	for i := range records {
		now, id := time.Now(), uuid.NewString()
		n.Attempts().Record(&event.Event{Account: model.DefaultAccount, ID: fmt.Sprint("e", i), Channel: "SMS", Name: "DELIVERY", ReceivedAt: now, Payload: benchReport(i)}, history.Entry{
			DeliveryID: id, ProfileID: "p", Status: event.StatusDelivered, AcceptedAt: now,
			Attempt: &event.Attempt{Attempt: 1, At: now, StatusCode: http.StatusOK, Outcome: "ok", Response: `{"ok":true}`, NodeID: "n1", WebhookID: id},
		})
		if i%batch == batch-1 {
			if err := n.Attempts().Flush(); err != nil {
				c.TB.Fatal(err)
			}
		}
	}
	c.Must(n, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "s", "events": []string{"DELIVERY"},
		"profile": map[string]any{"profileId": "p", "paused": true, "webhook": map[string]any{"notifyUrl": nodetest.NewHook(c.TB).URL}},
	})
	for from := records; from < all; from += batch {
		events := make([]map[string]any, batch)
		for i := range events {
			events[i] = map[string]any{"eventId": fmt.Sprint("e", from+i), "channel": "SMS", "event": "DELIVERY", "payload": json.RawMessage(benchReport(from + i))}
		}
		c.Must(n, http.MethodPost, "/events/1/events", events)
	}
}

func measureErasure(b *testing.B, c *nodetest.Cluster, request map[string]any, atLeast int) {
	b.Helper()
	const blockBytes = 512
	written := func() int64 {
		var u unix.Rusage
		if err := unix.Getrusage(unix.RUSAGE_SELF, &u); err != nil {
			b.Fatal(err)
		}
		return u.Oublock * blockBytes
	}
	n, cpu, bytes := c.Nodes[0], nodetest.CPUTime(), written()
	b.ResetTimer()
	var x client.Erasure
	for path := c.Must(n, http.MethodPost, erasuresPath, request).Header.Get("Location"); !erasureDone(x); time.Sleep(100 * time.Millisecond) {
		if x = nodetest.Decode[client.Erasure](b, c.Must(n, http.MethodGet, path, nil)); len(x.Problems) > 0 {
			b.Fatalf("%+v", x)
		}
	}
	if x.Events < atLeast {
		b.Errorf("%d events were erased, want %d", x.Events, atLeast)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(b.Elapsed().Seconds(), "s")
	b.ReportMetric((nodetest.CPUTime() - cpu).Seconds(), "cpu-s")
	b.ReportMetric(float64(written()-bytes)/(1<<20), "MiB-written")
	b.ReportMetric(float64(x.Events), "events")
}

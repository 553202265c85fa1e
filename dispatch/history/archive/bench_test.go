package archive

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
)

// BenchmarkRound archives delivery reports with one attempt. "record" is what the log spends on them.
func BenchmarkRound(b *testing.B) {
	const records = 20_000
	open := func(b *testing.B) *history.Log {
		b.Helper()
		log, err := history.Open(history.Options{Path: filepath.Join(b.TempDir(), "attempts.db")})
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { _ = log.Close() })
		return log
	}
	record := func(log *history.Log) {
		for i := range records {
			e := sample(fmt.Sprintf("%016x%016x", rand.Uint64(), rand.Uint64()))
			e.Payload = fmt.Appendf(nil, `{"messageId":"%d","to":"41%09d","sentAt":%q,"status":{"groupName":"DELIVERED","name":"DELIVERED_TO_HANDSET"}}`, rand.Uint64(), rand.IntN(1e9), time.Now())
			id := fmt.Sprintf("%016x%016x", rand.Uint64(), rand.Uint64())
			log.Record(e, history.Entry{
				DeliveryID: id, ProfileID: "shop", URL: "https://example.com/in", Status: event.StatusDelivered, AcceptedAt: e.ReceivedAt,
				Attempt: &event.Attempt{Attempt: 1, At: time.Now(), DurationMs: rand.Int64N(200), StatusCode: 200, Outcome: "ok", NodeID: "n1", WebhookID: id},
			})
			if i%1000 == 999 {
				_ = log.Flush() // what is lost shows in the figures
			}
		}
	}
	perRecord := func(b *testing.B) {
		b.Helper()
		b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*records), "µs/record")
	}
	b.Run("record", func(b *testing.B) {
		for log := open(b); b.Loop(); {
			record(log)
		}
		perRecord(b)
	})
	log, empty := open(b), open(b)
	record(log)
	for _, payloads := range []bool{false, true} {
		b.Run(fmt.Sprint("payloads=", payloads), func(b *testing.B) {
			size := 0
			for b.Loop() {
				to := &bucket{files: map[string][]byte{}}
				a := New(Options{
					Path: filepath.Join(b.TempDir(), "none"), Attempts: log, Unmatched: empty, Sink: to, Payloads: payloads, Logger: hclog.NewNullLogger(),
					Ready: func(context.Context) error { return nil }, Peers: func() []string { return nil }, Registerer: prometheus.NewRegistry(),
				})
				a.progress.observe()
				if _, err := a.round(b.Context(), false); err != nil {
					b.Fatal(err)
				}
				for _, body := range to.files {
					size += len(body)
				}
			}
			perRecord(b)
			b.ReportMetric(float64(size)/float64(b.N*records), "B/record")
		})
	}
}

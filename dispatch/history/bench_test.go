package history

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"net/http"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/tidwall/gjson"

	"example.com/belfry/dispatch/event"
)

func randomUUID(rng *rand.Rand) string {
	var id uuid.UUID
	for i := range id {
		id[i] = byte(rng.Uint32())
	}
	return id.String()
}

// realistic returns the i-th delivery report of 1,000 accounts, with a signed attempt that a
// web server has answered. Ids, numbers, prices, times and signatures are random.
func realistic(i int) (*event.Event, Entry) {
	rng := rand.New(rand.NewPCG(9, uint64(i)))
	account, at := rng.IntN(1000), epoch.Add(time.Duration(i)*time.Millisecond+time.Duration(rng.IntN(1e6)))
	e := &event.Event{Account: fmt.Sprint("customer-", account), ID: randomUUID(rng), GivenID: true, Channel: "SMS", Name: "DELIVERY", ReceivedAt: at}
	status := [...]string{
		`"status":{"groupId":3,"groupName":"DELIVERED","id":5,"name":"DELIVERED_TO_HANDSET","description":"Message delivered to handset"},"error":{"groupId":0,"groupName":"OK","id":0,"name":"NO_ERROR","description":"No Error","permanent":false}`,
		`"status":{"groupId":2,"groupName":"UNDELIVERABLE","id":9,"name":"UNDELIVERABLE_NOT_DELIVERED","description":"Message sent not delivered"},"error":{"groupId":1,"groupName":"HANDSET_ERRORS","id":27,"name":"EC_ABSENT_SUBSCRIBER","description":"Absent Subscriber","permanent":false}`,
		`"status":{"groupId":4,"groupName":"EXPIRED","id":15,"name":"EXPIRED_EXPIRED","description":"Message expired"},"error":{"groupId":1,"groupName":"HANDSET_ERRORS","id":6,"name":"EC_ABSENT_SUBSCRIBER_SM","description":"Absent Subscriber SM","permanent":false}`,
	}[max(0, rng.IntN(10)-7)]
	const stamp = "2006-01-02T15:04:05.000+0000"
	e.Payload = fmt.Appendf(nil, `{"bulkId":"%d","messageId":%q,"to":"%d","from":"Shop%d","sentAt":%q,"doneAt":%q,"smsCount":%d,"mccMnc":"%d","callbackData":"order=%d","price":{"pricePerMessage":0.0%d,"currency":"EUR"},%s}`,
		rng.Int64(), randomUUID(rng), 3e11+rng.Int64N(2e11), account, at.Add(-time.Duration(rng.IntN(6e10))).Format(stamp), at.Format(stamp), 1+rng.IntN(3), 20000+rng.IntN(900), rng.IntN(1e8), rng.IntN(999), status)
	id, sent := randomUUID(rng), at.Add(time.Duration(rng.IntN(1e7)))
	body, _ := Describe(e.Results(e.Payload), []*event.Event{e})
	return e, Entry{
		DeliveryID: id, ProfileID: "reports", SubscriptionIDs: []string{"sms-reports"}, URL: fmt.Sprintf("https://hooks.customer-%d.example/sms", account),
		Status: event.StatusDelivered, AcceptedAt: at.Add(time.Duration(rng.IntN(1e6))), Sent: body,
		Attempt: &event.Attempt{
			Attempt: 1, At: sent, DurationMs: rng.Int64N(300), StatusCode: 200, Outcome: "delivered", Response: `{"ok":true}`, NodeID: "n1", WebhookID: id,
			Timing: &event.Timing{FirstByteMs: float64(rng.IntN(3e5)) / 1000, Reused: true},
			RequestHeaders: []event.HeaderField{
				{Name: "Belfry-Attempt", Value: "1"},
				{Name: "Belfry-Channel", Value: "SMS"},
				{Name: "Belfry-Event", Value: "DELIVERY"},
				{Name: "Belfry-Event-Id", Value: e.ID},
				{Name: "Content-Type", Value: "application/json"},
				{Name: "User-Agent", Value: "belfry/0.3.0"},
				{Name: "Webhook-Id", Value: id},
				{Name: "Webhook-Signature", Value: "v1," + base64.StdEncoding.EncodeToString(noise(i, 32))},
				{Name: "Webhook-Timestamp", Value: strconv.FormatInt(sent.Unix(), 10)},
			},
			ResponseHeaders: []event.HeaderField{
				{Name: "Content-Length", Value: "11"}, {Name: "Content-Type", Value: "application/json"}, {Name: "Date", Value: sent.Format(http.TimeFormat)}, {Name: "Server", Value: "nginx"},
			},
		},
	}
}

// recordMany records realistic events, in batches as a node does at 1,000 a second.
func recordMany(tb testing.TB, l *Log, from, n int) {
	tb.Helper()
	for i := from; i < from+n; i++ {
		l.Record(realistic(i))
		if i%200 == 199 {
			flush(tb, l)
		}
	}
}

// BenchmarkLog_write is what a delivery report with one attempt costs, making it up included.
func BenchmarkLog_write(b *testing.B) {
	const events = 100_000
	for b.Loop() {
		l := open(b, Options{})
		recordMany(b, l, 0, events)
		must(b, l.Close())
		b.ReportMetric(float64(folderBytes(b, l))/events, "B-file/event")
	}
	b.ReportMetric(float64(b.Elapsed())/events/float64(b.N), "ns/event")
}

// BenchmarkLog_size reads a log of a million events, and of ten.
func BenchmarkLog_size(b *testing.B) {
	o := Options{Path: b.TempDir() + "/a.db", MaxBytes: 1 << 40}
	had := 0
	for _, events := range []int{1e6, 1e7} {
		b.Run(fmt.Sprint(events), func(b *testing.B) {
			l := open(b, o)
			recordMany(b, l, had, events-had)
			had = events
			must(b, l.Close())
			b.Run("open", func(b *testing.B) {
				for b.Loop() {
					must(b, open(b, o).Close())
				}
			})
			l = open(b, o)
			benchmarkReads(b, l, events)
		})
	}
}

func benchmarkReads(b *testing.B, l *Log, events int) {
	b.Helper()
	some := make([]*event.Event, 10_000)
	for i := range some {
		some[i], _ = realistic(rand.IntN(events))
	}
	find := func(account, text string) bool {
		got, err := l.Find(b.Context(), account, &event.Filter{Search: text}, event.Ref{}, 50)
		return err == nil && len(got.Hits) > 0
	}
	for _, read := range []struct {
		name string
		ok   func(e *event.Event) bool
	}{
		{"lookup", func(e *event.Event) bool { _, ok, _ := l.Lookup(e.Account, e.ID); return ok }},
		{"findNumber", func(e *event.Event) bool { return find(e.Account, gjson.GetBytes(e.Payload, "to").Str) }},
		{"findNumberAnywhere", func(e *event.Event) bool { return find(event.AnyAccount, gjson.GetBytes(e.Payload, "to").Str) }},
		{"findCommon", func(e *event.Event) bool { return find(e.Account, "EXPIRED") }},
		{"page", func(e *event.Event) bool {
			s, _ := l.Scan(e.Account, &event.Filter{}, event.Ref{}, 50)
			return len(s.Refs) == 50
		}},
	} {
		b.Run(read.name, func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				if e := some[i%len(some)]; !read.ok(e) {
					b.Fatalf("nothing for %s", e.ID)
				}
			}
			var m runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&m)
			b.ReportMetric(float64(m.HeapAlloc)/(1<<20), "MiB-heap")
		})
	}
}

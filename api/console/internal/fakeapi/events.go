package fakeapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
)

// SampleAttempts returns two failed attempts and a successful one. text appears in errors, headers and
// a response.
func SampleAttempts(text string) []event.Attempt {
	at := Now.Add(-4 * time.Minute)
	return []event.Attempt{
		{Attempt: 1, At: at, DurationMs: 3004, Outcome: "temporary", ErrorClass: "connect", Error: "connection refused " + text, NodeID: "n2", WebhookID: "d-1"},
		{
			Attempt: 2, At: at.Add(34 * time.Second), DurationMs: 1212, Outcome: "throttled", StatusCode: 503, ErrorClass: "status", Error: "the receiver answered 503", NodeID: "n2", WebhookID: "d-1",
			RequestHeaders: []event.HeaderField{
				{Name: "Authorization", Value: "Basic ***"},
				{Name: "Belfry-Attempt", Value: "2"},
				{Name: "Content-Type", Value: "application/json"},
				{Name: "Webhook-Id", Value: "d-1"},
				{Name: "Webhook-Timestamp", Value: "1795694160"},
				{Name: "X-Sig", Value: "SHA512=164b7a7bfcf819e2"},
				{Name: "X-Tenant", Value: text},
			},
			ResponseHeaders: []event.HeaderField{{Name: "Retry-After", Value: "30"}, {Name: "Set-Cookie", Value: "***"}, {Name: "X-Said", Value: text}}, HeadersCut: true,
			Timing: &event.Timing{DNSMs: 4.2, ConnectMs: 18.4, TLSMs: 41.7, FirstByteMs: 1140.2}, Response: `{"error":"overloaded ` + strings.ReplaceAll(text, `"`, `'`) + `"}`,
		},
		{
			Attempt: 3, At: at.Add(2 * time.Minute), DurationMs: 88, Outcome: "ok", StatusCode: 200, NodeID: "n1", WebhookID: "d-1",
			Timing: &event.Timing{FirstByteMs: 84.1, Reused: true}, Response: `{"ok":true}`,
		},
	}
}

// SampleEvent returns an SMS delivery report with text in its payload and as its application ID.
func SampleEvent(id, text string) event.Event {
	payload, err := json.Marshal(map[string]string{"messageId": "m-4711", "to": "41793026727", "text": text})
	if err != nil {
		panic(err)
	}
	return event.Event{
		ID: id, Channel: "SMS", Name: "DELIVERY", ApplicationID: text, EntityID: "shop", Resource: "44100", User: "ana", OrderingKey: "41793026727",
		ReceivedAt: Now.Add(-5 * time.Minute), OccurredAt: Now.Add(-6 * time.Minute), Payload: payload,
	}
}

// SampleRecord returns the record of [SampleEvent] with four deliveries: delivered, retrying, dead and
// pending. The node n3 is unreachable.
func SampleRecord(id, text string) event.Record {
	next := Now.Add(30 * time.Second)
	return event.Record{
		Event: SampleEvent(id, text), AcceptedAt: Now.Add(-5 * time.Minute), Unreachable: []string{"n3"},
		Deliveries: []event.Delivery{
			{DeliveryID: "d-1", ProfileID: "orders", SubscriptionIDs: []string{text, "all-sms"}, URL: "https://shop.example/hooks", Status: event.StatusDelivered, Attempts: SampleAttempts(text)},
			{DeliveryID: "d-2", ProfileID: text, SubscriptionIDs: []string{"crm"}, URL: "https://crm.example/in", Status: event.StatusRetrying, NextAttemptAt: &next, Attempts: SampleAttempts(text)[:1]},
			{DeliveryID: "d-3", URL: "https://once.example/" + url.PathEscape(text), Status: event.StatusDead, Attempts: SampleAttempts(text)[:2]},
			{DeliveryID: "d-4", ProfileID: "later", URL: "https://later.example/", Status: event.StatusPending},
		},
	}
}

// SummaryOf returns [SampleRecord] as an entry of a list of events.
func SummaryOf(id, text string) client.EventSummary {
	rec := SampleRecord(id, text)
	s := client.EventSummary{Event: rec.Event, AcceptedAt: rec.AcceptedAt}
	for _, d := range rec.Deliveries {
		s.Deliveries = append(s.Deliveries, client.DeliverySummary{DeliveryID: d.DeliveryID, ProfileID: d.ProfileID, URL: d.URL, Status: d.Status, Attempts: len(d.Attempts)})
	}
	return s
}

// Parts returns a response function that serves all with cursor pagination. member is the name of the
// JSON member that holds the items.
func Parts[T any](member string, all []T) func(*http.Request) any {
	return func(r *http.Request) any {
		limit, from := 50, 0
		_, _ = fmt.Sscan(r.URL.Query().Get("limit"), &limit)
		_, _ = fmt.Sscan(r.URL.Query().Get("cursor"), &from)
		end := min(from+limit, len(all))
		out := map[string]any{member: append([]T{}, all[from:end]...)}
		if end < len(all) {
			out["nextCursor"] = strconv.Itoa(end)
		}
		return out
	}
}

// Many returns the results of calling one with 0 to n-1.
func Many[T any](n int, one func(int) T) []T {
	out := make([]T, n)
	for i := range out {
		out[i] = one(i)
	}
	return out
}

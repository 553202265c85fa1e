package events_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/events"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/dispatch/event"
)

func deadOf(id, text string) client.DeadLetter {
	return client.DeadLetter{
		DeliveryID: id, ProfileID: text, SubscriptionIDs: []string{"crm"}, URL: "https://crm.example/in", AcceptedAt: fakeapi.Now.Add(-30 * time.Hour), DeadAt: fakeapi.Now.Add(-2 * time.Hour), Attempts: 14,
		Failure: event.Failure{Outcome: "temporary", StatusCode: 500, Error: "the receiver answered 500 " + text}, Event: fakeapi.SampleEvent("e-"+id, text),
	}
}

func replayOf(id, text string, state event.ReplayState) event.ReplayJob {
	j := event.ReplayJob{
		ID: id, Filter: event.DeadFilter{ProfileID: text, From: fakeapi.Now.Add(-48 * time.Hour)}, Rate: 50, State: state, CreatedAt: fakeapi.Now.Add(-time.Minute), CreatedBy: text, Total: 12_000, Replayed: 3011,
	}
	if state != event.ReplayRunning {
		j.FinishedAt = fakeapi.Now
	}
	return j
}

// tailLines are what a tail sends, as server-sent events.
func tailLines(text string) string {
	var b strings.Builder
	deliveries := 2
	line := func(e event.TailEntry) {
		d, err := json.Marshal(e)
		if err != nil {
			panic(err)
		}
		fmt.Fprintf(&b, "event: %s\ndata: %s\n\n", e.Kind, d)
	}
	b.WriteString(": keep-alive\n\n")
	for i := range 8 {
		id := fmt.Sprintf("order-%d", 4711+i)
		e := event.TailEntry{Kind: event.TailAccepted, At: fakeapi.Now.Add(time.Duration(i) * time.Second), NodeID: "n1", EventID: id, Channel: "SMS", Name: "DELIVERY", ApplicationID: text, Deliveries: &deliveries}
		line(e)
		a := fakeapi.SampleAttempts(text)[i%3]
		e.Kind, e.Deliveries, e.ProfileID, e.DeliveryID, e.Attempt = event.TailAttempt, nil, "orders", "d-1", &a
		e.Status = map[string]event.Status{"ok": event.StatusDelivered, "throttled": event.StatusRetrying, "temporary": event.StatusDead}[a.Outcome]
		line(e)
	}
	b.WriteString("event: dropped\ndata: {\"dropped\":17}\n\nevent: nodes\ndata: {\"unreachableNodes\":[\"n3\"]}\n\n")
	return b.String()
}

var sampleMatch = client.MatchReport{
	Matched: []event.MatchedSubscription{{SubscriptionID: "shop-sms", ProfileID: "orders"}, {SubscriptionID: "all-sms", ProfileID: "archive", Note: "the profile is disabled"}},
	Unmatched: []event.UnmatchedSubscription{
		{SubscriptionID: "bank-sms", ProfileID: "bank", Reasons: []string{"no criterion names the application shop", "the resource 44100 is not in its list"}},
	},
	More: true,
}

const secondUse = "/events/twice?acceptedAt=2026-11-26T12%3A00%3A00.000000005Z"

// usedTwice has two events with one id, and lists the second.
func usedTwice(f *fakeapi.API) {
	listed := fakeapi.SummaryOf("twice", "second person")
	listed.IDReused, listed.AcceptedAt = true, fakeapi.Now.Add(5)
	f.Set("GET /events/1/events", client.EventList{Events: []client.EventSummary{listed}})
	f.Set("GET /events/1/events/twice", func(r *http.Request) any {
		rec := fakeapi.SampleRecord("twice", "first person")
		if r.URL.Query().Get("acceptedAt") == listed.AcceptedAt.Format(time.RFC3339Nano) {
			rec = fakeapi.SampleRecord("twice", "second person")
			rec.AcceptedAt = listed.AcceptedAt
		}
		rec.IDReused = true
		return rec
	})
}

func eventFixtures() []consoletest.Fixture {
	return slices.Concat(searchFixtures(), oneEventFixtures(), coverageFixtures(), deadFixtures(), replayFixtures(), testEventFixtures())
}

func searchFixtures() []consoletest.Fixture {
	list := func(n int, text string, unreachable ...string) func(*fakeapi.API) {
		return func(f *fakeapi.API) {
			all := fakeapi.Many(n, func(i int) client.EventSummary { return fakeapi.SummaryOf(fmt.Sprintf("order-%d", i), text) })
			f.Set("GET /events/1/events", func(r *http.Request) any {
				out := fakeapi.Parts("events", all)(r).(map[string]any)
				out["unreachableNodes"] = unreachable
				return out
			})
		}
	}
	tail := func(text string) func(*fakeapi.API) {
		return func(f *fakeapi.API) {
			f.Set("GET /events/1/tail", fakeapi.Streamed{Lines: tailLines(text), Open: true})
		}
	}
	named := list(1, fakeapi.TextUnicode)
	return []consoletest.Fixture{
		{Screen: "/events", Path: "/events", Kind: "empty", API: list(0, ""), Want: []string{"No events yet", "curl", "Send test event"}},
		{Screen: "/events", Path: "/events?channel=SMS&profileId=orders", Kind: "nothing", API: list(0, ""), Want: []string{"No matching events", "Show all events"}},
		{Screen: "/events", Path: "/events", Kind: "one", API: list(12, "shop", "n3"), Want: []string{"order-0", "1 dead", "1 retrying", "n3", "Results may be incomplete"}},
		{Screen: "/events", Path: "/events", Kind: "many", API: list(10_000, "shop"), Want: []string{"cursor=50", "Older"}},
		{Screen: "/events", Path: "/events?cursor=9950", Kind: "end", API: list(10_000, "shop"), Want: []string{"order-9999", "No more results", "Newest"}},
		{Screen: "/events", Path: "/events", Kind: "unicode", API: named},
		{Screen: "/events", Path: "/events", Kind: "rtl", API: list(3, fakeapi.TextRTL)},
		{Screen: "/events", Path: "/events", Kind: "long", API: list(3, fakeapi.LongText)},
		{Screen: "/tail", Path: "/tail?channel=SMS&profileId=it%27s", Kind: "one", API: tail("shop"), Want: []string{`belfry tail --channel 'SMS' --profile 'it'\''s'`, "/tail/stream?channel=SMS"}},
		{Screen: "/tail", Path: "/tail", Kind: "unicode", API: tail(fakeapi.TextUnicode)},
		{Screen: "/tail", Path: "/tail", Kind: "rtl", API: tail(fakeapi.TextRTL)},
		{Screen: "/signature", Path: "/signature", Kind: "one", Want: []string{"webhook-timestamp", "whsec_"}},
	}
}

func oneEventFixtures() []consoletest.Fixture {
	const id = "order-1"
	record := func(text string) func(*fakeapi.API) {
		return func(f *fakeapi.API) {
			f.Set("GET /events/1/events/"+id, fakeapi.SampleRecord(id, text))
			f.Set("GET /subscriptions/1/profiles/orders", client.Profile{
				ProfileID: "orders", Webhook: &client.Webhook{NotifyURL: "https://shop.example/hooks", ContentType: "application/json"},
				Headers:  map[string]string{"X-Tenant": text, "X-Api-Key": "CANARY-header"},
				Security: &client.Security{AuthID: "hmac", Type: "HMAC", Credentials: &client.Credentials{SecretKey: "CANARY-secret", Algorithm: "HMAC_SHA_512", HeaderName: "X-Sig"}},
			})
		}
	}
	bare := func(f *fakeapi.API) {
		rec := event.Record{Event: fakeapi.SampleEvent("lonely", "shop")}
		f.Set("GET /events/1/events/lonely", rec)
	}
	ended := func(status event.Status) func(*fakeapi.API) {
		return func(f *fakeapi.API) {
			f.Set("GET /events/1/events/ended", event.Record{Event: fakeapi.SampleEvent("ended", "shop"), Deliveries: []event.Delivery{{DeliveryID: "d-1", ProfileID: "orders", Status: status}}})
		}
	}
	const attempt = "/events/{id}/deliveries/{delivery}/{attempt}"
	return []consoletest.Fixture{
		// What is dead may be replayed at any time, so its page goes on looking.
		{Screen: "/events/{id}", Path: "/events/ended", Kind: "dead", API: ended(event.StatusDead), Want: []string{"1 dead", "blf-poll"}},
		{Screen: "/events/{id}", Path: "/events/ended", Kind: "delivered", API: ended(event.StatusDelivered), Want: []string{"1 delivered"}, Not: []string{"blf-poll"}},
		{Screen: "/events/{id}", Path: "/events/order-1", Kind: "one", API: record("shop"), Want: []string{
			"1 dead, 1 retrying, 1 pending, 1 delivered", "Attempt 2", "34 s later", "Next attempt", `name="deliveryId" value="d-3"`, "connection refused", "blf-poll", "n3",
		}},
		{Screen: "/events/{id}", Path: "/events/twice", Kind: "id-reused", API: usedTwice, Want: []string{"first person", "the deliveries of all", "/events?q=twice"}},
		{Screen: "/events/{id}", Path: secondUse, Kind: "second-use", API: usedTwice, Want: []string{"second person", "several events", `name="back"`}, Not: []string{"first person", "deliveries of all"}},
		{Screen: "/events", Path: "/events", Kind: "id-reused", API: usedTwice, Want: []string{secondUse}},
		{Screen: attempt, Path: "/events/twice/deliveries/d-1/1", Kind: "second-use", API: usedTwice, Want: []string{"second person", secondUse}, Not: []string{"first person"}},
		{Screen: "/events/{id}", Path: "/events/lonely", Kind: "empty", API: bare, Want: []string{"No subscription matched", "/match?applicationId=shop"}, Not: []string{"blf-poll"}},
		{Screen: "/events/{id}", Path: "/events/order-1", Kind: "unicode", API: record(fakeapi.TextUnicode)},
		{Screen: "/events/{id}", Path: "/events/order-1", Kind: "rtl", API: record(fakeapi.TextRTL)},
		{Screen: "/events/{id}", Path: "/events/order-1", Kind: "long", API: record(fakeapi.LongText)},
		{Screen: attempt, Path: "/events/order-1/deliveries/d-1/2", Kind: "one", API: record("shop"), Want: []string{
			"Throttled by endpoint", "TLS handshake", "18 ms", "1.1 s", "Belfry-Attempt", `{"results":[`, "X-Tenant", "Basic " + events.Masked, "$WEBHOOK_PASSWORD", `value="SHA512=164b7a7bfcf819e2"`, "Previous attempt", "Next attempt", "overloaded",
			"Service Unavailable", "Set-Cookie", "Headers are shown as sent", "Some request or response headers",
		}, Not: []string{"CANARY"}},
		{Screen: attempt, Path: "/events/order-1/deliveries/d-1/3", Kind: "reused", API: record(fakeapi.TextRTL), Want: []string{"An existing connection was reused", "SHA512=" + events.Masked, "openssl dgst -sha512", "Headers were not stored for this attempt"}, Not: []string{"TLS handshake", "CANARY"}},
		{Screen: attempt, Path: "/events/order-1/deliveries/d-3/1", Kind: "unicode", API: record(fakeapi.TextUnicode), Want: []string{"The request was not sent", "No response received", "The TCP connection was refused or timed out", `name="deliveryId" value="d-3"`}},
		{Screen: attempt, Path: "/events/order-1/deliveries/d-1/2", Kind: "long", API: record(fakeapi.LongText)},
	}
}

func deadFixtures() []consoletest.Fixture {
	list := func(n int, text string) func(*fakeapi.API) {
		return func(f *fakeapi.API) {
			f.Set("GET /events/1/dead-letters", fakeapi.Parts("deadLetters", fakeapi.Many(n, func(i int) client.DeadLetter { return deadOf(fmt.Sprintf("d-%d", i), text) })))
			f.Set("GET /events/1/dead-letters/d-1", deadOf("d-1", text))
		}
	}
	return []consoletest.Fixture{
		{Screen: "/dead-letters", Path: "/dead-letters", Kind: "empty", API: list(0, ""), Want: []string{"No dead letters", "curl"}},
		{Screen: "/dead-letters", Path: "/dead-letters?profileId=orders", Kind: "nothing", API: list(0, ""), Want: []string{"No matching dead letters"}},
		{Screen: "/dead-letters", Path: "/dead-letters?profileId=orders&channel=SMS", Kind: "one", API: list(7, "orders"), Want: []string{
			"d-6", "Retries exhausted", "/new-replay?filter.channel=SMS&filter.profileId=orders", "/dead-letters/d-0/replay",
		}, Not: []string{"/discard-dead-letters"}},
		{Screen: "/dead-letters", Path: "/dead-letters?profileId=orders", Kind: "profile", API: list(2, "orders"), Want: []string{"/discard-dead-letters?profileId=orders"}},
		{Screen: "/discard-dead-letters", Path: "/discard-dead-letters?profileId=orders&to=2026-11-26T10:00:00Z", Kind: "one", Want: []string{"the dead letters of orders?", "or later are kept"}},
		{Screen: "/discard-dead-letters", Path: "/discard-dead-letters?all=true", Kind: "all", Want: []string{"of all destinations?", "to confirm"}},
		{Screen: "/dead-letters", Path: "/dead-letters", Kind: "behind", Want: []string{"Results may be incomplete"}, API: func(f *fakeapi.API) {
			f.Set("GET /events/1/dead-letters", client.DeadLetterList{Coverage: event.Coverage{Incomplete: true, Gaps: []event.Gap{{Reason: event.GapUnreachable, To: fakeapi.Now}}}})
		}},
		{Screen: "/dead-letters", Path: "/dead-letters", Kind: "many", API: list(10_000, "orders"), Want: []string{"cursor=50"}},
		{Screen: "/dead-letters", Path: "/dead-letters", Kind: "unicode", API: list(2, fakeapi.TextUnicode)},
		{Screen: "/dead-letters", Path: "/dead-letters", Kind: "rtl", API: list(2, fakeapi.TextRTL)},
		{Screen: "/dead-letters", Path: "/dead-letters", Kind: "long", API: list(2, fakeapi.LongText)},
		{Screen: "/dead-letters/{id}", Path: "/dead-letters/d-1", Kind: "one", API: list(1, "orders"), Want: []string{"the receiver answered 500", "m-4711", "/dead-letters/d-1/replay", "/events/e-d-1"}},
		{Screen: "/dead-letters/{id}", Path: "/dead-letters/d-1", Kind: "unicode", API: list(1, fakeapi.TextUnicode)},
		{Screen: "/dead-letters/{id}", Path: "/dead-letters/d-1", Kind: "long", API: list(1, fakeapi.LongText)},
	}
}

func replayFixtures() []consoletest.Fixture {
	list := func(n int, text string) func(*fakeapi.API) {
		return func(f *fakeapi.API) {
			states := []event.ReplayState{event.ReplayRunning, event.ReplayDone, event.ReplayCancelled}
			f.Set("GET /events/1/replays", map[string]any{"replays": fakeapi.Many(n, func(i int) event.ReplayJob { return replayOf(fmt.Sprintf("r-%d", i), text, states[i%3]) })})
			f.Set("GET /events/1/replays/r-1", replayOf("r-1", text, event.ReplayRunning))
			f.Set("GET /events/1/replays/r-2", replayOf("r-2", text, event.ReplayDone))
		}
	}
	dead := func(f *fakeapi.API) {
		f.Set("GET /events/1/dead-letters", fakeapi.Parts("deadLetters", fakeapi.Many(300, func(i int) client.DeadLetter { return deadOf(fmt.Sprintf("d-%d", i), "orders") })))
	}
	return append(catchUpFixtures(), []consoletest.Fixture{
		{Screen: "/replays", Path: "/replays", Kind: "empty", API: list(0, ""), Want: []string{"No replays yet", "curl"}},
		{Screen: "/replays", Path: "/replays", Kind: "one", API: list(3, "orders"), Want: []string{"1 replay is", "25 % done", "Cancelled", "profile orders"}},
		{Screen: "/replays", Path: "/replays", Kind: "many", API: list(event.MaxReplays, "orders")}, // the API has no more
		{Screen: "/replays", Path: "/replays", Kind: "unicode", API: list(2, fakeapi.TextUnicode)},
		{Screen: "/replays", Path: "/replays", Kind: "rtl", API: list(2, fakeapi.TextRTL)},
		{Screen: "/replays/{id}", Path: "/replays/r-1", Kind: "one", API: list(1, "orders"), Want: []string{"3\u202f011", "2 min 59 s left", "/replays/r-1/cancel", "blf-poll"}},
		{Screen: "/replays/{id}", Path: "/replays/r-2", Kind: "done", API: list(1, fakeapi.TextUnicode), Not: []string{"/cancel", "blf-poll"}},
		{Screen: "/replays/{id}/cancel", Path: "/replays/r-1/cancel", Kind: "one", API: list(1, "orders"), Want: []string{"already replayed are not affected"}},
		{Screen: "/replays/{id}/cancel", Path: "/replays/r-2/cancel", Kind: "over", API: list(1, "orders"), Want: []string{"The replay has already ended"}},
		{Screen: "/new-replay", Path: "/new-replay?filter.profileId=orders&filter.from=2026-11-25T12:00:00Z", Kind: "one", API: dead, Want: []string{"At least 200 matching dead letters", `value="2026-11-25T12:00"`, `value="100"`}},
	}...)
}

func testEventFixtures() []consoletest.Fixture {
	match := func(rep client.MatchReport) func(*fakeapi.API) {
		return func(f *fakeapi.API) { f.Set("POST /events/1/match", rep) }
	}
	odd := client.MatchReport{Unmatched: []event.UnmatchedSubscription{{SubscriptionID: fakeapi.TextUnicode, ProfileID: fakeapi.TextRTL, Reasons: []string{fakeapi.TextUnicode}}}}
	return []consoletest.Fixture{
		{Screen: "/test-event/{channel}/{event}", Path: "/test-event/SMS/INBOUND_MESSAGE", Kind: "one", Want: []string{`"test-inbound-message"`, "Publish", "/event-catalogue/SMS?event=INBOUND_MESSAGE"}},
		{Screen: "/test-event/{channel}/{event}", Path: "/test-event/BELFRY/delivery.dead", Kind: "reserved", Want: []string{"cannot be published"}, Not: []string{"Publish</button>"}},
		{Screen: "/match", Path: "/match", Kind: "empty", Want: []string{"curl"}},
		{Screen: "/match", Path: "/match?channel=SMS&event=DELIVERY&applicationId=shop", Kind: "one", API: match(sampleMatch), Want: []string{
			"2 matching subscriptions", "shop-sms", "the profile is disabled", "no criterion names the application shop", "More non-matching subscriptions",
		}},
		{Screen: "/match", Path: "/match?channel=SMS&event=DELIVERY", Kind: "unicode", API: match(odd), Want: []string{"No matching subscriptions"}},
		{Screen: "/match", Path: "/match?channel=ZALO&event=DELIVERY", Kind: "none", API: match(client.MatchReport{}), Want: []string{"has no subscriptions"}},
	}
}

// ownEventFixtures show event types that the platform has declared.
func ownEventFixtures() []consoletest.Fixture {
	own, all := fakeapi.Platform("invoice.sent", "orders/*"), fakeapi.LargePlatform()
	return []consoletest.Fixture{
		{Screen: "/events", Path: "/events", Kind: "own", API: own, Want: []string{`<option value="invoice.sent">`, `{"channel":"BILLING","event":"invoice.created","payload":{}}`}, Not: []string{"SMS", "INBOUND_MESSAGE"}},
		{Screen: "/events", Path: "/events", Kind: "many", API: all, Want: []string{"object99.action49"}},
		{Screen: "/test-event/{channel}/{event}", Path: "/test-event/BILLING/invoice.paid", Kind: "own", API: own, Want: []string{`"total": 4200`, "An invoice was paid.", "<bdi>invoice.paid</bdi>"}},
		{Screen: "/test-event/{channel}/{event}", Path: "/test-event/BILLING/orders%2FCreate", Kind: "slash", API: own, Want: []string{`action="/console/test-event/BILLING/orders%2FCreate"`}},
	}
}

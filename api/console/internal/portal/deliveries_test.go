package portal_test

import (
	"fmt"
	"html"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/portal"
	"example.com/belfry/dispatch/event"
)

const (
	searchRoute = "GET /events/1/events"
	deadRoute   = "GET /events/1/dead-letters"
)

func live() client.Profile {
	p := fakeapi.ProfileNamed("live", "https://shop.example/webhooks", "", "")
	p.Description, p.Signing = "Orders for the **shop**.\nAsk billing.", &client.ProfileSigning{Scheme: "stripe"}
	return p
}

// serve makes p the endpoint live.
func serve(f *fakeapi.API, p client.Profile) {
	staging := fakeapi.ProfileNamed("staging", "https://staging.shop.example/webhooks", "", "")
	staging.Paused = true
	s := client.Subscription{SubscriptionID: "live", Profile: fakeapi.Through("live", ""), Events: []client.EventName{{Event: "invoice.*"}, {Event: "orders/Create"}}}
	f.Set(readRoute, fakeapi.Tagged{Tag: `"v1"`, V: client.Endpoint{Profile: p, Subscriptions: []client.ChannelSubscription{{Channel: "BILLING", Subscription: s}}, TotalSubscriptions: 1}})
	f.Set("GET /subscriptions/1/profiles/live", p).Set("GET /subscriptions/1/profiles", fakeapi.Paged([]client.Profile{p, staging}))
}

// working serves the endpoint live with 20 events, which are delivered, retrying, dead and pending in turn.
// Another endpoint has had all of them.
func working(f *fakeapi.API) {
	fakeapi.Billed(f)
	serve(f, live())
	all := fakeapi.Many(20, func(i int) client.EventSummary {
		rec := fakeapi.SampleRecord(fmt.Sprint("evt_", i+1), "shop")
		rec.Channel, rec.Name, rec.Unreachable = "BILLING", []string{"invoice.paid", "invoice.created", "orders/Create"}[i%3], nil
		d := rec.Deliveries[i%4]
		d.DeliveryID, d.ProfileID, d.URL = fmt.Sprint("d-", i+1), "live", live().Webhook.NotifyURL
		if d.Status == event.StatusRetrying {
			d.Attempts = fakeapi.SampleAttempts("shop")[:2]
		}
		rec.Deliveries = []event.Delivery{{DeliveryID: "other", ProfileID: "staging", Status: event.StatusDelivered}, d}
		f.Set(searchRoute+"/"+rec.ID, rec)
		return client.EventSummary{Event: rec.Event, AcceptedAt: rec.AcceptedAt, Deliveries: []client.DeliverySummary{
			{DeliveryID: "other", ProfileID: "staging", Status: event.StatusDelivered, LastStatusCode: 299},
			{DeliveryID: d.DeliveryID, ProfileID: "live", Status: d.Status, LastStatusCode: []int{200, 503, 503, 0}[i%4]},
		}}
	})
	f.Set(searchRoute, func(r *http.Request) any {
		q := r.URL.Query()
		return fakeapi.Parts("events", slices.DeleteFunc(slices.Clone(all), func(e client.EventSummary) bool {
			return q.Has("to") || q.Has("status") && q.Get("status") != string(e.Deliveries[1].Status)
		}))(r)
	})
	f.Set("GET /events/1/replays", map[string]any{}).Set(deadRoute, client.DeadLetterList{})
}

// died makes the endpoint hold n dead letters of that age.
func died(f *fakeapi.API, n int, age time.Duration) {
	f.Set(deadRoute, func(r *http.Request) any {
		at := fakeapi.Now.Add(-age).Format(time.RFC3339)
		if q := r.URL.Query(); q.Has("to") && q.Get("to") <= at || q.Get("from") > at {
			return client.DeadLetterList{}
		}
		return fakeapi.Parts("deadLetters", slices.Repeat([]client.DeadLetter{{ProfileID: "live", Event: event.Event{Channel: "BILLING"}}}, n))(r)
	})
}

// failing is working for an endpoint that has failed for two hours. Its node has known that for a minute.
func failing(f *fakeapi.API) {
	working(f)
	died(f, 3, time.Hour)
	figures := fakeapi.Figures("live", 2400, 2100)
	figures.FailingSince, figures.Backlog = fakeapi.Now.Add(-2*time.Hour), 7
	in := event.IncidentOf(live().Webhook.NotifyURL, &fakeapi.SampleAttempts("shop")[1])
	in.Since = fakeapi.Now.Add(-time.Minute)
	f.Set(fakeapi.StatsRoute, fakeapi.StatsOf(event.Stats{Profiles: []event.ProfileStats{figures}}))
	f.Set(stateRoute, event.DestinationStates{
		Destinations: []event.DestinationState{{ProfileID: "live", Pending: 7, Failed: 9, Incident: &in}},
		Activity:     []event.Activity{{ProfileID: "live", FailingSince: figures.FailingSince}},
	})
	f.Set("GET /events/1/replays", map[string]any{"replays": []event.ReplayJob{job(event.ReplayRunning)}})
	f.Set(saveRoute, map[string]any{"changes": []client.ConfigurationChange{{DroppedDeliveries: 7}}})
}

func mainOf(t *testing.T, api *fakeapi.API, path string) string {
	t.Helper()
	_, main, _ := strings.Cut(consoletest.PortalRequest(t, consoletest.New(t, api.AsCustomer()), http.MethodGet, path).Body.String(), "<main")
	return html.UnescapeString(main)
}

var rowLink = regexp.MustCompile(`class="delivery-row" href="[^"]*delivery=d-(\d+)[^"]*"( aria-current)?`)

func TestEndpoint_deliveries(t *testing.T) {
	t.Parallel()
	for query, tt := range map[string]struct{ rows, want string }{
		"":                 {"1* 2 3 4 5 6 7 8 9 10 11 12 13 14 15", `?cursor=15" rel="next"`},
		"cursor=15":        {"16* 17 18 19 20", `data-hx-get="` + consoletest.Portal + `/endpoints/live?cursor=15&delivery=d-16&event=evt_16"`},
		"status=failed":    {"3* 7 11 15 19", "overloaded"},
		"status=retrying":  {"2* 6 10 14 18", "Next attempt"},
		"status=pending":   {"4* 8 12 16 20", "m-4711"},
		"status=delivered": {"1* 5 9 13 17", `name="deliveryId" value="d-1"`},
		"status=failed&event=evt_7&delivery=d-7&attempt=1": {"3 7* 11 15 19", "Connection refused"},
		"status=failed&event=evt_7&delivery=other":         {"3 7 11 15 19", "belongs to another endpoint"},
		"status=failed&event=gone&delivery=d-0":            {"3 7 11 15 19", "Could not load this delivery"},
	} {
		api := fakeapi.New()
		working(api)
		page := mainOf(t, api, "/endpoints/live?"+query)
		var rows []string
		for _, m := range rowLink.FindAllStringSubmatch(page, -1) {
			rows = append(rows, m[1]+strings.Replace(m[2], " aria-current", "*", 1))
		}
		if got := strings.Join(rows, " "); got != tt.rows || !strings.Contains(page, tt.want) || strings.Contains(page, ">299<") {
			t.Errorf("%q: rows %s, want %s with %q and none of another endpoint\n%s", query, got, tt.rows, tt.want, page)
		}
	}
}

// A search that has run out of time may have found nothing.
func TestEndpoint_searchCutOff(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	working(api)
	api.Set(searchRoute, func(*http.Request) any { return client.EventList{NextCursor: "x"} })
	if page := mainOf(t, api, "/endpoints/live"); !strings.Contains(page, "Choose Older") {
		t.Errorf("the page does not offer to go on:\n%s", page)
	}
}

func TestEndpoint_failing(t *testing.T) {
	t.Parallel()
	for _, held := range []int{portal.MaxFailedCounted, portal.MaxFailedCounted + 1} {
		api := fakeapi.New()
		failing(api)
		died(api, held, time.Hour)
		api.Set(fakeapi.StatsRoute, fakeapi.StatsOf(event.Stats{Profiles: []event.ProfileStats{{ProfileID: "live", DeadLetters: held, FailingSince: fakeapi.Now.Add(-2 * time.Hour)}}}))
		page := mainOf(t, api, "/endpoints/live?status=failed")
		since := regexp.MustCompile(`Failing since.{0,40}?datetime="([^"]{19})`).FindAllStringSubmatch(page, -1)
		if len(since) != 1 || since[0][1] != "2026-11-26T10:00:00" {
			t.Errorf("the page says %v", since)
		}
		if !strings.Contains(page, fmt.Sprintf(">%d deliveries have failed", held)) || strings.Count(page, `/recover"`) != 1 {
			t.Errorf("the page lacks its %d dead letters, or one way to recover them", held)
		}
	}
}

// No page of an endpoint leads into the operator's screens or uses their word.
func TestEndpoint_staysInPortal(t *testing.T) {
	t.Parallel()
	operators := regexp.MustCompile(`(href|action)="[^"]*/(profiles|subscriptions|destinations|dead-letters|replays|new-replay)\b[^"]*|>[^<]*\b(?i:profiles?|catch.up|replay|retry now)\b[^<]*`)
	for _, f := range pages().Fixtures {
		if f.Kind == "many" {
			continue
		}
		api := fakeapi.New()
		f.API(api)
		page := strings.ReplaceAll(mainOf(t, api, f.Path), "profile.disabled", "") // the name of an event type
		if found := operators.FindAllString(page, -1); found != nil {
			t.Errorf("%s (%s) has %q", f.Path, f.Kind, found)
		}
	}
}

package console

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/endpoint"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const configurationRoute = "PUT /accounts/1/configuration"

// documented is billing with a schema that has some depth.
func documented() model.ChannelSpec {
	spec := billing()
	spec.Events[0].Schema = json.RawMessage(`{"type":"object","required":["id","total"],"properties":{"id":{"type":"string","description":"The ID of the invoice."},
		"total":{"type":"integer","description":"The amount in cents."},"status":{"type":"string","enum":["open","paid"]},
		"lines":{"type":"array","items":{"type":"object","properties":{"sku":{"type":"string"}}}}}}`)
	return spec
}

// billed is a platform's customer with two endpoints.
func billed(f *fakeAPI) {
	live, staging := profileNamed("live", "https://shop.example/webhooks", "", ""), profileNamed("staging", "https://staging.shop.example/webhooks", "", "")
	live.Signing, staging.Paused = &client.ProfileSigning{Scheme: "stripe"}, true
	account{profiles: []client.Profile{live, staging}}.behind(f)
	f.set("GET /events/1/destinations", event.DestinationStates{Activity: []event.Activity{{ProfileID: "live", DeliveredAt: now}}})
	live24 := figures("live", 2400, 2388)
	live24.LastDeliveredAt = now
	f.set(statsRoute, statsOf(event.Stats{Profiles: []event.ProfileStats{live24}})).set(seriesRoute, daySeries(100))
	on := func(profile, filter string, names ...string) client.ChannelSubscription {
		s := client.ChannelSubscription{Channel: "BILLING", Subscription: client.Subscription{SubscriptionID: profile, Profile: through(profile, ""), Filter: filter}}
		for _, name := range names {
			s.Events = append(s.Events, client.EventName{Event: name})
		}
		return s
	}
	f.set("GET /subscriptions/1/subscription", fitting([]client.ChannelSubscription{on("live", "", "invoice.*", "orders/Create"), on("staging", "payload.total > 0", "invoice.paid", "invoice.sent")},
		func(q url.Values, s client.ChannelSubscription) bool {
			return s.Profile.ProfileID == q.Get("profileId")
		}))
	f.declare(builtInHidden(documented())...).set("GET /events/1/events", parts("events", many(3, func(i int) client.EventSummary {
		e := summaryOf(fmt.Sprint("evt_", 1040-i), "live")
		e.Channel, e.Name, e.Deliveries = "BILLING", "invoice.paid", e.Deliveries[i:i+1]
		d := &e.Deliveries[0]
		d.ProfileID, d.URL, d.LastStatusCode = "live", urlOf(live), []int{200, 503, 404}[i]
		return e
	})))
}

func endpointFixtures() []fixture {
	with := func(a account) func(*fakeAPI) { return a.behind }
	crowded := func(f *fakeAPI) { f.declare(manyTypes("BIG", 5000)) }
	hard := func(text string) func(*fakeAPI) {
		return func(f *fakeAPI) {
			schema, _ := json.Marshal(map[string]any{"properties": map[string]any{text: map[string]string{"description": text}}})
			called(text).behind(f.declare(model.ChannelSpec{Name: "HARD", Description: text, Events: []model.EventType{{Name: longText[:128], Description: text, Example: schema, Schema: schema}}}))
		}
	}
	const one, aType = "/endpoints/{id}", "/event-catalogue/{channel}"
	all := []fixture{
		{screen: "/endpoints", path: "/endpoints", kind: "empty", api: with(account{}), want: []string{"Add your first endpoint", "All events", `value="SMS DELIVERY"`, "Webhook notices"}},
		{screen: "/endpoints", path: "/endpoints", kind: "one", api: billed, want: []string{"https://shop.example/webhooks", "invoice.*, orders/Create", "paused"}},
		{screen: "/endpoints", path: "/endpoints", kind: "many", api: with(crowd()), want: []string{"p00049", "page 1 of 200", "SMS DELIVERY"}},
		{screen: "/new-endpoint", path: "/new-endpoint?events=BILLING+invoice.paid", kind: "one", api: billed, want: []string{`value="BILLING invoice.*"`, `value="BILLING invoice.paid" checked`}, not: []string{"invoice.sent", "SMS"}},
		{screen: "/new-endpoint", path: "/new-endpoint", kind: "many", api: crowded, want: []string{"object99.action49"}},
		{screen: one, path: "/endpoints/live", kind: "one", api: billed, want: []string{"Stripe-Signature", "WEBHOOK_SECRET", ">503<", "Resend", `value="BILLING invoice.created"`}, not: []string{"invoice.sent"}},
		{screen: one, path: "/endpoints/crm", kind: "disabled", api: with(shop()), want: []string{"This endpoint is disabled", `value="enabled"`, "Could not load recent deliveries"}},
		{screen: one + "/edit", path: "/endpoints/staging/edit", kind: "one", api: billed, want: []string{`value="BILLING invoice.sent" checked`, "its conditions also apply"}},
		{screen: one + "/signing-secret/rotate", path: "/endpoints/live/signing-secret/rotate", kind: "one", api: billed, want: []string{`href="/console/endpoints/live"`}},
		{screen: one + "/delete", path: "/endpoints/live/delete", kind: "one", api: billed, want: []string{"1 subscription"}},
		{screen: "/event-catalogue", path: "/event-catalogue", kind: "one", api: billed, want: []string{"An invoice was paid.", "?event=orders%2FCreate"}, not: []string{"invoice.sent", "SMS"}},
		{screen: "/event-catalogue", path: "/event-catalogue?q=OBJECT7.+action4&page=9", kind: "many", api: crowded, want: []string{"object7.action49", "11 entries"}, not: []string{"object8"}},
		{screen: "/event-catalogue", path: "/event-catalogue?q=nothing", kind: "nothing", want: []string{"No matching event types"}},
		{screen: aType, path: "/event-catalogue/BILLING?event=invoice.paid", kind: "one", api: billed, want: []string{"in_1", "The amount in cents.", "array of object", `<option value="live">`}},
		{screen: aType, path: "/event-catalogue/SMS?event=DELIVERY", kind: "built in", api: with(account{}), want: []string{"messageId", "<code>results</code>", "No endpoints yet"}},
		{screen: aType, path: "/event-catalogue/SMS?event=nothing", kind: "unknown", status: http.StatusNotFound},
	}
	for kind, text := range map[string]string{"unicode": textUnicode, "rtl": textRTL, "long": longText} {
		for screen, path := range map[string]string{"/endpoints": "/endpoints", one: "/endpoints/" + url.PathEscape(text), "/new-endpoint": "/new-endpoint", aType: "/event-catalogue/HARD?event=" + longText[:128]} {
			all = append(all, fixture{screen: screen, path: path, kind: kind, api: hard(text)})
		}
	}
	for i := range all {
		all[i].portal = true
	}
	return all
}

func TestEndpoint_create(t *testing.T) {
	t.Parallel()
	api := newFakeAPI()
	billed(api.set(configurationRoute, model.Errorf(model.CodeUnknownOutcome, "no answer")))
	c := newConsole(t, api)
	form := url.Values{fieldURL: {" https://a.example/token "}, "events": {"BILLING invoice.*", "BILLING invoice.paid"}}
	id := regexp.MustCompile(`name="attempted" value="(a-example-\w{8})"`).FindStringSubmatch(post(t, c, "/new-endpoint", form).Body.String())
	if id == nil {
		t.Fatal("after an unknown outcome the form lacks the ID")
	}
	form.Set(fieldAttempted, id[1])
	api.set(configurationRoute, struct{}{})
	if res := post(t, c, "/new-endpoint", form); res.Code != http.StatusTemporaryRedirect || res.Header().Get("Location") != at("/endpoints/{}/secret", id[1]) {
		t.Errorf("%d to %s", res.Code, res.Header().Get("Location"))
	}
	want := strings.ReplaceAll(`{"profiles":[{"profileId":"ID","webhook":{"notifyUrl":"https://a.example/token"}}],"subscriptions":[{"channel":"BILLING","subscriptionId":"ID","events":["invoice.*"],"profile":{"profileId":"ID"}}]}`, "ID", id[1])
	for _, call := range api.seen(configurationRoute) {
		if strings.TrimSpace(call.Body) != want {
			t.Errorf("got  %s\nwant %s", call.Body, want)
		}
	}
}

// A form that comes back has its input, and nothing was written.
func TestEndpoint_formAgain(t *testing.T) {
	t.Parallel()
	const typed, ticked = `value="https://a.example/"`, `value="BILLING orders/Create" checked`
	for name, tt := range map[string]struct {
		path, form string
		status     int
		want       []string
		not        string
	}{
		"no events":     {"/new-endpoint", "", 422, []string{typed, "Events to send: Select at least one"}, "checked"},
		"a bad URL":     {"/new-endpoint", "events=BILLING+orders/Create&find=paid", 422, []string{typed, ticked, "Endpoint URL: Is private", "invoice.created"}, "profiles[0]"},
		"a search":      {"/new-endpoint", "events=BILLING+orders/Create&find=paid&step=search", 200, []string{typed, ticked, "invoice.paid"}, "invoice.created"},
		"hidden":        {"/new-endpoint", "events=SMS+*", 422, []string{"no longer be selected"}, "checked"},
		"somebody else": {"/endpoints/live/edit", "events=BILLING+orders/Create&etag=old", 412, []string{typed, ticked, "Someone else", "invoice.*, orders/Create"}, `value="old"`},
	} {
		api := newFakeAPI()
		billed(api.set(configurationRoute, &model.Error{Code: model.CodeInvalid, Field: "profiles[0].webhook.notifyUrl", Message: "is private"}))
		form, _ := url.ParseQuery(tt.form)
		form.Set(fieldURL, "https://a.example/")
		res := post(t, newConsole(t, api), tt.path, form)
		body := res.Body.String()
		if res.Code != tt.status || strings.Contains(body, tt.not) || slices.ContainsFunc(tt.want, func(s string) bool { return !strings.Contains(body, s) }) {
			t.Errorf("%s: %d, want %d with %q and without %q\n%s", name, res.Code, tt.status, tt.want, tt.not, body)
		}
		if writes := len(api.seen("PUT")) + len(api.seen("PATCH")) + len(api.seen("DELETE")); writes > 0 && name != "a bad URL" {
			t.Errorf("%s: %d writes", name, writes)
		}
	}
}

func TestEndpoint_subscriptionsLimit(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]int{endpoint.MaxSubscriptions: http.StatusOK, endpoint.MaxSubscriptions + 1: http.StatusConflict} {
		api := newFakeAPI()
		billed(api)
		api.set("GET /subscriptions/1/subscription", paged(slices.Repeat([]client.ChannelSubscription{{Channel: "SMS"}}, n)))
		for _, page := range []string{"edit", "delete"} {
			if got := get(t, newConsole(t, api), "/endpoints/live/"+page).Code; got != want {
				t.Errorf("%s with %d subscriptions: %d, want %d", page, n, got, want)
			}
		}
	}
}

// INV console-scopes: the first entries, the first page and the actions follow the link's scopes.
func TestPortal_entries(t *testing.T) {
	t.Parallel()
	entry := regexp.MustCompile(`<span>([^<]+)</span></a></li>`)
	for want, scopes := range map[string][]model.Scope{
		"/endpoints Endpoints,Events,Event catalogue": {model.ScopeSubscriptionsRead, model.ScopeEventsRead},
		"/events Events,Event catalogue":              {model.ScopeEventsRead},
		"/event-catalogue Event catalogue":            {},
	} {
		api := newFakeAPI().asCustomer()
		billed(api)
		api.caller.Scopes = scopes
		c := newConsole(t, api)
		first := strings.TrimPrefix(askPortal(t, c, "GET", testDoor).Header().Get("Location"), testPortal)
		front, _, folded := strings.Cut(askPortal(t, c, "GET", first).Body.String(), `<details class="more advanced"><summary>Advanced`)
		var labels []string
		for _, m := range entry.FindAllStringSubmatch(front, -1) {
			labels = append(labels, m[1])
		}
		if got := first + " " + strings.Join(labels, ","); got != want || !folded {
			t.Errorf("%v: %s (Advanced folded: %v), want %s", scopes, got, folded, want)
		}
		for _, path := range []string{"/endpoints", "/endpoints/live", "/events", "/event-catalogue/BILLING?event=invoice.paid"} {
			if _, main, _ := strings.Cut(askPortal(t, c, "GET", path).Body.String(), "<main"); regexp.MustCompile(`method="post"|/new-endpoint|/edit|/delete`).MatchString(main) {
				t.Errorf("%v: %s offers a change", scopes, path)
			}
		}
	}
	if body := get(t, newConsole(t, newFakeAPI()), "/settings").Body.String(); strings.Contains(body, "Advanced") || strings.Contains(body, "/endpoints") {
		t.Error("the operator's menu has entries of the portal")
	}
}

// What the API rejects changes nothing, and a change that stops halfway says so.
func TestEndpoint_partly(t *testing.T) {
	t.Parallel()
	const update, remove = "PUT /subscriptions/1/profiles/live", "DELETE /subscriptions/1/subscription/BILLING/live"
	away := model.Errorf(model.CodeUnavailable, "try again")
	for name, tt := range map[string]struct {
		page            string
		dryRun, applied any
		updates         int
		want            string
	}{
		"rejected": {"edit", model.Errorf(model.CodeQuota, "too many"), nil, 0, "Too many"},
		"halfway":  {"edit", struct{}{}, away, 1, "Only some of your changes were saved"},
		"saved":    {"edit", struct{}{}, struct{}{}, 1, "The endpoint was saved"},
		"deletion": {"delete", nil, nil, 0, "only partly deleted"},
	} {
		api := newFakeAPI().set(update, struct{}{}).set(remove, nil).set("DELETE /subscriptions/1/profiles/live", away)
		billed(api.set(configurationRoute, func(r *http.Request) any {
			return map[bool]any{true: tt.dryRun, false: tt.applied}[r.URL.Query().Has("dryRun")]
		}))
		c := newConsole(t, api)
		version := regexp.MustCompile(`name="etag" value="(\w+)"`).FindStringSubmatch(get(t, c, "/endpoints/live/edit").Body.String())[1]
		res := post(t, c, "/endpoints/live/"+tt.page, url.Values{fieldVersion: {version}, fieldURL: {"https://a.example/"}, "events": {"BILLING *"}})
		flash, _, _ := strings.Cut(strings.TrimPrefix(res.Header().Get("Set-Cookie"), cookieFlash+"="), ".")
		told, _ := base64.RawURLEncoding.DecodeString(flash)
		if got := len(api.seen(update)); got != tt.updates || !strings.Contains(res.Body.String()+string(told), tt.want) {
			t.Errorf("%s: %d updates and %d %q, want %d and %q", name, got, res.Code, told, tt.updates, tt.want)
		}
	}
}

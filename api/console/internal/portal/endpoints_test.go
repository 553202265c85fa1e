package portal_test

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/endpoint"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/portal"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	configurationRoute = "PUT /accounts/1/configuration"
	readRoute          = "GET /subscriptions/1/endpoints/live"
	saveRoute          = "PATCH /subscriptions/1/endpoints/live"
	deleteRoute        = "DELETE /subscriptions/1/endpoints/live"
	removalRoute       = " /subscriptions/1/subscription/BILLING/eu"
	removalPath        = "/endpoints/live/conditions/BILLING/eu/delete"
)

// removable serves the subscription eu of an endpoint. Of three dead letters, one has matched it alone.
func removable(profileID string) func(*fakeapi.API) {
	return func(f *fakeapi.API) {
		failing(f)
		f.Set("GET"+removalRoute, client.Subscription{SubscriptionID: "eu", Profile: fakeapi.Through(profileID, "")}).Set("DELETE"+removalRoute, nil)
		f.Set(deadRoute, client.DeadLetterList{DeadLetters: []client.DeadLetter{
			{SubscriptionIDs: []string{"eu"}, Event: event.Event{Channel: "BILLING"}},
			{SubscriptionIDs: []string{"eu", "live"}, Event: event.Event{Channel: "BILLING"}},
			{SubscriptionIDs: []string{"eu"}, Event: event.Event{Channel: "SMS"}},
		}})
	}
}

func endpointFixtures() []consoletest.Fixture {
	with := func(a fakeapi.Account) func(*fakeapi.API) { return a.Behind }
	crowded := func(f *fakeapi.API) { f.Declare(fakeapi.ManyTypes("BIG", 5000)) }
	const one = "/endpoints/{id}"
	all := []consoletest.Fixture{
		{Screen: "/endpoints", Path: "/endpoints", Kind: "empty", API: with(fakeapi.Account{}), Want: []string{"Add your first endpoint", "All events", `value="SMS DELIVERY"`, "Webhook notices"}},
		{Screen: "/endpoints", Path: "/endpoints", Kind: "one", API: working, Want: []string{"https://shop.example/webhooks", "invoice.*, orders/Create", "paused", "Orders for the shop", "0.50 %"}},
		{Screen: "/endpoints", Path: "/endpoints", Kind: "many", API: with(fakeapi.Crowd()), Want: []string{"p00049", "page 1 of 200", "SMS DELIVERY"}},
		{Screen: "/new-endpoint", Path: "/new-endpoint?events=BILLING+invoice.paid", Kind: "one", API: fakeapi.Billed, Want: []string{`value="BILLING invoice.*"`, `value="BILLING invoice.paid" checked`}, Not: []string{"invoice.sent", "SMS"}},
		{Screen: "/new-endpoint", Path: "/new-endpoint", Kind: "many", API: crowded, Want: []string{"object99.action49"}},
		{Screen: one + "/edit", Path: "/endpoints/staging/edit", Kind: "one", API: fakeapi.Billed, Want: []string{`value="BILLING invoice.sent" checked`, "its conditions also apply", "Filter payload.total > 0"}},
		{Screen: one + "/delete", Path: "/endpoints/live/delete", Kind: "one", API: failing, Want: []string{"7 pending deliveries are dropped", "3 failed deliveries can no longer be resent"}},
		{Screen: one + "/conditions/{channel}/{subscription}/delete", Path: removalPath, Kind: "one", API: removable("live"), Want: []string{"7 pending deliveries fail", "1 failed delivery can"}},
	}
	for kind, text := range map[string]string{"unicode": fakeapi.TextUnicode, "rtl": fakeapi.TextRTL, "long": fakeapi.LongText} {
		for screen, path := range map[string]string{"/endpoints": "/endpoints", "/profiles/{id}": "/profiles/" + url.PathEscape(text) + "?tab=settings", "/new-endpoint": "/new-endpoint"} {
			all = append(all, consoletest.Fixture{Screen: screen, Path: path, Kind: kind, API: fakeapi.HardCatalogue(text)})
		}
	}
	for i := range all {
		all[i].Portal = true
	}
	return all
}

func TestEndpoint_create(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	fakeapi.Billed(api.Set(configurationRoute, model.Errorf(model.CodeUnknownOutcome, "no answer")))
	c := consoletest.New(t, api)
	form := url.Values{web.FieldURL: {" https://a.example/token "}, "description": {"a\r\nb\r\n"}, "events": {"BILLING invoice.*", "BILLING invoice.paid"}}
	id := regexp.MustCompile(`name="attempted" value="(a-example-\w{8})"`).FindStringSubmatch(consoletest.Post(t, c, "/new-endpoint", form).Body.String())
	if id == nil {
		t.Fatal("after an unknown outcome the form lacks the ID")
	}
	form.Set(portal.FieldAttempted, id[1])
	api.Set(configurationRoute, struct{}{})
	if res := consoletest.Post(t, c, "/new-endpoint", form); res.Code != http.StatusTemporaryRedirect || res.Header().Get("Location") != web.At("/profiles/{}/secret", id[1]) {
		t.Errorf("%d to %s", res.Code, res.Header().Get("Location"))
	}
	want := strings.ReplaceAll(`{"profiles":[{"profileId":"ID","description":"a\nb","webhook":{"notifyUrl":"https://a.example/token"}}],"subscriptions":[{"channel":"BILLING","subscriptionId":"ID","events":["invoice.*"],"profile":{"profileId":"ID"}}]}`, "ID", id[1])
	for _, call := range api.Seen(configurationRoute) {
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
		api := fakeapi.New()
		fakeapi.Billed(api.Set(configurationRoute, &model.Error{Code: model.CodeInvalid, Field: "profiles[0].webhook.notifyUrl", Message: "is private"}))
		form, _ := url.ParseQuery(tt.form)
		form.Set(web.FieldURL, "https://a.example/")
		res := consoletest.Post(t, consoletest.New(t, api), tt.path, form)
		body := res.Body.String()
		if res.Code != tt.status || strings.Contains(body, tt.not) || slices.ContainsFunc(tt.want, func(s string) bool { return !strings.Contains(body, s) }) {
			t.Errorf("%s: %d, want %d with %q and without %q\n%s", name, res.Code, tt.status, tt.want, tt.not, body)
		}
		if writes := len(api.Seen("PUT")) + len(api.Seen("PATCH")) + len(api.Seen("DELETE")); writes > 0 && name != "a bad URL" {
			t.Errorf("%s: %d writes", name, writes)
		}
	}
}

func TestEndpoint_subscriptionsLimit(t *testing.T) {
	t.Parallel()
	for n, want := range map[int]int{endpoint.MaxSubscriptions: http.StatusOK, endpoint.MaxSubscriptions + 1: http.StatusConflict} {
		api := fakeapi.New()
		fakeapi.Billed(api)
		api.Set(readRoute, client.Endpoint{Profile: live(), Subscriptions: slices.Repeat([]client.ChannelSubscription{{Channel: "SMS"}}, endpoint.MaxSubscriptions), TotalSubscriptions: n})
		for _, page := range []string{"edit", "delete"} {
			if got := consoletest.Get(t, consoletest.New(t, api), "/endpoints/live/"+page).Code; got != want {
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
		api := fakeapi.New().AsCustomer()
		failing(api)
		api.Caller.Scopes = scopes
		c := consoletest.New(t, api)
		first := strings.TrimPrefix(consoletest.PortalRequest(t, c, "GET", "/open?token=blfp_link1_secret").Header().Get("Location"), consoletest.Portal)
		menu, _, _ := strings.Cut(consoletest.PortalRequest(t, c, "GET", first).Body.String(), "</nav>")
		front, _, _ := strings.Cut(menu, "<h2>Advanced")
		var labels []string
		for _, m := range entry.FindAllStringSubmatch(front, -1) {
			labels = append(labels, m[1])
		}
		if got := first + " " + strings.Join(labels, ","); got != want {
			t.Errorf("%v: %s, want %s", scopes, got, want)
		}
		for _, path := range []string{"/endpoints", "/endpoints/live", "/events", "/event-catalogue/BILLING?event=invoice.paid"} {
			if _, main, _ := strings.Cut(consoletest.PortalRequest(t, c, "GET", path).Body.String(), "<main"); regexp.MustCompile(`method="post"|/new-endpoint|/edit|/delete|/recover"`).MatchString(main) {
				t.Errorf("%v: %s offers a change", scopes, path)
			}
		}
	}
	if body := consoletest.Get(t, consoletest.New(t, fakeapi.New()), "/settings").Body.String(); strings.Contains(body, "Advanced") || strings.Contains(body, "/endpoints") {
		t.Error("the operator's menu has entries of the portal")
	}
}

// INV console-endpoint-atomic. What would stop deliveries is saved only after a question.
func TestEndpoint_save(t *testing.T) {
	t.Parallel()
	const same, moved = "events=BILLING+invoice.*&events=BILLING+orders/Create", "events=SMS+CLICK"
	for name, tt := range map[string]struct {
		form    string
		pending client.ConfigurationChange
		refusal error
		// saved is a part of the one write, or empty for none.
		saved, want string
	}{
		"untouched":         {form: same + "&description=Orders+for+the+**shop**.%0D%0AAsk+billing.", want: "was saved"},
		"no description":    {form: same + "&description=", saved: `{"profile":{"description":""}}`, want: "was saved"},
		"all at once":       {form: moved + "&webhook.notifyUrl=https://a.example/", saved: `a.example.*"CLICK".*"remove":\[{"channel":"BILLING"`, want: "was saved"},
		"rejected":          {form: moved, refusal: model.Invalid("profile.description", "is too long"), saved: "CLICK", want: "Description: Is too long"},
		"pending":           {form: moved, pending: client.ConfigurationChange{DroppedDeliveries: 3}, want: "3 pending deliveries fail"},
		"too many to count": {form: moved, pending: client.ConfigurationChange{DroppedDeliveries: 3, DroppedMore: true}, want: "At least 3 pending deliveries"},
		"agreed":            {form: moved + "&drop=BILLING", pending: client.ConfigurationChange{DroppedDeliveries: 3}, saved: "remove", want: "was saved"},
		"agreed to another": {form: moved + "&drop=RCS", pending: client.ConfigurationChange{DroppedDeliveries: 1}, want: "1 pending delivery fails"},
	} {
		var writes []string
		api := fakeapi.New()
		working(api)
		api.Declare(fakeapi.Billing()).Set(saveRoute, func(r *http.Request) any {
			if r.URL.Query().Has("dryRun") {
				return map[string]any{"changes": []client.ConfigurationChange{tt.pending}}
			}
			body, _ := io.ReadAll(r.Body)
			writes = append(writes, r.Header.Get("If-Match")+string(body))
			if tt.refusal != nil {
				return tt.refusal
			}
			return struct{}{}
		})
		c := consoletest.New(t, api)
		form, _ := url.ParseQuery(tt.form + "&webhook.notifyUrl=" + live().Webhook.NotifyURL)
		form.Set(web.FieldVersion, regexp.MustCompile(`name="etag" value="(\w+)"`).FindStringSubmatch(consoletest.Get(t, c, "/endpoints/live/edit").Body.String())[1])
		res := consoletest.Post(t, c, "/endpoints/live/edit", form)
		if told := res.Body.String() + consoletest.NextMessage(res); !strings.Contains(told, tt.want) {
			t.Errorf("%s: %d without %q\n%s", name, res.Code, tt.want, told)
		}
		if tt.saved == "" && len(writes) > 0 || tt.saved != "" && (len(writes) != 1 || !regexp.MustCompile(`^"v1".*`+tt.saved).MatchString(writes[0])) {
			t.Errorf("%s: wrote %q, want %q", name, writes, tt.saved)
		}
	}
}

func TestEndpoint_delete(t *testing.T) {
	t.Parallel()
	for want, answer := range map[string]any{"The endpoint was deleted": struct{}{}, "Nothing was changed": model.Errorf(model.CodeUnavailable, "try again")} {
		api := fakeapi.New()
		working(api)
		res := consoletest.Post(t, consoletest.New(t, api.Set(deleteRoute, answer)), "/endpoints/live/delete", nil)
		if told := res.Body.String() + consoletest.NextMessage(res); !strings.Contains(told, want) || len(api.Seen("DELETE")) != len(api.Seen(deleteRoute)) {
			t.Errorf("%d without %q, after %v", res.Code, want, api.Seen("DELETE"))
		}
	}
}

// Conditions that another tab has moved to another endpoint stay there.
func TestEndpoint_removeEvents(t *testing.T) {
	t.Parallel()
	for owner, want := range map[string][2]int{"live": {http.StatusSeeOther, 1}, "staging": {http.StatusNotFound, 0}} {
		api := fakeapi.New()
		removable(owner)(api)
		res := consoletest.Post(t, consoletest.New(t, api), removalPath, nil)
		if got := [2]int{res.Code, len(api.Seen("DELETE"))}; got != want {
			t.Errorf("of %s: status and deletions are %v, want %v", owner, got, want)
		}
	}
}

// The API sorts the whole list, and the number of calls does not grow with it.
func TestEndpoints_failingFirst(t *testing.T) {
	t.Parallel()
	for subscriptions, most := range map[int]int{500: 5, 10_000: 1 + web.PageSize} {
		a := fakeapi.Account{Profiles: fakeapi.Many(500, func(i int) client.Profile {
			return fakeapi.ProfileNamed(fmt.Sprint("p", i), fmt.Sprint("https://a.example/", i), "", "")
		})}
		a.Subs = map[string][]client.Subscription{"SMS": fakeapi.Many(subscriptions, func(i int) client.Subscription {
			return client.Subscription{Events: []client.EventName{{Event: "CLICK"}}, Profile: fakeapi.Through(fmt.Sprint("p", 499-i%500), "")}
		})}
		api := fakeapi.New()
		a.Behind(api)
		api.Set(fakeapi.StatsRoute, fakeapi.StatsOf(event.Stats{Profiles: []event.ProfileStats{fakeapi.Figures("p50", 4, 1), fakeapi.Figures("p51", 1e6, 1e6-1)}}))
		body := consoletest.Get(t, consoletest.New(t, api), "/endpoints?page=2").Body.String()
		if q := api.Seen("GET /subscriptions/1/profiles")[0].Query; !strings.Contains(q, "sortBy=HEALTH") || !strings.Contains(q, "page=1") {
			t.Errorf("the list was read with %s", q)
		}
		if n := len(api.Seen("GET /subscriptions/1/subscription")); n > most || strings.Count(body, "<bdi>SMS CLICK") != web.PageSize {
			t.Errorf("%d subscriptions: %d calls for %d rows", subscriptions, n, strings.Count(body, "<bdi>SMS CLICK"))
		}
		if !strings.Contains(body, ">75.00 %<") || !strings.Contains(body, ">0.01 %<") {
			t.Error("the list lacks the error rates")
		}
	}
}

package portal_test

import (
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
	"example.com/belfry/fsm/model"
)

const configurationRoute = "PUT /accounts/1/configuration"

func endpointFixtures() []consoletest.Fixture {
	with := func(a fakeapi.Account) func(*fakeapi.API) { return a.Behind }
	crowded := func(f *fakeapi.API) { f.Declare(fakeapi.ManyTypes("BIG", 5000)) }
	const one = "/endpoints/{id}"
	all := []consoletest.Fixture{
		{Screen: "/endpoints", Path: "/endpoints", Kind: "empty", API: with(fakeapi.Account{}), Want: []string{"Add your first endpoint", "All events", `value="SMS DELIVERY"`, "Webhook notices"}},
		{Screen: "/endpoints", Path: "/endpoints", Kind: "one", API: fakeapi.Billed, Want: []string{"https://shop.example/webhooks", "invoice.*, orders/Create", "paused"}},
		{Screen: "/endpoints", Path: "/endpoints", Kind: "many", API: with(fakeapi.Crowd()), Want: []string{"p00049", "page 1 of 200", "SMS DELIVERY"}},
		{Screen: "/new-endpoint", Path: "/new-endpoint?events=BILLING+invoice.paid", Kind: "one", API: fakeapi.Billed, Want: []string{`value="BILLING invoice.*"`, `value="BILLING invoice.paid" checked`}, Not: []string{"invoice.sent", "SMS"}},
		{Screen: "/new-endpoint", Path: "/new-endpoint", Kind: "many", API: crowded, Want: []string{"object99.action49"}},
		{Screen: one, Path: "/endpoints/live", Kind: "one", API: fakeapi.Billed, Want: []string{"Stripe-Signature", "WEBHOOK_SECRET", ">503<", "Resend", `value="BILLING invoice.created"`}, Not: []string{"invoice.sent"}},
		{Screen: one, Path: "/endpoints/crm", Kind: "disabled", API: with(fakeapi.Shop()), Want: []string{"This endpoint is disabled", `value="enabled"`, "Could not load recent deliveries"}},
		{Screen: one + "/edit", Path: "/endpoints/staging/edit", Kind: "one", API: fakeapi.Billed, Want: []string{`value="BILLING invoice.sent" checked`, "its conditions also apply"}},
		{Screen: one + "/signing-secret/rotate", Path: "/endpoints/live/signing-secret/rotate", Kind: "one", API: fakeapi.Billed, Want: []string{`href="/console/endpoints/live"`}},
		{Screen: one + "/delete", Path: "/endpoints/live/delete", Kind: "one", API: fakeapi.Billed, Want: []string{"1 subscription"}},
	}
	for kind, text := range map[string]string{"unicode": fakeapi.TextUnicode, "rtl": fakeapi.TextRTL, "long": fakeapi.LongText} {
		for screen, path := range map[string]string{"/endpoints": "/endpoints", one: "/endpoints/" + url.PathEscape(text), "/new-endpoint": "/new-endpoint"} {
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
	form := url.Values{web.FieldURL: {" https://a.example/token "}, "events": {"BILLING invoice.*", "BILLING invoice.paid"}}
	id := regexp.MustCompile(`name="attempted" value="(a-example-\w{8})"`).FindStringSubmatch(consoletest.Post(t, c, "/new-endpoint", form).Body.String())
	if id == nil {
		t.Fatal("after an unknown outcome the form lacks the ID")
	}
	form.Set(portal.FieldAttempted, id[1])
	api.Set(configurationRoute, struct{}{})
	if res := consoletest.Post(t, c, "/new-endpoint", form); res.Code != http.StatusTemporaryRedirect || res.Header().Get("Location") != web.At("/endpoints/{}/secret", id[1]) {
		t.Errorf("%d to %s", res.Code, res.Header().Get("Location"))
	}
	want := strings.ReplaceAll(`{"profiles":[{"profileId":"ID","webhook":{"notifyUrl":"https://a.example/token"}}],"subscriptions":[{"channel":"BILLING","subscriptionId":"ID","events":["invoice.*"],"profile":{"profileId":"ID"}}]}`, "ID", id[1])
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
		api.Set("GET /subscriptions/1/subscription", fakeapi.Paged(slices.Repeat([]client.ChannelSubscription{{Channel: "SMS"}}, n)))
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
		fakeapi.Billed(api)
		api.Caller.Scopes = scopes
		c := consoletest.New(t, api)
		first := strings.TrimPrefix(consoletest.PortalRequest(t, c, "GET", "/open?token=blfp_link1_secret").Header().Get("Location"), consoletest.Portal)
		front, _, folded := strings.Cut(consoletest.PortalRequest(t, c, "GET", first).Body.String(), `<details class="more advanced"><summary>Advanced`)
		var labels []string
		for _, m := range entry.FindAllStringSubmatch(front, -1) {
			labels = append(labels, m[1])
		}
		if got := first + " " + strings.Join(labels, ","); got != want || !folded {
			t.Errorf("%v: %s (Advanced folded: %v), want %s", scopes, got, folded, want)
		}
		for _, path := range []string{"/endpoints", "/endpoints/live", "/events", "/event-catalogue/BILLING?event=invoice.paid"} {
			if _, main, _ := strings.Cut(consoletest.PortalRequest(t, c, "GET", path).Body.String(), "<main"); regexp.MustCompile(`method="post"|/new-endpoint|/edit|/delete`).MatchString(main) {
				t.Errorf("%v: %s offers a change", scopes, path)
			}
		}
	}
	if body := consoletest.Get(t, consoletest.New(t, fakeapi.New()), "/settings").Body.String(); strings.Contains(body, "Advanced") || strings.Contains(body, "/endpoints") {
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
		api := fakeapi.New().Set(update, struct{}{}).Set(remove, nil).Set("DELETE /subscriptions/1/profiles/live", away)
		fakeapi.Billed(api.Set(configurationRoute, func(r *http.Request) any {
			return map[bool]any{true: tt.dryRun, false: tt.applied}[r.URL.Query().Has("dryRun")]
		}))
		c := consoletest.New(t, api)
		version := regexp.MustCompile(`name="etag" value="(\w+)"`).FindStringSubmatch(consoletest.Get(t, c, "/endpoints/live/edit").Body.String())[1]
		res := consoletest.Post(t, c, "/endpoints/live/"+tt.page, url.Values{web.FieldVersion: {version}, web.FieldURL: {"https://a.example/"}, "events": {"BILLING *"}})
		told := consoletest.NextMessage(res)
		if got := len(api.Seen(update)); got != tt.updates || !strings.Contains(res.Body.String()+told, tt.want) {
			t.Errorf("%s: %d updates and %d %q, want %d and %q", name, got, res.Code, told, tt.updates, tt.want)
		}
	}
}

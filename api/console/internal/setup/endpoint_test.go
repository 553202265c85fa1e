package setup_test

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

const (
	ordersEndpoint   = "/endpoints/orders-hook"
	ordersConditions = ordersEndpoint + "/conditions/SMS/orders-sms"
)

func endpointFixtures() (out []consoletest.Fixture) {
	const conditions, crumb = "/endpoints/{endpoint}/conditions/{channel}/{id}", `/endpoints/orders-hook"><bdi>hooks.shop.example<`
	for _, f := range []consoletest.Fixture{
		{Screen: "/new-polling-endpoint", Path: "/new-polling-endpoint", Want: []string{`value="PULL" checked`, "Add endpoint"}},
		{Screen: "/endpoints/{id}/settings", Path: ordersEndpoint + "/settings", Want: []string{crumb, "Advanced settings", "X-Source"}},
		{Screen: "/endpoints/{endpoint}/new-conditions", Path: ordersEndpoint + "/new-conditions?channel=SMS", Want: []string{crumb, `name="useProfile" value="orders-hook"`}},
		{Screen: conditions, Path: ordersConditions, Want: []string{crumb, "ShopSender", "Remove events"}},
	} {
		f.Kind, f.API, f.Portal = "one", fakeapi.Shop().Behind, true
		out = append(out, f)
	}
	return out
}

// Each form below an endpoint makes its change and leads back to an endpoint.
func TestEndpoint_forms(t *testing.T) {
	t.Parallel()
	const saved = "/profiles/orders-hook?tab=settings"
	const subscription = "/subscriptions/1/subscription/SMS"
	for _, tc := range []struct {
		path            string
		typed           url.Values
		route, sent, to string
	}{
		{"/new-polling-endpoint", url.Values{"profileId": {"night"}}, "POST /subscriptions/1/profiles", `"delivery":"PULL"`, "/endpoints/night/edit"},
		{ordersEndpoint + "/settings", url.Values{"description": {"For **orders**"}}, "PUT /subscriptions/1/profiles/orders-hook", `{"description":"For **orders**"}`, saved},
		{ordersEndpoint + "/new-conditions?channel=SMS", url.Values{"users": {"ana"}, "name": {"Ana"}}, "POST " + subscription, `"profileId":"orders-hook"`, saved},
		{ordersConditions, url.Values{"filter": {"payload.ok"}}, "PUT " + subscription + "/orders-sms", `"filter":"payload.ok"`, saved},
		{ordersConditions, url.Values{"useProfile": {"crm"}}, "PUT " + subscription + "/orders-sms", `"profileId":"crm"`, "/profiles/crm?tab=settings"},
	} {
		api := fakeapi.New()
		fakeapi.Shop().Behind(api)
		c := consoletest.New(t, api.Set(tc.route, client.Profile{ProfileID: "night"}))
		form := consoletest.FormValues(t, consoletest.Get(t, c, tc.path).Body.String(), "")
		maps.Copy(form, tc.typed)
		consoletest.WantRedirect(t, consoletest.Post(t, c, tc.path, form), "/console"+tc.to)
		if calls := api.Seen(tc.route); len(calls) != 1 || !strings.Contains(calls[0].Body, tc.sent) {
			t.Errorf("%s: %s got %+v, want %s", tc.path, tc.route, calls, tc.sent)
		}
	}
}

// A rejected form keeps its place below the endpoint.
func TestEndpoint_rejected(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	fakeapi.Shop().Behind(api)
	api.Set("PUT /subscriptions/1/profiles/orders-hook", model.Invalid("description", "is too long")).Set("PUT /subscriptions/1/subscription/SMS/orders-sms", model.Invalid("filter", "is no expression"))
	for path, field := range map[string]string{ordersEndpoint + "/settings": "description", ordersConditions: "filter"} {
		status, page := consoletest.Submit(t, api, path, url.Values{field: {"x"}})
		if status != http.StatusUnprocessableEntity || consoletest.FieldErrors(page, field) == "" || !strings.Contains(page, `href="/console`+ordersEndpoint+`">Cancel`) {
			t.Errorf("%s: %d\n%s", path, status, page)
		}
	}
}

// More matching subscriptions than one page has are no reason to say that profiles are missing.
func TestHierarchy_allProfilesShown(t *testing.T) {
	t.Parallel()
	shop := fakeapi.Shop()
	for i := range model.MaxPageSize + 1 {
		shop.Subs["SMS"] = append(shop.Subs["SMS"], client.Subscription{SubscriptionID: fmt.Sprint("bulk-", i), Profile: fakeapi.Through("calls", "")})
	}
	api := fakeapi.New()
	shop.Behind(api)
	if page := consoletest.Get(t, consoletest.New(t, api), "/hierarchy?q=bulk").Body.String(); !strings.Contains(page, "Profile calls") || strings.Contains(page, "are not shown") {
		t.Error(page)
	}
}

func TestEndpoint_takenID(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	fakeapi.Shop().Behind(api)
	api.Set("POST /subscriptions/1/profiles", &model.Error{Code: model.CodeExists, Field: "profileId", Message: "this id is already in use: choose another one"})
	if _, page := consoletest.Submit(t, api, "/new-polling-endpoint", url.Values{"profileId": {"crm"}}); !strings.Contains(consoletest.FieldErrors(page, "profileId"), "already in use") {
		t.Error(page)
	}
}

// Another tab may have moved the conditions, or deleted the endpoint that they are to move to.
func TestEndpoint_conditionsElsewhere(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	fakeapi.Shop().Behind(api)
	consoletest.WantRedirect(t, consoletest.Get(t, consoletest.New(t, api), "/endpoints/crm/conditions/SMS/orders-sms"), "/console"+ordersConditions)
	api.Set("PUT /subscriptions/1/subscription/SMS/orders-sms", model.Invalid("profile.profileId", "this id is unknown: correct it, or create it first"))
	if _, page := consoletest.Submit(t, api, ordersConditions, url.Values{"useProfile": {"gone"}}); !strings.Contains(consoletest.FieldErrors(page, "useProfile"), "is unknown") {
		t.Error(page)
	}
}

// INV console-endpoint-group.
func TestEndpoint_group(t *testing.T) {
	t.Parallel()
	const create, replace = "POST /subscriptions/1/subscription/SMS", "PUT /subscriptions/1/subscription/SMS/orders-sms"
	const conditions, best = ordersEndpoint + "/new-conditions?channel=SMS", model.RoutingBest
	for _, tc := range []struct {
		name, path, route string
		routing           model.Routing
		typed             url.Values
		stored, want      string
	}{
		{"new", conditions, create, best, nil, "", "orders-hook"},
		{"new, before the routing changes", conditions, create, model.RoutingAll, nil, "", "orders-hook"},
		{"typed", conditions, create, best, url.Values{"subscriptionGroupId": {"app"}}, "", "app"},
		{"an operator's", "/new-subscription?channel=SMS&useProfile=crm", create, best, nil, "", ""},
		{"stored without one", ordersConditions, replace, best, url.Values{"users": {"ana"}}, "", ""},
		{"cleared", ordersConditions, replace, best, url.Values{"subscriptionGroupId": {""}}, "app", "orders-hook"},
		{"moved", ordersConditions, replace, best, url.Values{"useProfile": {"crm"}}, "orders-hook", "crm"},
		{"moved within a shared group", ordersConditions, replace, best, url.Values{"useProfile": {"crm"}}, "app", "app"},
	} {
		api := fakeapi.New()
		fakeapi.Shop().Behind(api)
		api.Caller.Routing = tc.routing
		api.Set("GET /subscriptions/1/subscription/SMS/orders-sms", client.Subscription{
			SubscriptionID: "orders-sms", SubscriptionGroupID: tc.stored, Profile: client.Profile{ProfileID: "orders-hook"},
		})
		c := consoletest.New(t, api.Set(tc.route, client.Refs{}))
		form := consoletest.FormValues(t, consoletest.Get(t, c, tc.path).Body.String(), "")
		maps.Copy(form, tc.typed)
		consoletest.Post(t, c, tc.path, form)
		if got, _ := fakeapi.BodyOf(t, api, tc.route)["subscriptionGroupId"].(string); got != tc.want {
			t.Errorf("%s: the group is %q, want %q", tc.name, got, tc.want)
		}
	}
}

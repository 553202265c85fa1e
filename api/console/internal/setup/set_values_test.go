package setup_test

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

// controls returns the named controls of a page, and whether each is in view: not of type hidden, not
// in a closed section and, for pull, not in a part that the style sheet hides.
func controls(t *testing.T, page string, pull bool) map[string]bool {
	t.Helper()
	doc, err := html.Parse(strings.NewReader(page[strings.Index(page, "<main"):]))
	if err != nil {
		t.Fatal(err)
	}
	attr := func(n *html.Node, name string) (string, bool) {
		if i := slices.IndexFunc(n.Attr, func(a html.Attribute) bool { return a.Key == name }); i >= 0 {
			return n.Attr[i].Val, true
		}
		return "", false
	}
	found := map[string]bool{}
	for n := range doc.Descendants() {
		name, named := attr(n, "name")
		if !named || n.Data == "button" {
			continue
		}
		kind, _ := attr(n, "type")
		found[name] = kind != "hidden"
		for up := range n.Ancestors() {
			class, _ := attr(up, "class")
			_, open := attr(up, "open")
			_, set := attr(up, "data-set")
			forPush := strings.Contains(class, "push-only") || strings.Contains(class, "retries") && name != "retry.maxAge"
			if up.Data == "details" && !open || pull && forPush && !set {
				found[name] = false
			}
		}
	}
	return found
}

func inView(controls map[string]bool) string {
	maps.DeleteFunc(controls, func(_ string, shown bool) bool { return !shown })
	return strings.Join(slices.Sorted(maps.Keys(controls)), " ")
}

// customerPage opens a page of the portal.
func customerPage(t *testing.T, api *fakeapi.API, path string) string {
	t.Helper()
	res := consoletest.PortalRequest(t, consoletest.New(t, api.AsCustomer()), "GET", path)
	if res.Code != http.StatusOK {
		t.Fatalf("%s: %d\n%s", path, res.Code, res.Body)
	}
	return res.Body.String()
}

// withProfile serves the profile p as the API shows one without settings, and then with members.
func withProfile(t *testing.T, members string) *fakeapi.API {
	t.Helper()
	p := client.Profile{
		ProfileID: "p", Webhook: &client.Webhook{NotifyURL: "https://x.example", ContentType: model.DefaultContentType}, Ordering: string(model.OrderingNone),
		MaxBucketSize: model.DefaultMaxBucketSize, WindowSize: model.DefaultWindowSize, ConnectTimeout: model.DefaultConnectTimeoutMs, ReadTimeout: model.DefaultReadTimeoutMs,
	}
	if err := json.Unmarshal([]byte("{"+members+"}"), &p); err != nil {
		t.Fatal(err)
	}
	api, _ := fakeapi.WithShop()
	return api.Set("GET /subscriptions/1/profiles/p", p).Set("PUT /subscriptions/1/profiles/p", p)
}

// profileSettings has a value for each field of the profile's form.
var profileSettings = map[string]string{
	"description": `"description":"d"`, "enabled": `"enabled":false`, "delivery": `"delivery":"PULL"`, "headers": `"headers":{"A":"1"}`,
	"webhook.notifyUrl": `"webhook":{"notifyUrl":"https://y.example"}`, "webhook.contentType": `"webhook":{"contentType":"application/xml"}`,
	"securityMode": `"security":{"authId":"a"}`, "useSecurity": `"security":{"authId":"a"}`,
	"retry.policy": `"retry":{"policy":"standard"}`, "retry.schedule": `"retry":{"policy":"custom","schedule":[5]}`,
	"retry.maxAttempts": `"retry":{"policy":"infobip","maxAttempts":3}`, "retry.maxAge": `"retry":{"policy":"infobip","maxAge":60}`,
	"connectTimeout": `"connectTimeout":500`, "readTimeout": `"readTimeout":2000`, "responseRegex": `"responseRegex":"200"`, "responseBodyRegex": `"responseBodyRegex":"ok"`,
	"rateLimit": `"rateLimit":5`, "windowSize": `"windowSize":50`, "maxBucketSize": `"maxBucketSize":1`, "ordering": `"ordering":"STRICT"`,
	"transform": `"transform":"payload"`, "envelope": `"envelope":"NONE"`, "formStyle": `"formStyle":"JSON"`, "computedHeaders": `"computedHeaders":{"A":"event.event"}`,
	"userAgent": `"userAgent":"Shop/1"`, "headerPrefix": `"headerPrefix":"Shop-"`,
	"signing.scheme": `"signing":{"scheme":"stripe"}`, "signing.header": `"signing":{"scheme":"standard","header":"X-Signed"}`,
	"clientCertificateId": `"clientCertificateId":"c"`, "enabledSSLProtocols": `"enabledSSLProtocols":["TLSv1.3"]`, "caCertificates": `"caCertificates":"-----BEGIN CERTIFICATE-----"`,
}

const settingsPath = "/endpoints/p/settings"

func TestProfileForm_commonFirst(t *testing.T) {
	t.Parallel()
	const common = "description enabled headers securityMode useSecurity webhook.notifyUrl"
	if got := inView(controls(t, customerPage(t, withProfile(t, ""), settingsPath), false)); got != common {
		t.Errorf("a customer sees %s", got)
	}
	if got := inView(controls(t, consoletest.Get(t, consoletest.New(t, withProfile(t, "")), "/profiles/p/edit").Body.String(), false)); got != "delivery "+common {
		t.Errorf("an operator sees %s", got)
	}
	// What the platform gives every profile is a default too, and what differs from that is not.
	api := withProfile(t, `"userAgent":"Northwind/1.0","signing":{"scheme":"standard"}`)
	api.Set("GET "+defaultsRoute, client.ProfileDefaults{UserAgent: "Northwind/1.0", Signing: &client.ProfileSigning{Scheme: "stripe"}})
	if shown := controls(t, customerPage(t, api, settingsPath), false); shown["userAgent"] || !shown["signing.scheme"] {
		t.Errorf("with the platform's defaults a customer sees %s", inView(shown))
	}
}

// INV console-set-values-shown, for every field of a profile.
func TestProfileForm_setValues(t *testing.T) {
	t.Parallel()
	valueless := []string{"csrf", "etag", "profileId", "signing.secret", "caFile"}
	for name := range controls(t, customerPage(t, withProfile(t, ""), settingsPath), false) {
		if profileSettings[name] == "" && !slices.Contains(valueless, name) {
			t.Errorf("profileSettings lacks %s", name)
		}
	}
	for name, member := range profileSettings {
		for _, mode := range []string{"", `,"delivery":"PULL"`} {
			api := withProfile(t, member+mode)
			page := customerPage(t, api, settingsPath)
			if !controls(t, page, mode != "")[name] {
				t.Errorf("%s is not in view with %s", name, member+mode)
			}
			form := consoletest.FormValues(t, page, "")
			form.Set("description", "new")
			consoletest.Post(t, consoletest.New(t, withOperator(api)), settingsPath, form)
			if calls := api.Seen("PUT "); len(calls) != 1 || strings.TrimSpace(calls[0].Body) != `{"description":"new"}` {
				t.Errorf("saving a description beside %s sends %v", member+mode, calls)
			}
		}
	}
}

// A field with an error is in view without scripts.
func TestProfileForm_errorsInView(t *testing.T) {
	t.Parallel()
	for _, name := range append(slices.Collect(maps.Keys(profileSettings)), "signing.secret") {
		api := withProfile(t, "").Set("PUT /subscriptions/1/profiles/p", model.Invalid(name, "is wrong"))
		if _, page := consoletest.Submit(t, api, settingsPath, url.Values{"description": {"new"}}); !controls(t, page, false)[name] {
			t.Errorf("the error at %s is not in view", name)
		}
	}
}

// withOperator undoes [fakeapi.API.AsCustomer].
func withOperator(api *fakeapi.API) *fakeapi.API {
	api.Caller = fakeapi.New().Caller
	return api
}

// withSubscription serves the subscription s of a channel, with members. BILLING is the platform's own.
func withSubscription(t *testing.T, channel, members string) (api *fakeapi.API, path string) {
	t.Helper()
	s := client.Subscription{SubscriptionID: "s", Events: []client.EventName{}, Profile: client.Profile{ProfileID: "live"}}
	if err := json.Unmarshal([]byte("{"+members+"}"), &s); err != nil {
		t.Fatal(err)
	}
	api = fakeapi.New()
	fakeapi.Billed(api)
	route := " /subscriptions/1/subscription/" + channel + "/s"
	return api.Set("GET"+route, s).Set("PUT"+route, s), "/endpoints/live/conditions/" + channel + "/s"
}

func conditionsIn(t *testing.T, page string) string {
	t.Helper()
	shown := controls(t, page, false)
	maps.DeleteFunc(shown, func(name string, _ bool) bool {
		return slices.Contains([]string{"events", "find", "name", "useProfile", "allAccounts"}, name)
	})
	return strings.ReplaceAll(inView(shown), "criteria.", "")
}

func TestConditions_byChannel(t *testing.T) {
	t.Parallel()
	const all, inbound = "applicationId callsConfigurationId entityId filter resources subscriptionGroupId users", "applicationId callsConfigurationId entityId filter keywords resources subscriptionGroupId users"
	for channel, want := range map[string]struct{ customer, operator string }{
		"BILLING":            {"filter", all},
		"SMS":                {"applicationId entityId filter keywords resources users", inbound},
		"EMAIL":              {"applicationId entityId filter resources users", all},
		"VOICE_VIDEO":        {"applicationId callsConfigurationId entityId filter resources users", all},
		model.ChannelNotices: {"filter", "filter subscriptionGroupId"},
	} {
		api, path := withSubscription(t, channel, `"subscriptionGroupId":"live"`)
		if got := conditionsIn(t, consoletest.Get(t, consoletest.New(t, api), path).Body.String()); got != want.operator {
			t.Errorf("%s asks an operator for %s", channel, got)
		}
		if got := conditionsIn(t, customerPage(t, api, path)); got != want.customer {
			t.Errorf("%s asks a customer for %s", channel, got)
		}
	}
}

// INV console-set-values-shown, for every condition that a channel's form does not offer.
func TestConditions_setValues(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		field, member string
		shown         bool
	}{
		{"criteria.applicationId", `"criteria":[{"applicationId":"a"}]`, true},
		{"criteria.entityId", `"criteria":[{"entityId":"e"}]`, true},
		{"criteria.callsConfigurationId", `"criteria":[{"applicationId":"a"},{"callsConfigurationId":"c"}]`, true},
		{"criteria.emptyRow", `"criteria":[{}]`, true},
		{"resources", `"resources":[""]`, true},
		{"users", `"users":["u"]`, true},
		{"keywords", `"keywords":["STOP"]`, true},
		{"subscriptionGroupId", `"subscriptionGroupId":"app"`, true},
		{"subscriptionGroupId", `"subscriptionGroupId":"live"`, false},
		{"subscriptionGroupId", `"subscriptionGroupId":"s"`, false},
	} {
		api, path := withSubscription(t, "BILLING", tt.member)
		page := customerPage(t, api, path)
		if controls(t, page, false)[tt.field] != tt.shown {
			t.Errorf("with %s, %s is in view: %t", tt.member, tt.field, !tt.shown)
		}
		form := consoletest.FormValues(t, page, "")
		form.Set("name", "new")
		consoletest.Post(t, consoletest.New(t, withOperator(api)), path, form)
		if calls := api.Seen("PUT "); len(calls) != 1 || !strings.Contains(calls[0].Body, tt.member) {
			t.Errorf("saving a name beside %s sends %v", tt.member, calls)
		}
	}
}

// A change of the channel keeps what was entered, even if the new channel does not ask for it.
func TestConditions_channelChanges(t *testing.T) {
	t.Parallel()
	api, _ := withSubscription(t, "BILLING", "")
	page := customerPage(t, api, "/endpoints/live/new-conditions?channel=BILLING&keywords=STOP&users=&criteria.applicationId=&criteria.applicationId=b&criteria.entityId=a&criteria.entityId=")
	form := consoletest.FormValues(t, page, "")
	if form.Get("keywords") != "STOP" || form.Has("users") || !slices.Equal(form["criteria.applicationId"], []string{"", "b", ""}) || !slices.Equal(form["criteria.entityId"], []string{"a", "", ""}) {
		t.Errorf("the form has %v", form)
	}
}

package setup_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/setup"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// One form makes the subscription, its profile and its authentication.
func TestSubscriptions_createInOneFlow(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.Set("POST /subscriptions/1/subscription/SMS", fakeapi.Created(client.Refs{SubscriptionID: "new-sms"}))
	c := consoletest.New(t, api)
	res := consoletest.Post(t, c, "/new-subscription", url.Values{
		"channel": {"SMS"}, "events": {"DELIVERY"}, "formats": {"INBOUND_MESSAGE MO_JSON_2\r\n"}, "subscriptionId": {" new-sms "}, "name": {"New"},
		"criteria.applicationId": {"shop", "", "bank"}, "criteria.entityId": {"", "", "eu"}, "criteria.callsConfigurationId": {"", "", ""},
		"resources": {"A\r\nB\r\n"}, "users": {""}, "profileMode": {"new"}, "useProfile": {"orders-hook"},
		"profile.profileId": {"new-hook"}, "profile.webhook.notifyUrl": {"https://example.com/hook"}, "profile.enabled": {"true"}, "profile.windowSize": {"40"},
		"profile.securityMode": {"new"}, "profile.security.authId": {"new-auth"}, "profile.security.type": {"BASIC"},
		"profile.security.credentials.username": {"u"}, "profile.security.credentials.password": {" p w "}, "profile.security.credentials.secretKey": {"of another type"},
	})
	if res.Code != http.StatusSeeOther || res.Header().Get("Location") != web.Prefix+"/subscriptions/SMS/new-sms" {
		t.Fatalf("%d to %q\n%s", res.Code, res.Header().Get("Location"), res.Body)
	}
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "POST /subscriptions/1/subscription/SMS"), `{
		"subscriptionId": "new-sms", "name": "New", "events": ["DELIVERY", {"event": "INBOUND_MESSAGE", "format": "MO_JSON_2"}],
		"criteria": [{"applicationId": "shop"}, {"applicationId": "bank", "entityId": "eu"}], "resources": ["A", "B"],
		"profile": {"profileId": "new-hook", "webhook": {"notifyUrl": "https://example.com/hook"}, "windowSize": 40,
			"security": {"authId": "new-auth", "type": "BASIC", "credentials": {"username": "u", "password": " p w "}}}}`)
}

// A profile that exists is named by its id alone.
func TestSubscriptions_createReuses(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.Set("POST /subscriptions/1/subscription/EMAIL", fakeapi.Created(client.Refs{SubscriptionID: "x"}))
	consoletest.Post(t, consoletest.New(t, api), "/new-subscription", url.Values{"channel": {"EMAIL"}, "subscriptionId": {"x"}, "profileMode": {"existing"}, "useProfile": {"crm"}, "profile.profileId": {"not this"}})
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "POST /subscriptions/1/subscription/EMAIL"), `{"subscriptionId": "x", "events": [], "profile": {"profileId": "crm"}}`)
}

// What is wrong stands at its field, what was typed stays, secrets do not.
func TestSubscriptions_createRefused(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	var v model.Violations
	v.Add("subscriptionId", "may contain only letters")
	v.Add("criteria[0].applicationId", "is too long")
	v.Add("profile.webhook.notifyUrl", "must be a URL")
	v.Add("profile.security.credentials.password", "must not be empty")
	api.Set("POST /subscriptions/1/subscription/SMS", v.Err())
	res := consoletest.Post(t, consoletest.New(t, api), "/new-subscription", url.Values{
		"channel": {"SMS"}, "subscriptionId": {"a b"}, "criteria.applicationId": {"typed-app"}, "profileMode": {"new"}, "profile.webhook.notifyUrl": {"typed-url"}, "profile.securityMode": {"new"},
		"profile.security.type": {"CUSTOM"}, "profile.security.credentials.password": {"typed-secret"}, "profile.security.credentials.headers": {"X-Key: typed-secret"},
	})
	body := res.Body.String()
	if res.Code != http.StatusUnprocessableEntity {
		t.Fatalf("%d\n%s", res.Code, body)
	}
	for _, s := range []string{"May contain only letters", "Is too long", "Must be a URL", `value="a b"`, "typed-app", "typed-url", "X-Key: ", `id="f-profile-security-credentials-password-error"`, `id="criteria-error"`} {
		if !strings.Contains(body, s) {
			t.Errorf("the page lacks %q", s)
		}
	}
	if strings.Contains(body, "typed-secret") {
		t.Error("a secret was sent back")
	}
	consoletest.CheckPage(t, consoletest.New(t, api), body)
}

// What the API does not have to be asked about is said at once.
func TestSubscriptions_createIncomplete(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	res := consoletest.Post(t, consoletest.New(t, api), "/new-subscription", url.Values{"subscriptionId": {"x"}, "formats": {"one-word"}, "profileMode": {"existing"}})
	for _, s := range []string{"Choose a channel.", "Choose a notification profile", "one event and format per line"} {
		if !strings.Contains(res.Body.String(), s) {
			t.Errorf("the page lacks %q", s)
		}
	}
	if n := len(api.Seen("POST /subscriptions/")); n != 0 || res.Code != http.StatusUnprocessableEntity {
		t.Errorf("%d with %d requests", res.Code, n)
	}
}

// A step shows more of the form and saves nothing; the preview asks with an
// event that fits what was typed.
func TestSubscriptions_steps(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.Set("POST /events/1/match", client.MatchReport{Matched: []event.MatchedSubscription{{SubscriptionID: "all-sms", ProfileID: "archive", Note: "the profile is disabled"}, {SubscriptionID: "mine", ProfileID: "x"}}})
	c := consoletest.New(t, api)
	form := url.Values{
		"step": {"show"}, "channel": {"SMS"}, "events": {"CLICK"}, "subscriptionId": {"mine"}, "criteria.applicationId": {"shop"}, "resources": {"Sender"},
		"profile.security.credentials.password": {"typed-secret"},
	}
	body := consoletest.Post(t, c, "/new-subscription", form).Body.String()
	for _, s := range []string{`value="CLICK" checked`, `value="mine"`, `value="shop"`} {
		if !strings.Contains(body, s) {
			t.Errorf("the step lost %q", s)
		}
	}
	form.Set("step", "preview")
	preview := consoletest.Post(t, c, "/new-subscription", form).Body.String()
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "POST /events/1/match"), `{"channel": "SMS", "event": "CLICK", "applicationId": "shop", "resource": "Sender", "payload": null}`)
	if !strings.Contains(preview, "all-sms") || !strings.Contains(preview, "1 other subscription also receives") || !strings.Contains(preview, "the profile is disabled") {
		t.Errorf("the preview does not say what matches:\n%s", preview)
	}
	if strings.Contains(body+preview, "typed-secret") {
		t.Error("a secret was sent back")
	}
	if n := len(api.Seen("POST /subscriptions/")); n != 0 {
		t.Errorf("a step made %d changes", n)
	}
}

// An edit replaces the subscription and keeps what it had.
func TestSubscriptions_edit(t *testing.T) {
	t.Parallel()
	api, a := fakeapi.WithShop()
	api.Set("PUT /subscriptions/1/subscription/SMS/orders-sms", fakeapi.Created(client.Refs{SubscriptionID: "orders-sms"}))
	c := consoletest.New(t, api)
	page := consoletest.Get(t, c, "/subscriptions/SMS/orders-sms/edit")
	values := consoletest.FormValues(t, page.Body.String(), "subscription")
	values.Set("name", "Renamed")
	res := consoletest.Post(t, c, "/subscriptions/SMS/orders-sms/edit", values)
	if res.Code != http.StatusSeeOther {
		t.Fatalf("%d\n%s", res.Code, res.Body)
	}
	want := a.Subs["SMS"][0]
	want.SubscriptionID, want.Profile.Security, want.Name = "", nil, "Renamed"
	b, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	var got, exp client.Subscription
	if err := json.Unmarshal([]byte(fakeapi.OnlyBody(t, api, "PUT /subscriptions/1/subscription/SMS/orders-sms")), &got); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(b, &exp); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(exp, got); d != "" {
		t.Errorf("a new name changes more of the subscription (-want +got):\n%s", d)
	}
}

// A row has what the product page names: channel, events, profile id and filters.
func TestSubscriptions_row(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	consoletest.HasTexts(t, consoletest.Get(t, consoletest.New(t, api), "/subscriptions?q=orders-sms").Body.String(),
		">SMS</td>", ">delivery, click, inbound message<", ">orders-hook<", ">application shop and entity eu or application shop and entity us; from ShopSender<")
	for users, want := range map[string]string{
		"a b c d e f":   "user a or b or c or d or e or f; if true",
		"a b c d e f g": "user a or b or c or d or e or f or 1 more; if true",
	} {
		if got := (setup.ChannelSubscription{Subscription: client.Subscription{Users: strings.Fields(users), Filter: "true"}}).Only(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// The list filters by the API.
func TestSubscriptions_filters(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ query, want, not string }{
		{"?q=WHATS", "orders-whatsapp", "all-sms"},
		{"?q=archive", "all-sms", "newsletter"},
		{"?channel=SMS", "all-sms", "newsletter"},
		{"?event=SEEN", "orders-whatsapp", "newsletter"},
		{"?event=INBOUND_MESSAGE&channel=SMS", "all-sms", "newsletter"},
		{"?profileId=calls", "calls", "orders-sms"},
		{"?channel=NO_SUCH", "newsletter", ""},
		{"?channel=EMAIL&event=SEEN", "newsletter", "orders-whatsapp"}, // the event of another channel is not chosen
	} {
		api, _ := fakeapi.WithShop()
		body := consoletest.Get(t, consoletest.New(t, api), "/subscriptions"+tt.query).Body.String()
		_, list, _ := strings.Cut(body, `id="list"`)
		if !strings.Contains(list, ">"+tt.want+"<") || tt.not != "" && strings.Contains(list, ">"+tt.not+"<") {
			t.Errorf("%s: the list lacks %s or has %q", tt.query, tt.want, tt.not)
		}
	}
	api, _ := fakeapi.WithShop()
	consoletest.Get(t, consoletest.New(t, api), "/subscriptions?channel=SMS&applicationId=shop&entityId=eu&resource=S&user=U&profileId=p&event=CLICK&q=+x+")
	q, err := url.ParseQuery(api.Seen("GET /subscriptions/1/subscription/SMS")[0].Query)
	if err != nil {
		t.Fatal(err)
	}
	want := url.Values{"applicationId": {"shop"}, "entityId": {"eu"}, "resource": {"S"}, "user": {"U"}, "profileId": {"p"}, "event": {"CLICK"}, "search": {"x"}, "size": {"50"}}
	if d := cmp.Diff(want, q); d != "" {
		t.Errorf("the API was asked for (-want +got):\n%s", d)
	}
}

// Each subscription is on one page of the list over all channels.
func TestSubscriptions_pages(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	a := fakeapi.Account{Subs: map[string][]client.Subscription{}}
	for ch, subs := range fakeapi.Crowd().Subs {
		a.Subs[ch] = subs[:130]
	}
	a.Behind(api)
	c := consoletest.New(t, api)
	seen := map[string]int{}
	for page := range 6 {
		body := consoletest.Get(t, c, "/subscriptions?page="+string(rune('1'+page))).Body.String()
		for ch, subs := range a.Subs {
			for _, s := range subs {
				seen[ch+s.SubscriptionID] += strings.Count(body, ">"+s.SubscriptionID+"<")
			}
		}
	}
	if len(seen) != 260 {
		t.Fatalf("%d of 260", len(seen))
	}
	for id, n := range seen {
		if n != 1 {
			t.Errorf("%s is there %d times", id, n)
		}
	}
}

// One question to the leader is enough for a page.
func TestSetup_oneLinearizableRead(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	consoletest.Get(t, consoletest.New(t, api), "/profiles/orders-hook")
	fresh := 0
	for _, call := range api.Seen("GET /subscriptions/1/") {
		if !strings.Contains(call.Query, "consistency=stale") {
			fresh++
		}
	}
	if fresh != 1 {
		t.Errorf("%d reads asked the leader, want 1", fresh)
	}
}

func TestSubscriptions_delete(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.Set("DELETE /subscriptions/1/subscription/SMS/orders-sms", fakeapi.Created(client.Refs{}))
	c := consoletest.New(t, api)
	if res := consoletest.Post(t, c, "/subscriptions/SMS/orders-sms/delete", url.Values{"confirm": {"orders"}}); res.Code != http.StatusUnprocessableEntity || len(api.Seen("DELETE ")) != 0 {
		t.Errorf("a wrong name: %d", res.Code)
	}
	if res := consoletest.Post(t, c, "/subscriptions/SMS/orders-sms/delete", url.Values{"confirm": {"orders-sms"}}); res.Code != http.StatusSeeOther || len(api.Seen("DELETE ")) != 1 {
		t.Errorf("the right name: %d", res.Code)
	}
}

func TestSubscriptions_errorsNameTheirFields(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	res := consoletest.Post(t, consoletest.New(t, api), "/new-subscription", url.Values{"profileMode": {"new"}, "profile.windowSize": {"x"}})
	consoletest.HasTexts(t, res.Body.String(), `<ul><li><a href="#f-channel">Channel: Choose`, "Webhook URL: Enter a webhook URL", "Window size: Enter a whole number.</a></li></ul>")
}

func TestSubscriptions_testEventIsOneThatIsTaken(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	c := consoletest.New(t, api)
	consoletest.HasTexts(t, consoletest.Get(t, c, "/profiles/calls/test").Body.String(), `"VOICE_VIDEO CALL_FINISHED" selected`)
	consoletest.HasTexts(t, consoletest.Get(t, c, "/subscriptions/WHATSAPP/orders-whatsapp").Body.String(), "/profiles/orders-hook/test?event=WHATSAPP&#43;DELIVERY")
	consoletest.HasTexts(t, consoletest.Get(t, c, "/profiles/orders-hook/test?event=WHATSAPP+DELIVERY").Body.String(), `"WHATSAPP DELIVERY" selected`)
}

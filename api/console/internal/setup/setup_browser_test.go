//go:build browser

package setup_test

import (
	"encoding/json"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/browsertest"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
)

// flowAPI is the shop, where a subscription can be made.
func flowAPI() *fakeapi.API {
	api := fakeapi.New()
	fakeapi.Shop().Behind(api)
	api.Set("POST /subscriptions/1/subscription/SMS", fakeapi.Created(client.Refs{SubscriptionID: "orders-sms"}))
	api.Set("POST /events/1/match", client.MatchReport{Matched: []event.MatchedSubscription{{SubscriptionID: "all-sms", ProfileID: "archive"}}})
	return api
}

// madeByFlow checks what the flows below send.
func madeByFlow(t *testing.T, api *fakeapi.API) {
	t.Helper()
	var got client.Subscription
	if err := json.Unmarshal([]byte(fakeapi.OnlyBody(t, api, "POST /subscriptions/1/subscription/SMS")), &got); err != nil {
		t.Fatal(err)
	}
	p := got.Profile
	if got.SubscriptionID != "fresh" || len(got.Events) != 1 || got.Events[0].Event != "DELIVERY" || p.ProfileID != "fresh-hook" || web.WebhookURL(p) != "https://example.com/hook" ||
		p.Security == nil || p.Security.Type != "HMAC" || p.Security.Credentials.SecretKey != "a long secret" {
		t.Errorf("the request is %+v", got)
	}
}

// A subscription with its profile and authentication, by mouse and by the keyboard
// alone: the events of the channel come by themselves, and the preview loses nothing
// that was typed.
func TestBrowser_createSubscription(t *testing.T) {
	t.Parallel()
	for _, way := range []string{"mouse", "keyboard"} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			b, api := consoletest.NewBrowser(t), flowAPI()
			b.Show(consoletest.New(t, api))
			u := b.ByMouse(t)
			if way == "keyboard" {
				u = b.ByKeyboard(t)
			}
			if err := b.Open(b.Ctx, browsertest.Wide, "/subscriptions"); err != nil {
				t.Fatal(err)
			}
			u.Press(`.head .button.primary`)
			u.See("Choose a channel to see its events.")
			u.Choose(`#f-channel`, "SMS")
			u.Tick(`input[name="events"][value="DELIVERY"]`)
			u.Fill(`#f-subscriptionId`, "fresh")
			u.Press(`blf-rows button`)
			u.Tick(`input[name="profileMode"][value="new"]`)
			u.Fill(`#f-profile-profileId`, "fresh-hook")
			u.Fill(`#f-profile-webhook-notifyUrl`, "https://example.com/hook")
			u.Tick(`input[name="profile.securityMode"][value="new"]`)
			u.Fill(`#f-profile-security-authId`, "fresh-auth")
			u.Tick(`input[name="profile.security.type"][value="HMAC"]`)
			u.Fill(`#f-profile-security-credentials-secretKey`, "a long secret")
			if way == "keyboard" {
				u.Type("\r") // in a field it saves, and shows no preview
			} else {
				u.Press(`button[value="preview"]`)
				u.Visible(`#review .tag.info`)
				u.Until(`document.querySelectorAll(".tuple:not(.names)").length === 2`)
				u.Press(`#subscription .button.primary`)
			}
			u.Visible(`a[data-dialog]`)
			madeByFlow(t, api)
			b.Quiet(t)
		})
	}
}

// The list is filtered while one types, and the address says by what. The
// question before a deletion opens over the page.
func TestBrowser_filterAndDelete(t *testing.T) {
	t.Parallel()
	b := consoletest.NewBrowser(t)
	api := flowAPI()
	api.Set("DELETE /subscriptions/1/subscription/SMS/all-sms", fakeapi.Created(client.Refs{}))
	b.Show(consoletest.New(t, api))
	if err := b.Open(b.Ctx, browsertest.Wide, "/subscriptions"); err != nil {
		t.Fatal(err)
	}
	u := b.ByMouse(t)
	u.Fill(`#f-q`, "all-s")
	u.Until(`location.search.includes("q=all-s") && !document.querySelector('#list a[href$="/calls"]')`)
	u.Press(`#list tbody th a`)
	u.Until(`document.readyState === "complete" && !document.querySelector("#f-q")`)
	u.Press(`a[data-dialog]`)
	u.Fill(`dialog[open] #f-confirm`, "all-sms")
	u.Type("\r")
	u.Visible(`#f-q`)
	if n := len(api.Seen("DELETE ")); n != 1 {
		t.Errorf("%d deletions", n)
	}
	b.Quiet(t)
}

package setup_test

import (
	"encoding/base64"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// An edit sends what it changes, and nothing else.
func TestProfiles_editKeeps(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.Set("PUT /subscriptions/1/profiles/orders-hook", fakeapi.Created(client.Profile{ProfileID: "orders-hook"}))
	c := consoletest.New(t, api)
	values := consoletest.FormValues(t, consoletest.Get(t, c, "/profiles/orders-hook/edit").Body.String(), "")
	values.Set("webhook.notifyUrl", "https://x.example")
	if res := consoletest.Post(t, c, "/profiles/orders-hook/edit", values); res.Code != http.StatusSeeOther {
		t.Fatalf("%d\n%s", res.Code, res.Body)
	}
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "PUT /subscriptions/1/profiles/orders-hook"), `{"webhook": {"notifyUrl": "https://x.example"}}`)
}

func TestProfiles_editClears(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.Set("PUT /subscriptions/1/profiles/orders-hook", fakeapi.Created(client.Profile{}))
	consoletest.Post(t, consoletest.New(t, api), "/profiles/orders-hook/edit", url.Values{"webhook.notifyUrl": {"https://x.example"}, "securityMode": {"none"}, "useSecurity": {"shop-hmac"}})
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "PUT /subscriptions/1/profiles/orders-hook"), `{
		"webhook": {"notifyUrl": "https://x.example", "contentType": "application/json"}, "security": null, "clientCertificateId": null,
		"maxBucketSize": null, "windowSize": null, "connectTimeout": null, "readTimeout": null, "rateLimit": null, "enabledSSLProtocols": null, "headers": null,
		"responseRegex": null, "retry": null, "ordering": null, "enabled": false}`)
}

// What cannot be read is said at its field, and nothing is sent.
func TestProfiles_unreadable(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	res := consoletest.Post(t, consoletest.New(t, api), "/new-profile", url.Values{
		"profileId": {"p"}, "windowSize": {"many"}, "rateLimit": {"0"}, "headers": {"no colon"}, "retry.policy": {"custom"}, "retry.schedule": {"5s soon"}, "retry.maxAge": {"1.5s"}, "securityMode": {"existing"},
	})
	body := res.Body.String()
	for _, id := range []string{"windowSize", "rateLimit", "headers", "retry-schedule", "retry-maxAge", "useSecurity"} {
		if !strings.Contains(body, `id="f-`+id+`-error"`) && !strings.Contains(body, `href="#f-`+id+`"`) {
			t.Errorf("nothing is said about %s", id)
		}
	}
	if res.Code != http.StatusUnprocessableEntity || len(api.Seen("POST /subscriptions/")) != 0 {
		t.Errorf("%d", res.Code)
	}
}

func TestProfiles_switchAndTest(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.Set("PUT /subscriptions/1/profiles/crm", fakeapi.Created(client.Profile{}))
	api.Set("POST /events/1/profiles/orders-hook/test", event.TestReport{URL: "https://hooks.shop.example/orders", Payload: []byte(`{"results":[]}`), Attempt: event.Attempt{Attempt: 1, At: fakeapi.Now, DurationMs: 31, StatusCode: 503, Outcome: "temporary", Error: "the status is 503", Response: "<b>busy</b>", NodeID: "n1"}})
	c := consoletest.New(t, api)
	consoletest.Post(t, c, "/profiles/crm/state", url.Values{"to": {"enabled"}})
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "PUT /subscriptions/1/profiles/crm"), `{"enabled": true}`)
	body := consoletest.Post(t, c, "/profiles/orders-hook/test", url.Values{"event": {"SMS CLICK"}}).Body.String()
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "POST /events/1/profiles/orders-hook/test"), `{"channel": "SMS", "event": "CLICK"}`)
	for _, s := range []string{"<strong>503<", "The status is 503", "&lt;b&gt;busy", "31 ms"} {
		if !strings.Contains(body, s) {
			t.Errorf("the page lacks %q", s)
		}
	}
	consoletest.CheckPage(t, c, body)
}

// The API has the last word about what cannot be deleted.
func TestProfiles_deleteRefused(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.Set("DELETE /subscriptions/1/profiles/calls", model.Errorf(model.CodeInUse, "the profile calls is used by the subscription VOICE_VIDEO/calls"))
	res := consoletest.Post(t, consoletest.New(t, api), "/profiles/calls/delete", url.Values{"confirm": {"calls"}})
	if res.Code != http.StatusConflict || !strings.Contains(res.Body.String(), "used by the subscription VOICE_VIDEO/calls") {
		t.Errorf("%d\n%s", res.Code, res.Body)
	}
}

// A secret that is not typed stays; one that is stays out of the answer.
func TestSecurity_edit(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.Set("PUT /subscriptions/1/security/partner-oauth", fakeapi.Created(client.Security{}))
	c := consoletest.New(t, api)
	values := consoletest.FormValues(t, consoletest.Get(t, c, "/authentication/partner-oauth/edit").Body.String(), "")
	values.Set("credentials.scope", "events")
	values.Set("hosts", "hooks.partner.example\r\n*.eu.partner.example")
	if res := consoletest.Post(t, c, "/authentication/partner-oauth/edit", values); res.Code != http.StatusSeeOther {
		t.Fatalf("%d\n%s", res.Code, res.Body)
	}
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "PUT /subscriptions/1/security/partner-oauth"), `{"type": "OAUTH", "hosts": ["hooks.partner.example", "*.eu.partner.example"], "credentials": {"scope": "events"}}`)
}

func TestSecurity_createRefused(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	var v model.Violations
	v.Add("credentials.secretKey", "is too short")
	v.Add("authId", "is taken")
	api.Set("POST /subscriptions/1/security", v.Err())
	c := consoletest.New(t, api)
	res := consoletest.Post(t, c, "/new-authentication", url.Values{"authId": {"x"}, "type": {"HMAC"}, "credentials.secretKey": {"typed-secret"}, "credentials.algorithm": {"HMAC_SHA_512"}})
	body := res.Body.String()
	if res.Code != http.StatusUnprocessableEntity || !strings.Contains(body, "Is too short") || !strings.Contains(body, "Is taken") || strings.Contains(body, "typed-secret") {
		t.Errorf("%d\n%s", res.Code, body)
	}
	consoletest.CheckPage(t, c, body)
}

// A key is replaced at once, as the page says; one that is made here is shown once.
func TestSecurity_rotate(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.Set("PUT /subscriptions/1/security/shop-hmac", fakeapi.Created(client.Security{}))
	c := consoletest.New(t, api)
	if body := consoletest.Get(t, c, "/authentication/shop-hmac/rotate").Body.String(); strings.Contains(body, "overlap") || !strings.Contains(body, "stops working immediately") {
		t.Errorf("an overlap is promised:\n%s", body)
	}
	res := consoletest.Post(t, c, "/authentication/shop-hmac/rotate", url.Values{"credentials.secretKey": {"typed-secret"}})
	if res.Code != http.StatusSeeOther {
		t.Fatalf("%d\n%s", res.Code, res.Body)
	}
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "PUT /subscriptions/1/security/shop-hmac"), `{"type": "HMAC", "credentials": {"secretKey": "typed-secret", "previousSecretKeyValidUntil": null}}`)

	res = consoletest.Post(t, c, "/authentication/shop-hmac/rotate", nil)
	sent := api.Seen("PUT /subscriptions/1/security/shop-hmac")[1].Body
	_, rest, _ := strings.Cut(sent, `"secretKey":"`)
	key, _, _ := strings.Cut(rest, `"`)
	if len(key) != 43 || !strings.Contains(res.Body.String(), key) || !strings.Contains(sent, `"previousSecretKeyValidUntil":null`) {
		t.Errorf("%s\n%s", sent, res.Body)
	}
	if res := consoletest.Get(t, c, "/authentication/archive-basic/rotate"); res.Code != http.StatusUnprocessableEntity {
		t.Errorf("the key of a BASIC setting: %d", res.Code)
	}
}

// Secrets are shown to a POST of somebody with the scope, and to nobody else.
func TestSecurity_reveal(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.Set("GET /subscriptions/1/security/archive-basic", func(r *http.Request) any {
		s := client.Security{AuthID: "archive-basic", Type: "BASIC", Credentials: &client.Credentials{Username: "belfry", Password: model.SecretMask}}
		if r.URL.Query().Get("reveal") == "true" {
			s.Credentials.Password = "clear-text"
		}
		return s
	})
	c := consoletest.New(t, api)
	if body := consoletest.Get(t, c, "/authentication/archive-basic").Body.String(); strings.Contains(body, "clear-text") || !strings.Contains(body, "Reveal secrets") {
		t.Error("the page shows the secret, or does not offer to")
	}
	body := consoletest.Post(t, c, "/authentication/archive-basic/reveal", nil).Body.String()
	if !strings.Contains(body, "clear-text") || !strings.Contains(body, "visible on this page only") {
		t.Errorf("the secret is not shown:\n%s", body)
	}
	consoletest.CheckPage(t, c, body)
	if res := consoletest.Get(t, c, "/authentication/archive-basic/reveal"); strings.Contains(res.Body.String(), "clear-text") {
		t.Error("a GET shows the secret")
	}
	api.Caller.Scopes = []model.Scope{model.ScopeSubscriptionsManage}
	if body := consoletest.Get(t, c, "/authentication/archive-basic").Body.String(); strings.Contains(body, "Reveal secrets") {
		t.Error("it is offered without the scope")
	}
	if res := consoletest.Post(t, c, "/authentication/archive-basic/reveal", nil); res.Code != http.StatusForbidden {
		t.Errorf("without the scope: %d", res.Code)
	}
}

// Who may only read is offered no change.
func TestSetup_readOnly(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"/subscriptions", "/profiles", "/authentication", "/certificates", "/hierarchy", "/subscriptions/SMS/orders-sms", "/profiles/orders-hook", "/authentication/shop-hmac", "/certificates/shop-client"} {
		api, _ := fakeapi.WithShop()
		api.Caller.Scopes = []model.Scope{model.ScopeSubscriptionsRead}
		body := consoletest.Get(t, consoletest.New(t, api), path).Body.String()
		for _, s := range []string{"/new-", "/edit", "/delete", "/rotate", "/enabled", "/test\"", "/match", "/reveal"} {
			_, main, _ := strings.Cut(body, "<main")
			if strings.Contains(main, s) {
				t.Errorf("%s offers %s", path, s)
			}
		}
	}
}

func TestCertificates_upload(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.Set("POST /subscriptions/1/certificates", fakeapi.Created(client.CertificateStatus{CertificateID: "c"}))
	c := consoletest.New(t, api)
	res := consoletest.PostFile(t, c, "/new-certificate", url.Values{"certificateId": {"c"}, "certificateContent": {""}, "passphrase": {"open"}}, "file", []byte("PEM"))
	if res.Code != http.StatusSeeOther {
		t.Fatalf("%d\n%s", res.Code, res.Body)
	}
	e := base64.StdEncoding.EncodeToString
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "POST /subscriptions/1/certificates"), `{"certificateId": "c", "certificateContent": "`+e([]byte("PEM"))+`", "passphrase": "`+e([]byte("open"))+`"}`)

	api.Set("POST /subscriptions/1/certificates", model.Invalid("certificateContent", "holds no key"))
	res = consoletest.Post(t, c, "/new-certificate", url.Values{"certificateId": {"c"}, "certificateContent": {"typed-key"}, "passphrase": {"typed-secret"}})
	if body := res.Body.String(); res.Code != http.StatusUnprocessableEntity || !strings.Contains(body, "Holds no key") || strings.Contains(body, "typed-") {
		t.Errorf("%d\n%s", res.Code, body)
	}
	if res := consoletest.Post(t, c, "/new-certificate", url.Values{"certificateId": {"c"}}); !strings.Contains(res.Body.String(), "Choose a file") {
		t.Errorf("%d", res.Code)
	}
}

func TestCertificates_connection(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.Set("POST /subscriptions/1/certificates/test/webhook", client.ConnectionTest{CertificateID: "shop-client", WebhookURL: "https://x.example", Result: "FAIL", FailReasons: []string{"unknown <authority>"}, Hint: "send the chain"})
	c := consoletest.New(t, api)
	body := consoletest.Post(t, c, "/certificates/shop-client", url.Values{"webhookUrl": {"https://x.example"}}).Body.String()
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "POST /subscriptions/1/certificates/test/webhook"), `{"certificateId": "shop-client", "webhookUrl": "https://x.example"}`)
	for _, s := range []string{"Connection failed", "unknown &lt;authority&gt;", "send the chain"} {
		if !strings.Contains(body, s) {
			t.Errorf("the page lacks %q", s)
		}
	}
	consoletest.CheckPage(t, c, body)
}

package setup_test

import (
	"maps"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/setup"
	"example.com/belfry/fsm/model"
)

// editable is an object behind a form.
type editable struct {
	page, route string
	stored      any
}

// save opens the form, types, and submits it. It gives the answer's page and the request to the API, if any.
func (e editable) save(t *testing.T, typed url.Values) (status int, page, sent string) {
	t.Helper()
	api, _ := fakeapi.WithShop()
	api.Set("GET "+e.route, e.stored).Set("PUT "+e.route, e.stored)
	c := consoletest.New(t, api)
	values := consoletest.FormValues(t, consoletest.Get(t, c, e.page).Body.String(), "")
	maps.Copy(values, typed)
	res := consoletest.Post(t, c, e.page, values)
	if calls := api.Seen("PUT "); len(calls) > 0 {
		sent = calls[0].Body
	}
	return res.Code, res.Body.String(), sent
}

var (
	editedSub = editable{"/subscriptions/SMS/s/edit", "/subscriptions/1/subscription/SMS/s", client.Subscription{
		SubscriptionID: "s", Name: " n ", Profile: client.Profile{ProfileID: "calls"}, Events: []client.EventName{{Event: "DELIVERY", Format: "a b"}, {Event: "CLICK"}},
		Criteria: []client.Criterion{{}, {ApplicationID: " a"}}, Resources: []string{"", "r "},
	}}
	editedHook = editable{"/profiles/p/edit", "/subscriptions/1/profiles/p", client.Profile{
		ProfileID: "p", Webhook: &client.Webhook{NotifyURL: "https://x.example", ContentType: "application/json; v=1"}, Delivery: model.DeliveryPush,
		EnabledSSLProtocols: []string{"TLSv1.3", "TLSv1.2"}, Headers: map[string]string{"A": " 1"}, ResponseBodyRegex: "a\nb", Transform: "\npayload\n",
	}}
	editedRetries = editable{editedHook.page, editedHook.route, client.Profile{
		ProfileID: "p", Webhook: &client.Webhook{NotifyURL: "https://x.example", ContentType: "application/json"}, Retry: &client.RetryPolicy{Policy: "custom", Schedule: []int64{5}},
	}}
	editedOAuth = editable{"/authentication/o/edit", "/subscriptions/1/security/o", client.Security{AuthID: "o", Type: "OAUTH", Credentials: &client.Credentials{
		TokenURL: "https://x.example", GrantType: "password", Username: "u", Parameters: map[string]string{"urn:example:tenant": "7", "a: b": " c"},
	}}}
	editedCustom = editable{editedOAuth.page, editedOAuth.route, client.Security{AuthID: "o", Type: "CUSTOM", Credentials: &client.Credentials{Headers: map[string]string{"K": model.SecretMask}}}}
	editedUser   = editable{"/users/bo/edit", "/accounts/1/accounts/acme/users/bo", client.User{Username: "bo", Scopes: []model.Scope{model.ScopeEventsRead, model.ScopeSubscriptionsRead}}}
	editedKey    = editable{"/keys/k/edit", "/accounts/1/accounts/acme/keys/k", client.Key{KeyID: "k", Name: "k ", Scopes: []model.Scope{model.ScopeEventsRead, model.ScopeEventsWrite}}}
	editedAcme   = editable{"/accounts/acme/edit", "/accounts/1/accounts/acme", client.Account{AccountID: "acme", Name: " Acme"}}
)

// INV console-untouched-stays: a form that is saved as it was opened writes nothing.
func TestEdit_untouched(t *testing.T) {
	t.Parallel()
	for _, e := range []editable{editedSub, editedHook, editedRetries, editedCustom, editedUser, editedKey, editedAcme} {
		if status, page, sent := e.save(t, nil); status != http.StatusSeeOther || sent != "" {
			t.Errorf("%s: %d, sent %s\n%s", e.page, status, sent, page)
		}
	}
}

// What is typed is sent, and the lines and members around it stay.
func TestEdit_typed(t *testing.T) {
	t.Parallel()
	const sub = `"profile": {"profileId": "calls"}, "name": " n ", `
	const events, criteria, resources = `"events": [{"event": "DELIVERY", "format": "a b"}, "CLICK"]`, `"criteria": [{}, {"applicationId": " a"}]`, `"resources": ["", "r "]`
	for name, tt := range map[string]struct {
		editable
		typed url.Values
		want  string
	}{
		"another row":      {editedSub, url.Values{setup.NameApplication: {" a", "b "}}, `{` + sub + events + `,` + resources + `, "criteria": [{"applicationId": " a"}, {"applicationId": "b"}, {}]}`},
		"no empty row":     {editedSub, url.Values{setup.NameEmptyRow: nil}, `{` + sub + events + `,` + resources + `, "criteria": [{"applicationId": " a"}]}`},
		"another sender":   {editedSub, url.Values{"resources": {"\"\"\r\nr \r\n\r\n s"}}, `{` + sub + events + `,` + criteria + `, "resources": ["", "r ", "s"]}`},
		"another header":   {editedHook, url.Values{"headers": {"A:  1\r\nB:c: d"}}, `{"headers": {"A": " 1", "B": "c: d"}}`},
		"transform":        {editedHook, url.Values{"transform": {"\r\n[payload]\r\n"}}, `{"transform": "\n[payload]\n"}`},
		"pattern of lines": {editedHook, url.Values{"responseBodyRegex": {"a\r\nbc"}}, `{"responseBodyRegex": "a\nbc"}`},
		"custom delays":    {editedHook, url.Values{"retry.policy": {"custom"}, "retry.schedule": {"5s 1m"}}, `{"retry": {"policy": "custom", "schedule": [5, 60]}}`},
		"another policy":   {editedRetries, url.Values{"retry.policy": {"standard"}}, `{"retry": {"policy": "standard"}}`},
		"parameters": {
			editedOAuth,
			url.Values{"credentials.parameters": {"a: b:  c\r\nurn:example:tenant: 8\r\nback: https://x.example\r\nn:1\r\nurn:empty:"}},
			`{"type": "OAUTH", "credentials": {"parameters": {"a: b": " c", "urn:example:tenant": "8", "back": "https://x.example", "n": "1", "urn:empty": ""}}}`,
		},
		"another type":      {editedOAuth, url.Values{"type": {"BASIC"}, "credentials.password": {"p"}}, `{"type": "BASIC", "hosts": null, "credentials": {"username": "u", "password": "p"}}`},
		"no secret headers": {editedCustom, url.Values{"credentials.headers": {""}}, `{"type": "CUSTOM", "credentials": {"headers": null}}`},
		"a space less":      {editedAcme, url.Values{"name": {"Acme"}}, `{"name": "Acme"}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			status, page, sent := tt.save(t, tt.typed)
			if status != http.StatusSeeOther {
				t.Fatalf("%d\n%s", status, page)
			}
			fakeapi.SameJSON(t, sent, tt.want)
		})
	}
}

// What cannot be saved as it was typed is refused at its field.
func TestEdit_nothingVanishes(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		editable
		typed       url.Values
		field, says string
	}{
		"delays, default policy": {editedHook, url.Values{"retry.schedule": {"5s 1m"}}, "retry.schedule", "require the custom retry policy"},
		"delays, another policy": {editedRetries, url.Values{"retry.policy": {"standard"}, "retry.schedule": {"9s"}}, "retry.schedule", "require the custom retry policy"},
		"unknown event":          {editedSub, url.Values{"formats": {"DELIVERED JSON"}}, "formats", "not an event in this channel"},
		"unclear parameter":      {editedOAuth, url.Values{"credentials.parameters": {"urn:example:tenant:7"}}, "credentials.parameters", "Add a space after the colon"},
		"a secret after errors":  {editedOAuth, url.Values{"credentials.parameters": {"x"}, "credentials.clientSecret": {"s3cret"}}, "credentials.clientSecret", "Enter this secret again"},
		"headers after errors":   {editedOAuth, url.Values{"credentials.parameters": {"x"}, "credentials.headers": {"K: s3cret"}}, "credentials.headers", "Enter this secret again"},
		"not entered again":      {editedCustom, url.Values{"credentials.headers": {"K: "}}, "credentials.headers", "Enter the value of the header K"},
		"DER after errors":       {editedHook, url.Values{"rateLimit": {"1,000"}, setup.FieldCAs: {"s3cret"}}, setup.FieldCAs, "Enter the certificates again"},
	} {
		status, page, sent := tt.save(t, tt.typed)
		if errors := consoletest.FieldErrors(page, tt.field); status != http.StatusUnprocessableEntity || sent != "" || !strings.Contains(errors, tt.says) || strings.Contains(page, "s3cret") {
			t.Errorf("%s: %d, sent %q, the field says %q", name, status, sent, errors)
		}
	}
}

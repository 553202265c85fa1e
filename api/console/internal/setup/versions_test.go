package setup_test

import (
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

// Two people edit a profile. The second one is told what is stored by now, keeps what was
// typed, and can save it after all.
func TestEdit_changedMeanwhile(t *testing.T) {
	t.Parallel()
	const route = "/subscriptions/1/profiles/orders-hook"
	stored := fakeapi.Tagged{Tag: `"one"`, V: client.Profile{ProfileID: "orders-hook", Webhook: &client.Webhook{NotifyURL: "https://one.example/"}, RateLimit: 10}}
	api, _ := fakeapi.WithShop()
	api.Set("GET "+route, func(*http.Request) any { return stored })
	api.Set("PUT "+route, func(r *http.Request) any {
		if r.Header.Get("If-Match") != stored.Tag {
			return model.Errorf(model.CodeChanged, "the profile orders-hook was changed since you read it")
		}
		return client.Profile{ProfileID: "orders-hook"}
	})
	c := consoletest.New(t, api)
	values := consoletest.FormValues(t, consoletest.Get(t, c, "/profiles/orders-hook/edit").Body.String(), "")
	values.Set("windowSize", "99")
	stored = fakeapi.Tagged{Tag: `"two"`, V: client.Profile{ProfileID: "orders-hook", Webhook: &client.Webhook{NotifyURL: "https://two.example/"}, RateLimit: 10}}
	res := consoletest.Post(t, c, "/profiles/orders-hook/edit", values)
	body := res.Body.String()
	if res.Code != http.StatusPreconditionFailed {
		t.Fatalf("got %d", res.Code)
	}
	for _, want := range []string{"Someone else changed this", "Webhook URL: <bdi class=\"mono\">https://two.example/</bdi>", `value="https://one.example/"`, `value="99"`} {
		if !strings.Contains(body, want) {
			t.Errorf("the page lacks %s", want)
		}
	}
	if strings.Contains(body, "Rate limit: ") {
		t.Error("a field that is the same is named")
	}
	if res := consoletest.Post(t, c, "/profiles/orders-hook/edit", consoletest.FormValues(t, body, "")); res.Code != http.StatusSeeOther {
		t.Errorf("saved again: %d", res.Code)
	}
}

// The pages of objects show them as files have them.
func TestYAML_shown(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	c := consoletest.New(t, api)
	for path, want := range map[string]string{
		"/profiles/orders-hook?tab=settings": "- profileId: orders-hook", "/authentication/partner-oauth": "clientSecret: {env: PARTNER_OAUTH_CLIENT_SECRET}",
	} {
		if body := consoletest.Get(t, c, path).Body.String(); !strings.Contains(body, want) || !strings.Contains(body, "<summary>YAML</summary>") {
			t.Errorf("%s lacks %s", path, want)
		}
	}
}

package access_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

// The signing secrets of a profile and of an account are shown to a POST of somebody
// with the scope, and rotated after a question.
func TestSigningSecret(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ page, reveal, route, name string }{
		{"/profiles/orders-hook", "/secret", "/events/1/profiles/orders-hook/signing-secret", "orders-hook"},
		{"/accounts/acme", "/signing-secret/reveal", fakeapi.AccountsRoute[len("GET "):] + "/acme/signing-secret", "acme"},
	} {
		api, _ := fakeapi.WithShop()
		fakeapi.AccessOf("Acme", 2)(api)
		api.Set("GET "+tt.route, map[string]any{"secretKey": "whsec_new", "previousSecretKey": "whsec_old", "previousSecretKeyValidUntil": "2030-01-02T03:04:05Z", "inUse": true})
		api.Set("POST "+tt.route+"/rotate", map[string]any{})
		c := consoletest.New(t, api)
		if body := consoletest.Get(t, c, tt.page+"?tab=secret").Body.String(); !strings.Contains(body, tt.page+tt.reveal) || !strings.Contains(body, tt.page+"/signing-secret/rotate") || strings.Contains(body, "whsec_new") {
			t.Errorf("%s does not offer its secret, or shows it", tt.page)
		}
		body := consoletest.Post(t, c, tt.page+tt.reveal, nil).Body.String()
		consoletest.CheckPage(t, c, body)
		for _, want := range []string{"whsec_new", "whsec_old", "webhook-signature"} {
			if !strings.Contains(body, want) {
				t.Errorf("%s does not show %s:\n%s", tt.page, want, body)
			}
		}
		for i, choice := range []struct{ overlap, want string }{{"", `{"previousSecretKeyValidUntil":null}`}, {"1h", `{"previousSecretKeyValidUntil":"20`}} {
			res := consoletest.Post(t, c, tt.page+"/signing-secret/rotate", url.Values{"overlap": {choice.overlap}})
			if got := api.Seen("POST " + tt.route + "/rotate"); res.Code != http.StatusSeeOther || len(got) != i+1 || !strings.HasPrefix(got[i].Body, choice.want) {
				t.Errorf("%s, overlap %q: %d, sent %+v", tt.page, choice.overlap, res.Code, got)
			}
		}
		api.Caller.Scopes = []model.Scope{model.ScopeSubscriptionsManage, model.ScopeAdminAccounts}
		if res := consoletest.Get(t, c, tt.page+"?tab=secret"); res.Code != http.StatusOK || strings.Contains(res.Body.String(), "/signing-secret/") {
			t.Errorf("%s offers to rotate what it cannot show: %d", tt.page, res.Code)
		}
		if ask, do := consoletest.Get(t, c, tt.page+"/signing-secret/rotate"), consoletest.Post(t, c, tt.page+"/signing-secret/rotate", nil); ask.Code != http.StatusForbidden || do.Code != http.StatusForbidden {
			t.Errorf("%s rotates what it cannot show: %d, %d", tt.page, ask.Code, do.Code)
		}
		if res := consoletest.Post(t, c, tt.page+tt.reveal, nil); res.Code != http.StatusForbidden {
			t.Errorf("without the scope: %d", res.Code)
		}
		api.Caller.Scopes = append(api.Caller.Scopes, model.ScopeSigningReveal)
		if body := consoletest.Get(t, c, tt.page+"?tab=secret").Body.String(); !strings.Contains(body, tt.reveal) || !strings.Contains(body, "/signing-secret/rotate") {
			t.Errorf("%s does not offer its secret with the narrow scope", tt.page)
		}
	}
}

// The pages of a secret follow its scheme: the code that verifies it, and no overlap where only one
// signature fits.
func TestSigningSecret_scheme(t *testing.T) {
	t.Parallel()
	const page, route = "/profiles/hub/signing-secret", "/events/1/profiles/hub/signing-secret"
	api, _ := fakeapi.WithShop()
	api.Set("GET /subscriptions/1/profiles/hub", map[string]any{"profileId": "hub", "signing": map[string]any{"scheme": "github"}})
	api.Set("GET "+route, map[string]any{"secretKey": "old", "inUse": true, "scheme": "github"})
	api.Set("POST "+route+"/rotate", map[string]any{})
	c := consoletest.New(t, api)
	if body := consoletest.Post(t, c, "/profiles/hub/secret", nil).Body.String(); !strings.Contains(body, "X-Hub-Signature-256") || !strings.Contains(body, "@octokit/webhooks-methods") {
		t.Errorf("the secret is not shown with its scheme:\n%s", body)
	}
	body := consoletest.Get(t, c, page+"/rotate").Body.String()
	consoletest.CheckPage(t, c, body)
	if strings.Contains(body, `name="overlap"`) || !strings.Contains(body, "stops working immediately") {
		t.Errorf("an overlap is offered:\n%s", body)
	}
	consoletest.Post(t, c, page+"/rotate", url.Values{"secretKey": {"next"}})
	if got := api.Seen("POST " + route + "/rotate"); len(got) != 1 || strings.TrimSpace(got[0].Body) != `{"previousSecretKeyValidUntil":null,"secretKey":"next"}` {
		t.Errorf("sent %+v", got)
	}
}

func signingFixtures() []consoletest.Fixture {
	return []consoletest.Fixture{
		{Screen: "/profiles/{id}/signing-secret/rotate", Path: "/profiles/orders-hook/signing-secret/rotate", Kind: "one", API: fakeapi.Shop().Behind, Want: []string{"7 days"}},
		{Screen: "/accounts/{account}/signing-secret/rotate", Path: "/accounts/acme/signing-secret/rotate", Kind: "one", API: fakeapi.AccessOf("Acme Ltd", 2), Want: []string{"7 days"}},
	}
}

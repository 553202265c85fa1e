package console

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// The signing secrets of a profile and of an account are shown to a POST of somebody
// with the scope, and rotated after a question.
func TestSigningSecret(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ page, route, name string }{
		{"/profiles/orders-hook", "/events/1/profiles/orders-hook/signing-secret", "orders-hook"},
		{"/accounts/acme", accountsRoute[len("GET "):] + "/acme/signing-secret", "acme"},
	} {
		api, _ := setupAPI()
		accessOf("Acme", 2)(api)
		api.set("GET "+tt.route, map[string]any{"secretKey": "whsec_new", "previousSecretKey": "whsec_old", "previousSecretKeyValidUntil": "2030-01-02T03:04:05Z", "inUse": tt.name == "acme"})
		api.set("POST "+tt.route+"/rotate", map[string]any{})
		c := newConsole(t, api)
		if body := get(t, c, tt.page).Body.String(); !strings.Contains(body, tt.page+"/signing-secret/reveal") || !strings.Contains(body, tt.page+"/signing-secret/rotate") || strings.Contains(body, "whsec_") {
			t.Errorf("%s does not offer its secret, or shows it", tt.page)
		}
		body := post(t, c, tt.page+"/signing-secret/reveal", nil).Body.String()
		checkPage(t, c, body)
		for _, want := range []string{"whsec_new", "whsec_old", "webhook-signature"} {
			if !strings.Contains(body, want) {
				t.Errorf("%s does not show %s:\n%s", tt.page, want, body)
			}
		}
		if strings.Contains(body, "Not in use") != (tt.name != "acme") {
			t.Errorf("%s does not say whether the secret is in use", tt.page)
		}
		for i, choice := range []struct{ overlap, want string }{{"", `{"previousSecretKeyValidUntil":null}`}, {"1h", `{"previousSecretKeyValidUntil":"20`}} {
			res := post(t, c, tt.page+"/signing-secret/rotate", url.Values{"overlap": {choice.overlap}})
			if got := api.seen("POST " + tt.route + "/rotate"); res.Code != http.StatusSeeOther || len(got) != i+1 || !strings.HasPrefix(got[i].Body, choice.want) {
				t.Errorf("%s, overlap %q: %d, sent %+v", tt.page, choice.overlap, res.Code, got)
			}
		}
		api.caller.Scopes = []model.Scope{model.ScopeSubscriptionsManage, model.ScopeAdminAccounts}
		if res := get(t, c, tt.page); res.Code != http.StatusOK || strings.Contains(res.Body.String(), "/signing-secret/") {
			t.Errorf("%s offers to rotate what it cannot show: %d", tt.page, res.Code)
		}
		if ask, do := get(t, c, tt.page+"/signing-secret/rotate"), post(t, c, tt.page+"/signing-secret/rotate", nil); ask.Code != http.StatusForbidden || do.Code != http.StatusForbidden {
			t.Errorf("%s rotates what it cannot show: %d, %d", tt.page, ask.Code, do.Code)
		}
		if res := post(t, c, tt.page+"/signing-secret/reveal", nil); res.Code != http.StatusForbidden {
			t.Errorf("without the scope: %d", res.Code)
		}
		api.caller.Scopes = append(api.caller.Scopes, model.ScopeSigningReveal)
		if body := get(t, c, tt.page).Body.String(); !strings.Contains(body, "/signing-secret/reveal") || !strings.Contains(body, "/signing-secret/rotate") {
			t.Errorf("%s does not offer its secret with the narrow scope", tt.page)
		}
	}
}

// The pages of a secret follow its scheme: the code that verifies it, and no overlap where only one
// signature fits.
func TestSigningSecret_scheme(t *testing.T) {
	t.Parallel()
	const page, route = "/profiles/hub/signing-secret", "/events/1/profiles/hub/signing-secret"
	api, _ := setupAPI()
	api.set("GET /subscriptions/1/profiles/hub", map[string]any{"profileId": "hub", "signing": map[string]any{"scheme": "github"}})
	api.set("GET "+route, map[string]any{"secretKey": "old", "inUse": true, "scheme": "github"})
	api.set("POST "+route+"/rotate", map[string]any{})
	c := newConsole(t, api)
	if body := post(t, c, page+"/reveal", nil).Body.String(); !strings.Contains(body, "X-Hub-Signature-256") || !strings.Contains(body, "@octokit/webhooks-methods") {
		t.Errorf("the secret is not shown with its scheme:\n%s", body)
	}
	body := get(t, c, page+"/rotate").Body.String()
	if checkPage(t, c, body); strings.Contains(body, `name="overlap"`) || !strings.Contains(body, "stops working immediately") {
		t.Errorf("an overlap is offered:\n%s", body)
	}
	post(t, c, page+"/rotate", url.Values{"secretKey": {"next"}})
	if got := api.seen("POST " + route + "/rotate"); len(got) != 1 || strings.TrimSpace(got[0].Body) != `{"previousSecretKeyValidUntil":null,"secretKey":"next"}` {
		t.Errorf("sent %+v", got)
	}
}

func TestAttempt_rebuiltHMACHeaders(t *testing.T) {
	t.Parallel()
	own := map[string]string{"x-hub-signature": "x"}
	for _, tt := range []struct {
		profile    client.Profile
		name, want string
	}{
		{client.Profile{}, "", "X-Ib-Hmac-Signature X-Hub-Signature"},
		{client.Profile{}, "X-Sig", "X-Sig"},
		{client.Profile{Headers: own}, "", "X-Ib-Hmac-Signature"},
		{client.Profile{ComputedHeaders: own}, "", "X-Ib-Hmac-Signature"},
		{client.Profile{Signing: &client.ProfileSigning{Scheme: "github"}}, "", "X-Ib-Hmac-Signature"},
	} {
		if got := strings.Join(hmacHeaders(&tt.profile, tt.name), " "); got != tt.want {
			t.Errorf("%+v: %s", tt, got)
		}
	}
}

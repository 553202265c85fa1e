package web_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

func TestViewing_accountIdParameter(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	api.Caller.AccountID = "operator"
	if body := consoletest.Get(t, consoletest.New(t, api), "/profiles?accountId=acme").Body.String(); !strings.Contains(body, "Viewing <strong><bdi>ACME") {
		t.Error("accountId in an address shows the caller's own account")
	}
}

// INV console-form-of-account.
func TestViewing_formOfOneAccount(t *testing.T) {
	t.Parallel()
	for _, opened := range []string{"acme", "b", "c"} {
		for _, sent := range []string{"acme", "b", "c"} {
			api := fakeapi.New().Set("POST /accounts/1/accounts/"+sent+"/users", fakeapi.UserOf("bo"))
			c := consoletest.New(t, api)
			_, token, _ := strings.Cut(consoletest.Get(t, c, "/new-user?account="+opened).Body.String(), `name="csrf" value="`)
			token, _, _ = strings.Cut(token, `"`)
			res := consoletest.Post(t, c, "/new-user?account="+sent, url.Values{"csrf": {token}, "username": {"bo"}, "password": {"a long pass phrase"}})
			if saved := len(api.Seen("POST ")) > 0; saved != (opened == sent) {
				t.Errorf("a form of %s sent to %s: %d, saved: %t", opened, sent, res.Code, saved)
			}
		}
	}
}

func TestViewing_refused(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	c := consoletest.New(t, api)
	if res := consoletest.Get(t, c, "/profiles?account=nobody"); res.Code != http.StatusNotFound || !strings.Contains(res.Body.String(), "No account found with this ID") {
		t.Errorf("an unknown account: %d\n%s", res.Code, res.Body)
	}
	api.Caller.Scopes = []model.Scope{model.ScopeSubscriptionsRead}
	if res := consoletest.Get(t, c, "/profiles?account=other"); res.Code != http.StatusForbidden || len(api.Seen("GET /subscriptions/1/profiles")) > 0 {
		t.Errorf("without the scope: %d", res.Code)
	}
}

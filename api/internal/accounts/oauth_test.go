package accounts_test

import (
	"encoding/json"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/accounts"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/credential"
	"example.com/belfry/fsm/model"
)

// The answer has what RFC 6749 asks for, and the token opens what the key does
// until its time is over.
func TestToken_answerAndExpiry(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	id, _ := api.HashKey(apitest.KeyManage)
	form := apitest.TokenForm("client_id", "", "client_secret", "", "scope", "subscriptions:manage")
	for name, send := range map[string]func() string{
		"form": func() string { return h.AskToken(t, apitest.TokenForm(), 200, nil) },
		"basic": func() string {
			return h.AskToken(t, form, 200, map[string]string{"Authorization": apitest.BasicOf(id, apitest.KeyManage)})
		},
		"basic, id in both": func() string {
			return h.AskToken(t, apitest.TokenForm("client_secret", ""), 200, map[string]string{"Authorization": apitest.BasicOf(id, apitest.KeyManage)})
		},
	} {
		var out accounts.TokenOut
		if err := json.Unmarshal([]byte(send()), &out); err != nil {
			t.Fatal(err)
		}
		if out.TokenType != "Bearer" || out.ExpiresIn != 3600 || out.Scope != "subscriptions:manage" || strings.Contains(out.AccessToken, apitest.KeyManage) {
			t.Errorf("%s: %+v", name, out)
		}
		h.With(t, "Bearer "+out.AccessToken, 200)
		h.With(t, "bearer "+out.AccessToken, 200)
		h.With(t, "IBSSO "+out.AccessToken, 401)
		h.With(t, "App "+out.AccessToken, 401)
	}
	token := h.Bearer(t, apitest.TokenForm())
	h.Advance(time.Hour - time.Second)
	h.With(t, "Bearer "+token, 200)
	h.Advance(time.Second)
	h.With(t, "Bearer "+token, 401)
}

// A key whose parts need encoding can be sent by Basic, form-encoded as RFC
// 6749 says.
func TestToken_basicIsFormEncoded(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	const key = "a key: 100 % + more / ü"
	h.AddKey(t, key, model.Key{Account: apitest.Acme})
	id, _ := api.HashKey(key)
	form := apitest.TokenForm("client_id", "", "client_secret", "")
	h.AskToken(t, form, 200, map[string]string{"Authorization": apitest.BasicOf(id, url.QueryEscape(key))})
	h.AskToken(t, form, 400, map[string]string{"Authorization": apitest.BasicOf(id, key)}) // "% " is no escape
	h.AskToken(t, apitest.TokenForm("client_id", id, "client_secret", key), 200, nil)
}

// Errors come in the form that OAuth2 clients read and repeat nothing.
func TestToken_refusals(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	id, _ := api.HashKey(apitest.KeyManage)
	bare := apitest.TokenForm("client_id", "", "client_secret", "")
	of := func(key string) string {
		id, _ := api.HashKey(key)
		return apitest.TokenForm("client_id", id, "client_secret", key)
	}
	for name, tt := range map[string]struct {
		form, auth string
		status     int
		code       string
	}{
		"empty":                    {"", "", 400, accounts.OAuthInvalidRequest},
		"not encoded":              {"grant_type=%zz", "", 400, accounts.OAuthInvalidRequest},
		"no grant":                 {apitest.TokenForm("grant_type", ""), "", 400, accounts.OAuthInvalidRequest},
		"another grant":            {apitest.TokenForm("grant_type", "password"), "", 400, accounts.OAuthGrantType},
		"grant twice":              {apitest.TokenForm() + "&grant_type=client_credentials", "", 400, accounts.OAuthInvalidRequest},
		"secret twice":             {apitest.TokenForm() + "&client_secret=x", "", 400, accounts.OAuthInvalidRequest},
		"no secret":                {apitest.TokenForm("client_secret", ""), "", 400, accounts.OAuthInvalidRequest},
		"no id":                    {apitest.TokenForm("client_id", ""), "", 400, accounts.OAuthInvalidRequest},
		"in both places":           {apitest.TokenForm(), apitest.BasicOf(id, apitest.KeyManage), 400, accounts.OAuthInvalidRequest},
		"two ids":                  {apitest.TokenForm("client_id", "x", "client_secret", ""), apitest.BasicOf(id, apitest.KeyManage), 400, accounts.OAuthInvalidRequest},
		"another scheme":           {bare, "App " + apitest.KeyManage, 400, accounts.OAuthInvalidRequest},
		"basic garbage":            {bare, "Basic %%%", 400, accounts.OAuthInvalidRequest},
		"basic, secret not coded":  {bare, apitest.BasicOf(id, "%zz"), 400, accounts.OAuthInvalidRequest},
		"basic, id not coded":      {bare, apitest.BasicOf("%zz", apitest.KeyManage), 400, accounts.OAuthInvalidRequest},
		"wrong secret":             {apitest.TokenForm("client_secret", "wrong-"+apitest.Canary), "", 401, accounts.OAuthInvalidClient},
		"wrong secret by basic":    {bare, apitest.BasicOf(id, "wrong-"+apitest.Canary), 401, accounts.OAuthInvalidClient},
		"id of another key":        {apitest.TokenForm("client_id", "0123456789abcdef"), "", 401, accounts.OAuthInvalidClient},
		"expired":                  {of(apitest.KeyExpired), "", 401, accounts.OAuthInvalidClient},
		"disabled":                 {of(apitest.KeyOff), "", 401, accounts.OAuthInvalidClient},
		"from elsewhere":           {of(apitest.KeyElse), "", 401, accounts.OAuthInvalidClient},
		"scope that is not held":   {apitest.TokenForm("scope", "subscriptions:manage events:write"), "", 400, accounts.OAuthInvalidScope},
		"scope that is only meant": {apitest.TokenForm("scope", "subscriptions:read"), "", 400, accounts.OAuthInvalidScope},
	} {
		header := map[string]string{}
		if tt.auth != "" {
			header["Authorization"] = tt.auth
		}
		body := h.AskToken(t, tt.form, tt.status, header)
		var out accounts.OAuthError
		if err := json.Unmarshal([]byte(body), &out); err != nil || out.Error != tt.code || out.Description == "" {
			t.Errorf("%s: %v %+v", name, err, out)
		}
		if strings.Contains(body, apitest.Canary) || strings.Contains(body, apitest.KeyManage) {
			t.Errorf("%s: the answer repeats a secret: %s", name, body)
		}
	}
	if log := h.Log.String(); strings.Contains(log, apitest.Canary) || strings.Contains(log, apitest.KeyManage) {
		t.Error("a secret is in the log")
	}
	apitest.Scenario{
		Method: "POST", URL: apitest.TokenPath, Body: apitest.TokenForm("client_secret", "wrong"), Header: map[string]string{"Content-Type": apitest.TypeForm}, Status: 401,
		Headers: map[string]string{"Www-Authenticate": `Basic realm="belfry"`, "Cache-Control": "no-store"},
	}.On(t, h)
	apitest.Scenario{Method: "POST", URL: apitest.TokenPath, Body: `{}`, Status: 415, Has: []string{`"code":"unsupported_media_type"`}}.On(t, h)
	h.AskToken(t, apitest.TokenForm("scope", strings.Repeat("x", apitest.ConfigBodyLimit)), 413, nil)
}

// What becomes of a key counts for its tokens at once.
func TestToken_followsItsKey(t *testing.T) {
	t.Parallel()
	id, _ := api.HashKey(apitest.KeyManage)
	own := apitest.AccountsPath + "/acme/keys/" + id
	for name, tt := range map[string]struct {
		apitest.Scenario
		anew   bool
		passes time.Duration
		then   int
	}{
		"disabled":         {apitest.Scenario{Method: "PUT", URL: own, Body: `{"disabled":true}`, Status: 200}, false, 0, 401},
		"scopes taken":     {apitest.Scenario{Method: "PUT", URL: own, Body: `{"scopes":[]}`, Status: 200}, false, 0, 403},
		"bound elsewhere":  {apitest.Scenario{Method: "PUT", URL: own, Body: `{"cidrs":["203.0.113.0/24"]}`, Status: 200}, false, 0, 401},
		"bound to here":    {apitest.Scenario{Method: "PUT", URL: own, Body: `{"cidrs":["192.0.2.1"]}`, Status: 200}, false, 0, 200},
		"account disabled": {apitest.Scenario{Method: "PUT", URL: apitest.AccountsPath + "/acme", Body: `{"disabled":true}`, Status: 200}, false, 0, 401},
		"deleted":          {apitest.Scenario{Method: "DELETE", URL: own, Status: 204}, false, 0, 401},
		"made anew":        {apitest.Scenario{Method: "DELETE", URL: own, Status: 204}, true, 0, 401},
		"expires":          {apitest.Scenario{Method: "PUT", URL: own, Body: `{"expiresAt":"2026-11-23T10:00:01Z"}`, Status: 200}, false, time.Second, 401},
		"not yet":          {apitest.Scenario{Method: "PUT", URL: own, Body: `{"expiresAt":"2026-11-23T10:00:01Z"}`, Status: 200}, false, time.Second - 1, 200},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := apitest.New(t)
			token := h.Bearer(t, apitest.TokenForm())
			h.With(t, "Bearer "+token, 200)
			h.Must(t, tt.Method, tt.URL, apitest.KeyAdmin, tt.Body, tt.Status)
			if tt.anew {
				h.AddKey(t, apitest.KeyManage, model.Key{Account: apitest.Acme, Scopes: []model.Scope{model.ScopeSubscriptionsManage}})
			}
			h.Advance(tt.passes)
			h.With(t, "Bearer "+token, tt.then)
		})
	}
}

// A token is worth nothing when a byte of it is another, on a cluster with
// another key, and when it names nobody.
func TestToken_forged(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	token := h.Bearer(t, apitest.TokenForm())
	for i := range len(token) - 1 { // the last digit carries bits that are not looked at
		c := byte('A')
		if token[i] == c {
			c = 'B'
		}
		forged := token[:i] + string(c) + token[i+1:]
		if _, ok := h.Router.Tokens.Parse(forged); ok {
			t.Errorf("byte %d can be changed", i)
		}
	}
	other := apitest.New(t, func(o *api.Options) { o.TokenKeys = h.Signer([]byte(strings.Repeat("x", apitest.TokenKeySize))).Keys })
	other.With(t, "Bearer "+token, 401)
	h.With(t, "Bearer "+apitest.Issue(h.Router.Tokens, credential.Bearer, "nobody", 1, time.Hour), 401)
	h.With(t, "Bearer "+apitest.Issue(h.Router.Tokens, credential.Bearer, "key:none", 1, time.Hour), 401)
	h.With(t, "IBSSO "+apitest.Issue(h.Router.Tokens, credential.Session, "user:none", 1, time.Hour), 401)
	h.With(t, "Bearer "+token, 200)
}

// What ends the tokens of a key ends them for good; other changes end none.
func TestToken_endsForGood(t *testing.T) {
	t.Parallel()
	id, _ := api.HashKey(apitest.KeyManage)
	const acme = apitest.AccountsPath + "/" + apitest.Acme
	key := acme + "/keys/" + id
	for name, tt := range map[string]struct {
		url, change, back string
		status            int
	}{
		"disabled":          {key, `{"disabled":true}`, `{"disabled":false}`, 401},
		"expired":           {key, "", `{"expiresAt":null}`, 401},
		"fewer scopes":      {key, `{"scopes":["subscriptions:read"]}`, `{"scopes":["subscriptions:manage"]}`, 401},
		"fewer addresses":   {key, `{"cidrs":["198.51.100.0/24"]}`, `{"cidrs":[]}`, 401},
		"account disabled":  {acme, `{"disabled":true}`, `{"disabled":false}`, 401},
		"another name":      {key, `{"name":"shop"}`, `{"name":"till"}`, 200},
		"more scopes":       {key, `{"scopes":["subscriptions:manage","events:read"]}`, `{}`, 200},
		"account's name":    {acme, `{"name":"Acme"}`, `{"name":"ACME"}`, 200},
		"account was never": {acme, `{"disabled":false}`, `{}`, 200},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := apitest.UserHarness(t)
			first, session := "Bearer "+h.Bearer(t, apitest.TokenForm()), apitest.SignIn(t, h, "ana")
			renewed := "Bearer " + h.Renewed(t, first)
			if tt.change == "" {
				h.Must(t, "PUT", tt.url, apitest.KeyAdmin, `{"expiresAt":"`+time.Unix(0, h.Now.Load()).UTC().Add(time.Minute).Format(time.RFC3339)+`"}`, 200)
				h.Advance(time.Minute)
			} else {
				h.Must(t, "PUT", tt.url, apitest.KeyAdmin, tt.change, 200)
			}
			h.Must(t, "PUT", tt.url, apitest.KeyAdmin, tt.back, 200)
			h.With(t, first, tt.status)
			h.With(t, renewed, tt.status)
			h.With(t, "Bearer "+h.Bearer(t, apitest.TokenForm()), 200)
			if tt.url == acme {
				h.With(t, session, tt.status)
				h.With(t, apitest.SignIn(t, h, "ana"), 200)
			} else {
				h.With(t, session, 200)
			}
		})
	}
}

// An API key opens the same with either word before it, and is no token for that.
func TestBearer_takesAPIKeys(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	for key, status := range map[string]int{apitest.KeyManage: 200, apitest.KeyAdmin: 200, apitest.KeyOff: 401, apitest.KeyExpired: 401, apitest.KeyManage + "x": 401, "e30." + apitest.KeyManage: 401} {
		h.With(t, "App "+key, status)
		h.With(t, "bearer "+key, status)
		h.With(t, "IBSSO "+key, 401)
	}
	if asApp, asBearer := withBody(t, h, "App "+apitest.KeyManage), withBody(t, h, "Bearer "+apitest.KeyManage); !cmp.Equal(asApp, asBearer) {
		t.Errorf("the caller differs: %s", cmp.Diff(asApp, asBearer))
	}
	apitest.Scenario{Method: "POST", URL: apitest.SessionPath + "/renewal", Header: map[string]string{"Authorization": "Bearer " + apitest.KeyManage}, Status: 400}.On(t, h)
}

package accounts_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/accounts"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

func TestPortal_create(t *testing.T) {
	t.Parallel()
	const weak, bound, brief = "weak-key-of-the-portal", "bound-key-of-the-portal", "brief-key-of-the-portal"
	h := apitest.New(t, apitest.WithPortal)
	enough := append(model.DefaultPortalScopes(), model.ScopeAccountsManage)
	h.AddKey(t, weak, model.Key{Account: apitest.Acme, Scopes: []model.Scope{model.ScopeAccountsManage}})
	h.AddKey(t, bound, model.Key{Account: apitest.Acme, Scopes: enough, CIDRs: apitest.MustPrefixes("192.0.2.0/24")})
	h.AddKey(t, brief, model.Key{Account: apitest.Acme, Scopes: enough, ExpiresAt: h.Options.Now().Add(time.Minute)})
	longest := "https://a.example/" + strings.Repeat("x", accounts.MaxReturnURL-len("https://a.example/"))
	for _, tt := range []struct {
		key, body string
		status    int
		has       string
	}{
		{apitest.KeyAdmin, `{}`, 201, `"scopes":["subscriptions:manage","events:read","events:test","signing:reveal","events:resend"],"expiresAt":"2026-11-23T11:00:00Z"`},
		{apitest.KeyFull, `{"expiresInSeconds":604800}`, 201, `"url":"http://example.com/portal/`},
		{apitest.KeyAdmin, `{"embedded":true,"theme":"dark"}`, 201, `/open?embedded=true&theme=dark&token=`}, // as curl prints it
		{apitest.KeyAdmin, `{"expiresInSeconds":604801}`, 400, "/expiresInSeconds"},
		{apitest.KeyAdmin, `{"expiresInSeconds":0}`, 400, "/expiresInSeconds"},
		{apitest.KeyAdmin, `{"scopes":[]}`, 400, "must not be empty"},
		{apitest.KeyAdmin, `{"scopes":["events"]}`, 400, "is not a valid scope"},
		{apitest.KeyAdmin, `{"scopes":["accounts:manage"]}`, 400, "administrative"},
		{apitest.KeyAdmin, `{"scopes":["admin:accounts"]}`, 400, "administrative"},
		{apitest.KeyAdmin, `{"scopes":["admin:events"]}`, 400, "administrative"},
		{apitest.KeyAdmin, `{"scopes":["admin:cluster"]}`, 400, "administrative"},
		{apitest.KeyAdmin, `{"profileId":"a\u0000"}`, 400, "/profileId"},
		{apitest.KeyAdmin, `{"returnUrl":"` + longest + `"}`, 201, "linkId"},
		{apitest.KeyAdmin, `{"returnUrl":"` + longest + `x"}`, 400, "/returnUrl"},
		{apitest.KeyAdmin, `{"returnUrl":"javascript:alert(1)"}`, 400, "/returnUrl"},
		{apitest.KeyAdmin, `{"returnUrl":"/settings"}`, 400, "/returnUrl"},
		{apitest.KeyAdmin, `{"embedded":false,"theme":""}`, 201, "/open?token="},
		{apitest.KeyAdmin, `{"theme":"SYSTEM"}`, 201, "/open?theme=system"},
		{apitest.KeyAdmin, `{"theme":"sepia"}`, 400, "/theme"},
		{weak, `{}`, 403, "/scopes"},
		{weak, `{"scopes":["events:read"]}`, 403, "/scopes/0"},
		{bound, `{}`, 403, "any address"},
		{brief, `{"expiresInSeconds":60}`, 201, "linkId"},
		{brief, `{"expiresInSeconds":61}`, 403, "/expiresInSeconds"},
	} {
		apitest.Scenario{Method: http.MethodPost, URL: apitest.AcmeLinks, Key: tt.key, Body: tt.body, Status: tt.status, Has: []string{tt.has}}.On(t, h)
	}
}

// A link that names no scopes gains the narrow ones that its creator can give.
func TestPortal_defaultScopes(t *testing.T) {
	t.Parallel()
	const creator, always = "key-of-the-creator-of-links", `"scopes":["subscriptions:manage","events:read","events:test"`
	for _, tt := range []struct {
		holds  model.Scope
		body   string
		status int
		has    string
	}{
		{model.ScopeAuditRead, `{}`, 201, always + `]`},
		{model.ScopeSecurityReveal, `{}`, 201, always + `,"signing:reveal"]`},
		{model.ScopeSigningReveal, `{}`, 201, always + `,"signing:reveal"]`},
		{model.ScopeEventsWrite, `{}`, 201, always + `,"events:resend"]`},
		{model.ScopeEventsResend, `{}`, 201, always + `,"events:resend"]`},
		{model.ScopeAdminAccounts, `{}`, 201, always + `,"signing:reveal","events:resend"]`},
		{model.ScopeAdminAccounts, `{` + always + `]}`, 201, always + `]`},
		{model.ScopeEventsWrite, `{"scopes":["signing:reveal"]}`, 403, "/scopes/0"},
	} {
		h := apitest.New(t, apitest.WithPortal)
		h.AddKey(t, creator, model.Key{Account: apitest.Acme, Scopes: append(model.DefaultPortalScopes(), model.ScopeAccountsManage, tt.holds)})
		apitest.Scenario{Method: http.MethodPost, URL: apitest.AcmeLinks, Key: creator, Body: tt.body, Status: tt.status, Has: []string{tt.has}}.On(t, h)
	}
}

// A link opens one session, which ends with it or after twelve hours, and is not renewed.
func TestPortal_session(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, apitest.WithPortal, func(o *api.Options) { o.PortalOrigin = "https://hooks.example" })
	for seconds, lasts := range map[string]time.Duration{"600": 10 * time.Minute, "604800": 12 * time.Hour} {
		var l accounts.PortalLinkOut
		if err := json.Unmarshal([]byte(h.Must(t, http.MethodPost, apitest.AcmeLinks, apitest.KeyAdmin, `{"profileId":"p","expiresInSeconds":`+seconds+`}`, 201)), &l); err != nil {
			t.Fatal(err)
		}
		token := strings.TrimPrefix(l.URL, "https://hooks.example/portal/"+l.LinkID+"/open?token=")
		h.Must(t, http.MethodGet, apitest.SessionPath, token, "", 401)
		h.Must(t, http.MethodPost, apitest.PortalSessionPath, "", `{"token":"`+strings.Replace(apitest.SampleLinkToken, apitest.SampleLinkID, l.LinkID, 1)+`"}`, 401)
		auth := map[string]string{"Authorization": h.OpenPortal(t, token)}
		h.Must(t, http.MethodPost, apitest.PortalSessionPath, "", `{"token":"`+token+`"}`, 401)
		h.Advance(lasts - time.Second)
		apitest.Scenario{Method: http.MethodGet, URL: apitest.SessionPath, Header: auth, Status: 200, Has: []string{`"accountId":"acme"`, `"profileId":"p"`, l.LinkID}}.On(t, h)
		apitest.Scenario{Method: http.MethodPost, URL: apitest.SessionPath + "/renewal", Header: auth, Status: 400, Has: []string{"new portal link"}}.On(t, h)
		h.Advance(time.Second)
		apitest.Scenario{Method: http.MethodGet, URL: apitest.SessionPath, Header: auth, Status: 401}.On(t, h)
		if strings.Contains(h.Log.String(), token) {
			t.Error("the log has the token of the link")
		}
	}
}

// The door learns a link's look from its URL, and the other pages from the session.
func TestPortal_look(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, apitest.WithPortal)
	var l accounts.PortalLinkOut
	if err := json.Unmarshal([]byte(h.Must(t, http.MethodPost, apitest.AcmeLinks, apitest.KeyAdmin, `{"embedded":true,"theme":"dark"}`, 201)), &l); err != nil {
		t.Fatal(err)
	}
	_, token, ok := strings.Cut(l.URL, "/open?embedded=true&theme=dark&token=")
	if !ok {
		t.Fatalf("the URL is %s", l.URL)
	}
	auth := map[string]string{"Authorization": h.OpenPortal(t, token)}
	apitest.Scenario{Method: http.MethodGet, URL: apitest.SessionPath, Header: auth, Status: 200, Has: []string{`"embedded":true,"theme":"DARK"`}}.On(t, h)
}

// INV api-portal-confined: on no route does the strongest portal session of another account see or
// change anything of acme, however it names acme, or administer anything.
func TestPortal_confined(t *testing.T) {
	t.Parallel()
	h, all := apitest.SampleHarness(t), apitest.Samples()
	links := h.Options.PortalLinks.(apitest.FakePortal)
	l := links[apitest.SampleLinkID]
	l.Account = apitest.Other
	links[apitest.SampleLinkID] = l
	auth, before := h.OpenPortal(t, apitest.SampleLinkToken), h.Config.OwnedByAcme()
	for _, r := range h.Router.Routes() {
		if r.Scope == rest.ScopePublic || r.EndsSession {
			continue
		}
		name := r.Method + " " + r.Path
		switched := map[string]string{"Authorization": auth, apitest.HeaderAccount: apitest.Acme}
		apitest.WantRefusal(t, name+" with the header", h.Do(t, apitest.Scenario{Method: r.Method, URL: all[name].URL, Body: all[name].Body, Header: switched}), 403)
		for _, s := range []apitest.Sample{all[name], all[name].Of(apitest.Acme)} {
			res := h.Send(t, &r, s, auth, "")
			if strings.HasPrefix(string(r.Scope), "admin:") || r.Scope == model.ScopeAccountsManage {
				apitest.WantRefusal(t, name, res, 403)
			} else if res.Code == 401 || s.Other == 404 && res.Code < 400 {
				t.Errorf("%s %s: %d\n%s", r.Method, s.URL, res.Code, res.Body)
			}
			for _, m := range apitest.Marks {
				if strings.Contains(res.Body.String(), m) && !strings.Contains(s.URL+s.Body, m) {
					t.Errorf("%s shows %s in\n%s", name, m, res.Body)
				}
			}
		}
	}
	if after := h.Config.OwnedByAcme(); after != before {
		t.Errorf("acme was %s and is %s", before, after)
	}
}

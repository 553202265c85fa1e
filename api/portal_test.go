package api

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

const (
	acmeLinks       = accountsPath + "/acme/portal-links"
	sampleLinkID    = "samplelink00"
	sampleLinkToken = portalPrefix + sampleLinkID + "_0123456789012345678901234567890123456789012"
)

// fakePortal keeps links by id, for one request at a time.
type fakePortal map[string]model.PortalLink

// samplePortal has a link that can be used again and again, as samples are.
func samplePortal() fakePortal {
	id, hash := HashKey(keyPrefix + strings.TrimPrefix(sampleLinkToken, portalPrefix))
	return fakePortal{id: {ID: id, Hash: hash, Account: accAcme, Scopes: model.PortalScopes(), ExpiresAt: time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)}}
}

func (f fakePortal) PortalLink(id string, now time.Time) (model.PortalLink, error) {
	if !now.Before(f[id].ExpiresAt) {
		return model.PortalLink{}, errUnauthorized()
	}
	return f[id], nil
}

func (f fakePortal) CreatePortalLink(_ context.Context, _ model.Actor, l model.PortalLink) error {
	f[l.ID] = l
	return nil
}

func (f fakePortal) UsePortalLink(_ context.Context, _ model.Actor, _, id string) error {
	l := f[id]
	l.Used = id != sampleLinkID
	f[id] = l
	return nil
}

func (f fakePortal) RevokePortalLink(_ context.Context, _ model.Actor, _, id string) error {
	delete(f, id)
	return nil
}

func withPortal(o *Options) { o.PortalLinks = samplePortal() }

// openPortal uses a link, and gives the Authorization header of its session.
func (h *harness) openPortal(t *testing.T, token string) string {
	t.Helper()
	var out sessionOut
	if err := json.Unmarshal([]byte(h.must(t, http.MethodPost, portalSessionPath, "", `{"token":"`+token+`"}`, 200)), &out); err != nil {
		t.Fatal(err)
	}
	return "IBSSO " + out.Token
}

func TestPortal_create(t *testing.T) {
	t.Parallel()
	const weak, bound, brief = "weak-key-of-the-portal", "bound-key-of-the-portal", "brief-key-of-the-portal"
	h := newHarness(t, withPortal)
	enough := append(model.DefaultPortalScopes(), model.ScopeAccountsManage)
	h.addKey(t, weak, model.Key{Account: accAcme, Scopes: []model.Scope{model.ScopeAccountsManage}})
	h.addKey(t, bound, model.Key{Account: accAcme, Scopes: enough, CIDRs: mustPrefixes("192.0.2.0/24")})
	h.addKey(t, brief, model.Key{Account: accAcme, Scopes: enough, ExpiresAt: h.opts.Now().Add(time.Minute)})
	longest := "https://a.example/" + strings.Repeat("x", maxReturnURL-len("https://a.example/"))
	for _, tt := range []struct {
		key, body string
		status    int
		has       string
	}{
		{keyAdmin, `{}`, 201, `"scopes":["subscriptions:manage","events:read","events:test","signing:reveal","events:resend"],"expiresAt":"2026-11-23T11:00:00Z"`},
		{keyFull, `{"expiresInSeconds":604800}`, 201, `"url":"http://example.com/portal/`},
		{keyAdmin, `{"embedded":true,"theme":"dark"}`, 201, `/open?embedded=true&theme=dark&token=`}, // as curl prints it
		{keyAdmin, `{"expiresInSeconds":604801}`, 400, "/expiresInSeconds"},
		{keyAdmin, `{"expiresInSeconds":0}`, 400, "/expiresInSeconds"},
		{keyAdmin, `{"scopes":[]}`, 400, "at least one"},
		{keyAdmin, `{"scopes":["events"]}`, 400, "is not a valid scope"},
		{keyAdmin, `{"scopes":["accounts:manage"]}`, 400, "administrative"},
		{keyAdmin, `{"scopes":["admin:accounts"]}`, 400, "administrative"},
		{keyAdmin, `{"scopes":["admin:events"]}`, 400, "administrative"},
		{keyAdmin, `{"scopes":["admin:cluster"]}`, 400, "administrative"},
		{keyAdmin, `{"profileId":"a\u0000"}`, 400, "/profileId"},
		{keyAdmin, `{"returnUrl":"` + longest + `"}`, 201, "linkId"},
		{keyAdmin, `{"returnUrl":"` + longest + `x"}`, 400, "/returnUrl"},
		{keyAdmin, `{"returnUrl":"javascript:alert(1)"}`, 400, "/returnUrl"},
		{keyAdmin, `{"returnUrl":"/settings"}`, 400, "/returnUrl"},
		{keyAdmin, `{"embedded":false,"theme":""}`, 201, "/open?token="},
		{keyAdmin, `{"theme":"SYSTEM"}`, 201, "/open?theme=system"},
		{keyAdmin, `{"theme":"sepia"}`, 400, "/theme"},
		{weak, `{}`, 403, "/scopes"},
		{weak, `{"scopes":["events:read"]}`, 403, "/scopes/0"},
		{bound, `{}`, 403, "any address"},
		{brief, `{"expiresInSeconds":60}`, 201, "linkId"},
		{brief, `{"expiresInSeconds":61}`, 403, "/expiresInSeconds"},
	} {
		scenario{method: http.MethodPost, url: acmeLinks, key: tt.key, body: tt.body, status: tt.status, has: []string{tt.has}}.on(t, h)
	}
}

// levelTwoPortal keeps links while some nodes do not know the scopes of feature level three.
type levelTwoPortal struct{ fakePortal }

func (f levelTwoPortal) CreatePortalLink(ctx context.Context, by model.Actor, l model.PortalLink) error {
	if slices.ContainsFunc(l.Scopes, func(s model.Scope) bool { return s.Level() > model.LevelTwo }) {
		return &model.Error{Code: model.CodeConflict, Field: "scopes", Message: "upgrade the others first"}
	}
	return f.fakePortal.CreatePortalLink(ctx, by, l)
}

// A link that names no scopes gains the narrow ones that its creator can give and all nodes know.
func TestPortal_defaultScopes(t *testing.T) {
	t.Parallel()
	const creator, always = "key-of-the-creator-of-links", `"scopes":["subscriptions:manage","events:read","events:test"`
	for _, tt := range []struct {
		holds    model.Scope
		levelTwo bool
		body     string
		status   int
		has      string
	}{
		{model.ScopeAuditRead, false, `{}`, 201, always + `]`},
		{model.ScopeSecurityReveal, false, `{}`, 201, always + `,"signing:reveal"]`},
		{model.ScopeSigningReveal, false, `{}`, 201, always + `,"signing:reveal"]`},
		{model.ScopeEventsWrite, false, `{}`, 201, always + `,"events:resend"]`},
		{model.ScopeEventsResend, false, `{}`, 201, always + `,"events:resend"]`},
		{model.ScopeAdminAccounts, false, `{}`, 201, always + `,"signing:reveal","events:resend"]`},
		{model.ScopeAdminAccounts, false, `{` + always + `]}`, 201, always + `]`},
		{model.ScopeEventsWrite, false, `{"scopes":["signing:reveal"]}`, 403, "/scopes/0"},
		{model.ScopeAdminAccounts, true, `{}`, 201, always + `]`},
		{model.ScopeAdminAccounts, true, `{"scopes":["events:read","events:resend"]}`, 409, "upgrade"},
	} {
		h := newHarness(t, withPortal, func(o *Options) {
			if tt.levelTwo {
				o.PortalLinks = levelTwoPortal{samplePortal()}
			}
		})
		h.addKey(t, creator, model.Key{Account: accAcme, Scopes: append(model.DefaultPortalScopes(), model.ScopeAccountsManage, tt.holds)})
		scenario{method: http.MethodPost, url: acmeLinks, key: creator, body: tt.body, status: tt.status, has: []string{tt.has}}.on(t, h)
	}
}

// A link opens one session, which ends with it or after twelve hours, and is not renewed.
func TestPortal_session(t *testing.T) {
	t.Parallel()
	h := newHarness(t, withPortal, func(o *Options) { o.PortalOrigin = "https://hooks.example" })
	for seconds, lasts := range map[string]time.Duration{"600": 10 * time.Minute, "604800": DefaultSessionLimit} {
		var l portalLinkOut
		if err := json.Unmarshal([]byte(h.must(t, http.MethodPost, acmeLinks, keyAdmin, `{"profileId":"p","expiresInSeconds":`+seconds+`}`, 201)), &l); err != nil {
			t.Fatal(err)
		}
		token := strings.TrimPrefix(l.URL, "https://hooks.example/portal/"+l.LinkID+"/open?token=")
		h.must(t, http.MethodGet, sessionPath, token, "", 401)
		h.must(t, http.MethodPost, portalSessionPath, "", `{"token":"`+strings.Replace(sampleLinkToken, sampleLinkID, l.LinkID, 1)+`"}`, 401)
		auth := map[string]string{"Authorization": h.openPortal(t, token)}
		h.must(t, http.MethodPost, portalSessionPath, "", `{"token":"`+token+`"}`, 401)
		h.advance(lasts - time.Second)
		scenario{method: http.MethodGet, url: sessionPath, header: auth, status: 200, has: []string{`"accountId":"acme"`, `"profileId":"p"`, l.LinkID}}.on(t, h)
		scenario{method: http.MethodPost, url: sessionPath + "/renewal", header: auth, status: 400, has: []string{"new portal link"}}.on(t, h)
		h.advance(time.Second)
		scenario{method: http.MethodGet, url: sessionPath, header: auth, status: 401}.on(t, h)
		if strings.Contains(h.log.String(), token) {
			t.Error("the log has the token of the link")
		}
	}
}

// The door learns a link's look from its URL, and the other pages from the session.
func TestPortal_look(t *testing.T) {
	t.Parallel()
	h := newHarness(t, withPortal)
	var l portalLinkOut
	if err := json.Unmarshal([]byte(h.must(t, http.MethodPost, acmeLinks, keyAdmin, `{"embedded":true,"theme":"dark"}`, 201)), &l); err != nil {
		t.Fatal(err)
	}
	_, token, ok := strings.Cut(l.URL, "/open?embedded=true&theme=dark&token=")
	if !ok {
		t.Fatalf("the URL is %s", l.URL)
	}
	auth := map[string]string{"Authorization": h.openPortal(t, token)}
	scenario{method: http.MethodGet, url: sessionPath, header: auth, status: 200, has: []string{`"embedded":true,"theme":"DARK"`}}.on(t, h)
}

// INV api-portal-confined: on no route does the strongest portal session of another account see or
// change anything of acme, however it names acme, or administer anything.
func TestPortal_confined(t *testing.T) {
	t.Parallel()
	h, all := sampleHarness(t), samples()
	links := h.opts.PortalLinks.(fakePortal)
	l := links[sampleLinkID]
	l.Account = accOther
	links[sampleLinkID] = l
	auth, before := h.openPortal(t, sampleLinkToken), h.config.ownedByAcme()
	for _, r := range h.router.Routes() {
		if r.scope == scopePublic || r.endsSession {
			continue
		}
		name := r.method + " " + r.path
		switched := map[string]string{"Authorization": auth, headerAccount: accAcme}
		wantRefusal(t, name+" with the header", h.do(t, scenario{method: r.method, url: all[name].url, body: all[name].body, header: switched}), 403)
		for _, s := range []sample{all[name], all[name].of(accAcme)} {
			res := h.send(t, &r, s, auth, "")
			if strings.HasPrefix(string(r.scope), "admin:") || r.scope == model.ScopeAccountsManage {
				wantRefusal(t, name, res, 403)
			} else if res.Code == 401 || s.other == 404 && res.Code < 400 {
				t.Errorf("%s %s: %d\n%s", r.method, s.url, res.Code, res.Body)
			}
			for _, m := range marks {
				if strings.Contains(res.Body.String(), m) && !strings.Contains(s.url+s.body, m) {
					t.Errorf("%s shows %s in\n%s", name, m, res.Body)
				}
			}
		}
	}
	if after := h.config.ownedByAcme(); after != before {
		t.Errorf("acme was %s and is %s", before, after)
	}
}

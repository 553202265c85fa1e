package api_test

import (
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/credential"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// keyBack was disabled and enabled again.
const keyBack = "back-key-of-the-matrix--"

// matrixKeys adds the keys of one row of the matrix.
type matrixKeys struct{ exact, other, under string }

func addMatrixKeys(t *testing.T, h *apitest.Harness, scope model.Scope, grants ...model.Scope) matrixKeys {
	t.Helper()
	k := matrixKeys{exact: "exact-key-of-the-matrix-", other: "other-key-of-the-matrix-", under: "under-key-of-the-matrix-"}
	var exact, under []model.Scope
	if scope.Known() {
		exact = append([]model.Scope{scope}, grants...)
	}
	for _, s := range model.AllScopes() {
		if !scope.Allows([]model.Scope{s}) {
			under = append(under, s)
		}
	}
	h.AddKey(t, k.exact, model.Key{Account: apitest.Acme, Scopes: exact})
	h.AddKey(t, k.other, model.Key{Account: apitest.Other, Scopes: exact})
	h.AddKey(t, k.under, model.Key{Account: apitest.Acme, Scopes: under})
	h.AddKey(t, keyBack, model.Key{Account: apitest.Acme, Scopes: model.AllScopes()})
	id, _ := api.HashKey(keyBack)
	for _, disabled := range []bool{true, false} {
		apitest.Must(h.Config.UpdateKey(t.Context(), model.Actor{Name: "system"}, apitest.Acme, id, model.KeyPatch{Disabled: model.Some(disabled)}))
	}
	return k
}

// unauthorized are credentials that open nothing, by name.
func unauthorized(t *testing.T, h *apitest.Harness, s apitest.Sample) map[string]string {
	t.Helper()
	basic := func(text string) string { return "Basic " + base64.StdEncoding.EncodeToString([]byte(text)) }
	old := apitest.Issue(h.Router.Tokens, credential.Bearer, "key:none", 1, -time.Hour)
	return map[string]string{
		"missing": "", "garbage": "App nonsense-nonsense-nonsense", "no scheme": apitest.KeyAdmin, "scheme alone": "App", "unknown scheme": "Digest " + apitest.KeyAdmin,
		"basic garbage": "Basic %%%", "basic, no colon": basic("ana"),
		"token garbage": "Bearer a.b", "token of another kind": "IBSSO " + strings.TrimPrefix(h.Authorization(t, apitest.Sample{Token: true}, apitest.KeyFull), "Bearer "), "old token": "Bearer " + old,
		"token from before its key was disabled and enabled": h.Authorization(t, apitest.Sample{Token: true}, keyBack),
		"expired": h.Authorization(t, s, apitest.KeyExpired), "disabled": h.Authorization(t, s, apitest.KeyOff), "from elsewhere": h.Authorization(t, s, apitest.KeyElse), "too long": "App " + strings.Repeat("x", rest.MaxAuthorization),
	}
}

// INV api-own-account: the matrix of every route by every kind of credentials. What must
// come of it follows from the scope in the table.
func TestAuthorization_matrix(t *testing.T) {
	t.Parallel()
	all := apitest.Samples()
	for _, r := range apitest.New(t).Router.Routes() {
		t.Run(r.Method+" "+r.Path, func(t *testing.T) {
			t.Parallel()
			s, ok := all[r.Method+" "+r.Path]
			if !ok {
				t.Fatal("the route has no sample")
			}
			h := apitest.SampleHarness(t)
			k := addMatrixKeys(t, h, r.Scope, s.Grants...)
			before, written := h.Config.Changes(), h.Cluster.Calls()
			if r.Scope != rest.ScopePublic {
				for name, auth := range unauthorized(t, h, s) {
					res := h.Send(t, &r, s, auth, "")
					apitest.WantRefusal(t, name, res, 401)
					if res.Header().Get("Www-Authenticate") == "" {
						t.Errorf("%s: no WWW-Authenticate", name)
					}
				}
				if r.Scope != rest.ScopeCaller {
					apitest.WantRefusal(t, "under-scoped", h.Send(t, &r, s, h.Authorization(t, s, k.under), ""), 403)
				}
			} else if !s.OwnAuth {
				for name, auth := range unauthorized(t, h, s) {
					if res := h.Send(t, &r, s, auth, ""); res.Code != s.Status {
						t.Errorf("%s on a public route: %d, want %d", name, res.Code, s.Status)
					}
				}
				if r.Path == apitest.SessionPath { // the password in the body is right, so these are sign-ins
					before += rest.SessionRecords
				}
			}
			if h.Config.Changes() != before || h.Cluster.Calls() != written {
				t.Error("credentials that open nothing changed something")
			}
			checkOther(t, h, &r, s, k)
			checkNamed(t, h, &r, s, k)
			if res := h.Send(t, &r, s, ownCredentials(t, h, &r, s, k), ""); res.Code != s.Status {
				t.Errorf("own: %d, want %d\n%s", res.Code, s.Status, res.Body)
			}
		})
	}
}

func ownCredentials(t *testing.T, h *apitest.Harness, r *rest.Route, s apitest.Sample, k matrixKeys) string {
	t.Helper()
	if r.Scope == rest.ScopePublic {
		return ""
	}
	return h.Authorization(t, s, k.exact)
}

// checkOther: the same scope in another account gets nothing of acme's and
// changes nothing of it.
func checkOther(t *testing.T, h *apitest.Harness, r *rest.Route, s apitest.Sample, k matrixKeys) {
	t.Helper()
	operator := strings.HasPrefix(string(r.Scope), "admin:")
	if r.Scope == rest.ScopePublic || s.Token || operator {
		if s.Other != 0 {
			t.Error("the sample has a status for another account, but the route serves all alike")
		}
		return
	}
	before := h.Config.OwnedByAcme()
	res := h.Send(t, r, s, h.Authorization(t, s, k.other), "")
	if res.Code != s.Other {
		t.Errorf("other account: %d, want %d\n%s", res.Code, s.Other, res.Body)
	}
	for _, m := range apitest.Marks {
		if strings.Contains(res.Body.String(), m) && !strings.Contains(s.URL+s.Body, m) {
			t.Errorf("other account sees %s in\n%s", m, res.Body)
		}
	}
	if after := h.Config.OwnedByAcme(); after != before {
		t.Errorf("other account changed acme: %s, then %s", before, after)
	}
}

// checkNamed: on every route of events, callers of another account with admin:events
// are served what acme is once they name it, and callers without it never are.
func checkNamed(t *testing.T, h *apitest.Harness, r *rest.Route, s apitest.Sample, k matrixKeys) {
	t.Helper()
	if !strings.HasPrefix(string(r.Scope), "events:") {
		return
	}
	const support = "support-key-of-the-matrix"
	h.AddKey(t, support, model.Key{Account: apitest.Other, Scopes: append([]model.Scope{r.Scope, model.ScopeAdminEvents}, s.Grants...)})
	ask := func(key, account string) *httptest.ResponseRecorder {
		t.Helper()
		return h.Send(t, r, s.Of(account), "App "+key, "")
	}
	if res := ask(k.other, apitest.Acme); res.Code != 400 && res.Code != 404 {
		t.Errorf("acme named without admin:events: %d\n%s", res.Code, res.Body)
	}
	if res := ask(support, "nobody"); res.Code != 400 || !strings.Contains(res.Body.String(), "accountId") {
		t.Errorf("an account that does not exist: %d\n%s", res.Code, res.Body)
	}
	before := len(h.Config.AuditOf(apitest.Acme))
	if r.Scope == model.ScopeEventsRead {
		own, theirs := h.Send(t, r, s, h.Authorization(t, s, k.exact), "").Body.String(), h.Send(t, r, s, h.Authorization(t, s, k.other), "").Body.String()
		if res := ask(support, apitest.Acme); res.Code != s.Status || res.Body.String() != own || own == theirs {
			t.Errorf("acme named with admin:events: %d\n%s\nacme itself is shown\n%s\nand the other account\n%s", res.Code, res.Body, own, theirs)
		}
		return
	}
	if res := ask(support, apitest.Acme); res.Code != s.Status {
		t.Errorf("acme named with admin:events: %d, want %d\n%s", res.Code, s.Status, res.Body)
	}
	if r.Path == apitest.EventsPath || r.Scope == model.ScopeEventsTest {
		return // events are no changes of an account
	}
	id, _ := api.HashKey(support)
	if log := h.Config.AuditOf(apitest.Acme); len(log) != before+1 || log[len(log)-1].Actor != "key:"+id {
		t.Errorf("the audit log of acme does not say who did it: %+v", log[before:])
	}
}

// A key that is bound to an address works from it and from nowhere else.
func TestAuthorization_address(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	r := &rest.Route{Method: "GET", Path: apitest.Profiles}
	for remote, want := range map[string]int{
		"203.0.113.0:1": 200, "203.0.113.255:1": 200, "[::ffff:203.0.113.7]:1": 200, "203.0.114.0:1": 401, "203.0.112.255:1": 401, "[2001:db8::1]:1": 401, "nonsense": 401, "": 401,
	} {
		if res := h.Send(t, r, apitest.Sample{URL: apitest.Profiles}, "App "+apitest.KeyElse, remote); res.Code != want {
			t.Errorf("from %q: %d, want %d", remote, res.Code, want)
		}
	}
	req := httptest.NewRequestWithContext(t.Context(), http.MethodGet, apitest.Profiles, nil)
	req.Header.Set("Authorization", "App "+apitest.KeyElse)
	req.Header.Set("X-Forwarded-For", "203.0.113.7")
	res := httptest.NewRecorder()
	h.ServeHTTP(res, req)
	if res.Code != 401 {
		t.Errorf("X-Forwarded-For is believed: %d", res.Code)
	}
	req.Header.Add("Authorization", "App "+apitest.KeyManage)
	res = httptest.NewRecorder()
	h.ServeHTTP(res, req)
	if res.Code != 401 {
		t.Errorf("two Authorization headers: %d", res.Code)
	}
}

// Name and password open what the user's scopes do, as long as the user and
// the account are enabled; every other answer is the same.
func TestAuthorization_basic(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	ctx, by := t.Context(), model.Actor{Name: "system"}
	u := model.User{Account: apitest.Acme, Username: "reader", PasswordHash: apitest.SampleHash(), Scopes: []model.Scope{model.ScopeSubscriptionsRead}}
	if _, err := h.Config.CreateUser(ctx, by, u); err != nil {
		t.Fatal(err)
	}
	r := &rest.Route{Method: "GET", Path: apitest.Profiles}
	try := func(credentials string, want int) string {
		t.Helper()
		res := h.Send(t, r, apitest.Sample{URL: apitest.Profiles}, "Basic "+base64.StdEncoding.EncodeToString([]byte(credentials)), "")
		if res.Code != want {
			t.Errorf("%d, want %d\n%s", res.Code, want, res.Body)
		}
		return res.Body.String()
	}
	const right = "reader:" + apitest.Canary + "-password"
	try(right, 200)
	try("ana:"+apitest.Canary+"-password", 403) // no scopes
	wrong := try("reader:nonsense-nonsense", 401)
	if unknown := try("nobody:nonsense-nonsense", 401); unknown != wrong {
		t.Errorf("an unknown user is answered with\n%s\na wrong password with\n%s", unknown, wrong)
	}
	if _, err := h.Config.UpdateUser(ctx, by, apitest.Acme, "reader", model.UserPatch{Disabled: model.Some(true)}); err != nil {
		t.Fatal(err)
	}
	if disabled := try(right, 401); disabled != wrong { // the password is still remembered as right
		t.Errorf("a disabled user is answered with\n%s", disabled)
	}
}

// INV api-no-escalation: nobody makes or changes credentials that hold more than they do;
// disabling and deleting stronger ones is allowed.
func TestAuthorization_grants(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	const key = "manager-key-of-acme-tests"
	h.AddKey(t, key, model.Key{Account: apitest.Acme, Scopes: []model.Scope{model.ScopeAccountsManage, model.ScopeEventsRead}})
	strong, _ := api.HashKey(apitest.KeyFull)
	weak, _ := api.HashKey(apitest.KeyNone)
	const keys, users = apitest.AccountsPath + "/acme/keys", apitest.AccountsPath + "/acme/users"
	const password = `"password":"` + apitest.Canary + `-password"`
	for _, row := range []struct {
		method, url, body string
		status            int
	}{
		{"POST", keys, `{"scopes":["events:read"]}`, 201},
		{"POST", keys, `{"scopes":["events:read","events:write"]}`, 403},
		{"POST", keys, `{"scopes":["admin:accounts"]}`, 403},
		{"POST", keys, `{"scopes":["root"]}`, 400},
		{"PUT", keys + "/" + weak, `{"scopes":["events:read"]}`, 200},
		{"PUT", keys + "/" + weak, `{"scopes":["security:reveal"]}`, 403},
		{"PUT", keys + "/" + strong, `{"cidrs":null}`, 403},
		{"PUT", keys + "/" + strong, `{"disabled":false}`, 403},
		{"PUT", keys + "/" + strong, `{"disabled":true,"name":"x"}`, 403},
		{"PUT", keys + "/" + strong, `{"disabled":true}`, 200},
		{"DELETE", keys + "/" + strong, ``, 204},
		{"POST", users, `{"username":"u",` + password + `,"scopes":["events:write"]}`, 403},
		{"POST", users, `{"username":"u",` + password + `,"scopes":["events:read"]}`, 201},
		{"PUT", users + "/u", `{"scopes":["accounts:manage","audit:read"]}`, 403},
		{"PUT", users + "/u", `{` + password + `}`, 200},
	} {
		h.Must(t, row.method, row.url, key, row.body, row.status)
	}
}

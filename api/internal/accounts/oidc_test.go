package accounts_test

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const (
	attemptPath = "/auth/1/oidc/attempt"
	finishPath  = "/auth/1/oidc/session"
	staffUsers  = apitest.AccountsPath + "/default/users"
)

type attempt struct{ URL, State, Attempt string }

func staffHarness(t *testing.T, change ...func(*api.Options)) (*apitest.Harness, *apitest.FakeProvider) {
	t.Helper()
	p := &apitest.FakeProvider{Person: apitest.SamplePerson()}
	return apitest.UserHarness(t, append([]func(*api.Options){apitest.WithProvider(p)}, change...)...), p
}

func parsed[T any](t *testing.T, body string) (out T) {
	t.Helper()
	if err := json.Unmarshal([]byte(body), &out); err != nil {
		t.Fatal(err)
	}
	return out
}

func begin(t *testing.T, h *apitest.Harness) attempt {
	t.Helper()
	return parsed[attempt](t, h.Must(t, "POST", attemptPath, "", `{}`, 200))
}

func (a attempt) finish(t *testing.T, h *apitest.Harness, status int) string {
	t.Helper()
	return h.Must(t, "POST", finishPath, "", `{"attempt":"`+a.Attempt+`","state":"`+a.State+`","code":"c"}`, status)
}

// signOn returns the Authorization header of a new session.
func signOn(t *testing.T, h *apitest.Harness) string {
	t.Helper()
	return "IBSSO " + parsed[struct{ Token string }](t, begin(t, h).finish(t, h, 200)).Token
}

func asCaller(t *testing.T, h *apitest.Harness, method, path, authorization string, status int) string {
	t.Helper()
	return apitest.Scenario{Method: method, URL: path, Header: map[string]string{"Authorization": authorization}, Status: status}.On(t, h)
}

func whoIs(t *testing.T, h *apitest.Harness, authorization string, status int) string {
	t.Helper()
	return asCaller(t, h, "GET", apitest.SessionPath, authorization, status)
}

func TestOIDC_beginsAndEndsOnDifferentNodes(t *testing.T) {
	t.Parallel()
	h, p := staffHarness(t)
	token := "IBSSO " + parsed[struct{ Token string }](t, begin(t, h).finish(t, h.Node(t), 200)).Token
	who := parsed[client.Caller](t, whoIs(t, h, token, 200))
	if who.AccountID != model.DefaultAccount || who.Username != p.Person.Username || who.DisplayName != p.Person.DisplayName || !slices.Equal(who.Scopes, p.Person.Scopes) {
		t.Errorf("signed in as %+v", who)
	}
	if last := h.Config.Audit[len(h.Config.Audit)-1]; last.Action != "user.signin" || last.Actor != "user:"+p.Person.Username {
		t.Errorf("the last audit record is %+v", last)
	}
}

// INV api-oidc-proven.
func TestOIDC_needsItsOwnAttempt(t *testing.T) {
	t.Parallel()
	h, _ := staffHarness(t)
	a, other := begin(t, h), begin(t, h)
	foreign, signed := h.Signer([]byte("another key")).BeginAttempt("")
	token := strings.TrimPrefix(apitest.SignIn(t, h, "ana"), "IBSSO ")
	for _, wrong := range []attempt{{State: other.State, Attempt: a.Attempt}, {Attempt: a.Attempt}, {State: foreign.State, Attempt: signed}, {Attempt: token}, {}} {
		wrong.finish(t, h, 401)
	}
	whoIs(t, h, "IBSSO "+a.Attempt, 401)
	h.Advance(client.MaxSignInTime - time.Second)
	a.finish(t, h, 200)
	h.Advance(time.Second)
	other.finish(t, h, 401)
}

func TestOIDC_writesOnlyChanges(t *testing.T) {
	t.Parallel()
	h, p := staffHarness(t)
	first := signOn(t, h)
	h.Config.Fail = model.Errorf(model.CodeUnavailable, "there is no leader")
	whoIs(t, h, signOn(t, h), 200)
	p.Person.Scopes = []model.Scope{model.ScopeAuditRead}
	begin(t, h).finish(t, h, 503)
	whoIs(t, h, first, 200)
	h.Config.Fail = nil
	if who := whoIs(t, h, signOn(t, h), 200); !strings.Contains(who, `"scopes":["audit:read"]`) {
		t.Errorf("with other scopes: %s", who)
	}
	whoIs(t, h, first, 401)
}

func TestOIDC_noRuleMatches(t *testing.T) {
	t.Parallel()
	h, p := staffHarness(t)
	token := signOn(t, h)
	p.Person.Scopes, p.Err = nil, model.Errorf(model.CodeForbidden, "no rule matches")
	for range 2 { // the second time nothing changes
		begin(t, h).finish(t, h, 403)
	}
	whoIs(t, h, token, 401)
	if u := h.Config.Users[p.Person.Username]; len(u.Scopes) > 0 || !strings.Contains(h.Log.String(), "displayName=ana@example.com") {
		t.Errorf("the user is %+v, and the log says\n%s", u, h.Log)
	}
	p.Person.Username = "oidc:stranger"
	begin(t, h).finish(t, h, 403)
	if _, stored := h.Config.Users["oidc:stranger"]; stored {
		t.Error("a stranger has a user")
	}
}

func TestOIDC_disabledUser(t *testing.T) {
	t.Parallel()
	h, p := staffHarness(t)
	token, user := signOn(t, h), staffUsers+"/"+p.Person.Username
	shown := h.Must(t, "GET", user, apitest.KeyAdmin, "", 200)
	h.Must(t, "PUT", user, apitest.KeyAdmin, strings.Replace(shown, `"disabled":false`, `"disabled":true`, 1), 200)
	whoIs(t, h, token, 401)
	begin(t, h).finish(t, h, 403)
	p.Person.DisplayName = "renamed@example.com"
	begin(t, h).finish(t, h, 403)
	h.Must(t, "PUT", user, apitest.KeyAdmin, `{"password":"`+apitest.Password+`"}`, 400)
	h.Must(t, "PUT", user, apitest.KeyAdmin, `{"disabled":false}`, 200)
	whoIs(t, h, signOn(t, h), 200)
	whoIs(t, h, token, 401)
	h.Must(t, "POST", apitest.SessionPath, "", `{"username":"`+p.Person.Username+`","password":"anything"}`, 401)
}

func TestOIDC_sessionEnds(t *testing.T) {
	t.Parallel()
	for _, limit := range []time.Duration{10 * time.Minute, 8 * time.Hour} {
		h, _ := staffHarness(t, func(o *api.Options) { o.SingleSignOn.SessionLimit = limit })
		token := signOn(t, h)
		for left := limit - time.Second; left > 0; left -= 30 * time.Minute {
			h.Advance(min(left, 30*time.Minute))
			token = "IBSSO " + parsed[struct{ Token string }](t, asCaller(t, h, "POST", apitest.SessionPath+"/renewal", token, 200)).Token
		}
		h.Advance(time.Second)
		whoIs(t, h, token, 401)
	}
}

func TestOIDC_providerDownOrGone(t *testing.T) {
	t.Parallel()
	h, p := staffHarness(t)
	token := signOn(t, h)
	p.Down = model.Errorf(model.CodeUnavailable, "the provider cannot be used").WithCause(errors.New("discover: dial 10.0.0.7"))
	if body := h.Must(t, "POST", attemptPath, "", `{}`, 503); strings.Contains(body, "10.0.0.7") || !strings.Contains(h.Log.String(), "10.0.0.7") {
		t.Errorf("the cause belongs in the log only: %s\n%s", body, h.Log)
	}
	whoIs(t, h, token, 200)
	whoIs(t, h.Rebuilt(t, func(o *api.Options) { o.SingleSignOn.Issuer = "https://other.example.com" }), token, 401)
	whoIs(t, h.Rebuilt(t, func(o *api.Options) { o.SingleSignOn = api.SingleSignOn{} }), token, 401)
	h.Must(t, "POST", attemptPath, "", `{}`, 404)
	attempt{}.finish(t, h, 404)
}

func TestOIDC_limits(t *testing.T) {
	t.Parallel()
	h, _ := staffHarness(t)
	next := func(n int) string { return `{"next":"` + strings.Repeat("x", n) + `"}` }
	h.Must(t, "POST", attemptPath, "", next(client.MaxSignInNext), 200)
	h.Must(t, "POST", attemptPath, "", next(client.MaxSignInNext+1), 400)
	for range rest.ProviderSteps - 2 {
		begin(t, h)
	}
	h.Must(t, "POST", attemptPath, "", `{}`, 429)
	h.Advance(time.Second)
	begin(t, h)
}

// INV api-oidc-only.
func TestOIDC_only(t *testing.T) {
	t.Parallel()
	h, _ := staffHarness(t)
	h.AddUser(t, model.User{Account: model.DefaultAccount, Username: "staff"})
	h.AddUser(t, model.User{Account: apitest.Acme, Username: "admin", Scopes: []model.Scope{model.ScopeAdminEvents}})
	earlier := map[string]string{}
	for _, name := range []string{"ana", "staff", "admin"} {
		earlier[name] = apitest.SignIn(t, h, name)
	}
	h = h.Rebuilt(t, func(o *api.Options) { o.SingleSignOn.Only = true })
	for name, status := range map[string]int{"ana": 200, "staff": 401, "admin": 401} {
		credentials := `{"username":"` + name + `","password":"` + apitest.Password + `"`
		whoIs(t, h, earlier[name], status)
		whoIs(t, h, "Basic "+base64.StdEncoding.EncodeToString([]byte(name+":"+apitest.Password)), status)
		h.Must(t, "POST", apitest.SessionPath, "", credentials+`}`, status)
		h.Must(t, "PUT", "/auth/1/password", "", credentials+`,"newPassword":"another long password"}`, status)
	}
	if !strings.Contains(h.Log.String(), "must sign in through the identity provider") {
		t.Errorf("the log does not say why:\n%s", h.Log)
	}
	const password = `"password":"` + apitest.Password + `"`
	h.Must(t, "POST", staffUsers, apitest.KeyAdmin, `{"username":"new","scopes":[],`+password+`}`, 400)
	h.Must(t, "POST", apitest.AcmeUsers, apitest.KeyAdmin, `{"username":"new","scopes":["admin:cluster"],`+password+`}`, 400)
	h.Must(t, "POST", apitest.AcmeUsers, apitest.KeyAdmin, `{"username":"new","scopes":[],`+password+`}`, 201)
	h.Must(t, "PUT", staffUsers+"/staff", apitest.KeyAdmin, `{`+password+`}`, 400)
	h.Must(t, "PUT", staffUsers+"/staff", apitest.KeyAdmin, `{"disabled":true}`, 200)
	whoIs(t, h, signOn(t, h), 200)
}

// A file has the names in a last column, which is there only with a provider.
func TestOIDC_auditExportHasNames(t *testing.T) {
	t.Parallel()
	h, _ := staffHarness(t)
	h.Config.Audit = append(h.Config.Audit, model.AuditRecord{Index: 999, Account: apitest.Acme, Actor: "user:oidc:1", ActorName: "=ana", Action: "account.view"})
	export := apitest.Scenario{Method: "GET", URL: apitest.AccountsPath + "/acme/audit", Key: apitest.KeyFull, Header: map[string]string{"Accept": "text/csv"}, Status: 200}
	export.Has = []string{`"after","actorName"`, `,"'=ana"`}
	export.On(t, h)
	export.Has, export.HasNot = nil, []string{"actorName"}
	export.On(t, h.Rebuilt(t, func(o *api.Options) { o.SingleSignOn = api.SingleSignOn{} }))
}

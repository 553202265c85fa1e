package api_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

const sentBackConfiguration = `{
"securitySettings":[{"authId":"a","type":"BASIC","credentials":{"username":"u","password":"a password"}}],
"profiles":[{"profileId":"p","security":{"authId":"a"},` + apitest.Hook + `},{"profileId":"q",` + apitest.Hook + `}],
"subscriptions":[{"channel":"SMS","subscriptionId":"s","events":[],"profile":{"profileId":"p"}}]}`

// A response is a valid request, unless a field that cannot be changed there says something else.
func TestResponses_canBeSentBack(t *testing.T) {
	t.Parallel()
	h := apitest.ContractHarness(t)
	apitest.Apply(t, h, "", sentBackConfiguration)
	h.AddUser(t, model.User{Account: apitest.Acme, Username: "ann", Scopes: []model.Scope{model.ScopeEventsRead}})
	expired := h.CreateKey(t, fmt.Sprintf(`{"scopes":["events:read"],"expiresAt":"%s"}`, h.Options.Now().Add(time.Minute).Format(time.RFC3339)))
	h.Advance(time.Hour)
	const account, endpoint = apitest.AccountsPath + "/acme", apitest.ContractPrefix + "/endpoints/p"
	key, user := account+"/keys/"+expired.KeyID, account+"/users/ann"
	for _, tc := range []struct {
		key, method, url string
		fixed            []string
	}{
		{apitest.KeyAdmin, http.MethodPut, account, []string{`"accountId":"`}},
		{apitest.KeyAdmin, http.MethodPut, key, []string{`"accountId":"`, `"keyId":"`}},
		{apitest.KeyAdmin, http.MethodPut, user, []string{`"accountId":"`, `"username":"`}},
		{apitest.KeyManage, http.MethodPatch, endpoint, []string{`"p","security":{"authId":"`}},
	} {
		body := h.Must(t, http.MethodGet, tc.url, tc.key, "", 200)
		h.Must(t, tc.method, tc.url, tc.key, body, 200)
		for _, field := range tc.fixed {
			h.Must(t, tc.method, tc.url, tc.key, strings.Replace(body, field, field+"x", 1), 400)
		}
	}
	apitest.Scenario{Method: http.MethodPut, URL: key, Key: apitest.KeyAdmin, Body: `{"expiresAt":"2999-01-01 01:00:00+01:00"}`, Status: 200, Has: []string{"2999-01-01T00:00:00Z"}, OffSpec: true}.On(t, h)

	sub := h.Must(t, http.MethodGet, apitest.SubsSMS+"/s", apitest.KeyManage, "", 200)
	h.Must(t, http.MethodPost, apitest.SubsSMS, apitest.KeyManage, strings.NewReplacer(`"s"`, `"copy"`, `"a"`, `"b"`).Replace(sub), 400)
	h.Must(t, http.MethodPost, apitest.SubsSMS, apitest.KeyManage, strings.Replace(sub, `"s"`, `"copy"`, 1), 201)
	moved := `{"channel":"SMS",` + strings.Replace(sub[1:], `"p"`, `"q"`, 1)
	apitest.Apply(t, h, "", `{"certificates":[`+h.Must(t, http.MethodGet, apitest.Certs+"/cert-1", apitest.KeyManage, "", 200)+`],"subscriptions":[`+moved+`]}`)
}

// An edited limit is stored, however often it is sent, and the other quotas still follow the defaults.
func TestQuotas_canBeSentBack(t *testing.T) {
	t.Parallel()
	for _, url := range []string{apitest.QuotasPath, apitest.AccountsPath + "/acme/quotas"} {
		h := apitest.New(t)
		read := h.Must(t, http.MethodPut, url, apitest.KeyAdmin, `{"keys":0}`, 200)
		edited := strings.Replace(read, `"profiles":{"limit":10`, `"profiles":{"limit":20`, 1)
		want := h.Must(t, http.MethodPut, url, apitest.KeyAdmin, `{"profiles":20}`, 200)
		h.Must(t, http.MethodPut, url, apitest.KeyAdmin, `{"profiles":null}`, 200)
		for _, step := range []struct{ body, want string }{{read, read}, {edited, want}, {edited, want}} {
			apitest.Scenario{Method: http.MethodPut, URL: url, Key: apitest.KeyAdmin, Body: step.body, Status: 200, Has: []string{step.want}, OffSpec: true}.On(t, h)
		}
		h.Must(t, http.MethodPut, url, apitest.KeyAdmin, strings.Replace(edited, ":20", ":-1", 1), 400)
	}
}

func TestQuotas_overrideSentAsDefault(t *testing.T) {
	t.Parallel()
	const warning = "quota profiles: 20 is saved as an override, although default is true. To use the default, send null."
	for _, url := range []string{apitest.QuotasPath, apitest.AccountsPath + "/acme/quotas"} {
		h := apitest.New(t)
		for _, step := range []struct{ body, want string }{
			{h.Must(t, http.MethodGet, url, apitest.KeyAdmin, "", 200), ""},
			{`{"profiles":{"limit":20,"default":false}}`, ""},
			{`{"profiles":{"limit":20,"default":true}}`, warning},
			{`{"profiles":null}`, ""},
			{`{"profiles":{"limit":20,"default":true}}`, warning},
		} {
			apitest.Scenario{Method: http.MethodPut, URL: url, Key: apitest.KeyAdmin, Body: step.body, Status: 200, Headers: map[string]string{apitest.HeaderWarning: step.want}, OffSpec: true}.On(t, h)
		}
	}
}

func TestQuotas_onlyDefaultsAreReadFromTheLeader(t *testing.T) {
	t.Parallel()
	for body, want := range map[string]struct{ status, reads int }{
		`{"profiles":-1}`:                          {400, 0},
		`{"profiles":20}`:                          {200, 0},
		`{"profiles":{"limit":-1,"default":true}}`: {400, 0},
		`{"profiles":{"limit":20,"default":true}}`: {200, 1},
	} {
		h := apitest.New(t)
		apitest.Scenario{Method: http.MethodPut, URL: apitest.QuotasPath, Key: apitest.KeyAdmin, Body: body, Status: want.status, OffSpec: true}.On(t, h)
		if h.Cluster.Linearized != want.reads {
			t.Errorf("%s: the leader was asked %d times, want %d", body, h.Cluster.Linearized, want.reads)
		}
	}
}

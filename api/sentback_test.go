package api

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

const sentBackConfiguration = `{
"securitySettings":[{"authId":"a","type":"BASIC","credentials":{"username":"u","password":"a password"}}],
"profiles":[{"profileId":"p","security":{"authId":"a"},` + hook + `},{"profileId":"q",` + hook + `}],
"subscriptions":[{"channel":"SMS","subscriptionId":"s","events":[],"profile":{"profileId":"p"}}]}`

// A response is a valid request, unless a field that cannot be changed there says something else.
func TestResponses_canBeSentBack(t *testing.T) {
	t.Parallel()
	h := contractHarness(t)
	apply(t, h, "", sentBackConfiguration)
	h.addUser(t, model.User{Account: accAcme, Username: "ann", Scopes: []model.Scope{model.ScopeEventsRead}})
	expired := h.createKey(t, jsonf(`{"scopes":["events:read"],"expiresAt":"%s"}`, h.opts.Now().Add(time.Minute).Format(time.RFC3339)))
	h.advance(time.Hour)
	const account, endpoint = accountsPath + "/acme", contractPrefix + "/endpoints/p"
	key, user := account+"/keys/"+expired.KeyID, account+"/users/ann"
	for _, tc := range []struct {
		key, method, url string
		fixed            []string
	}{
		{keyAdmin, http.MethodPut, account, []string{`"accountId":"`}},
		{keyAdmin, http.MethodPut, key, []string{`"accountId":"`, `"keyId":"`}},
		{keyAdmin, http.MethodPut, user, []string{`"accountId":"`, `"username":"`}},
		{keyManage, http.MethodPatch, endpoint, []string{`"p","security":{"authId":"`}},
	} {
		body := h.must(t, http.MethodGet, tc.url, tc.key, "", 200)
		h.must(t, tc.method, tc.url, tc.key, body, 200)
		for _, field := range tc.fixed {
			h.must(t, tc.method, tc.url, tc.key, strings.Replace(body, field, field+"x", 1), 400)
		}
	}
	scenario{method: http.MethodPut, url: key, key: keyAdmin, body: `{"expiresAt":"2999-01-01 01:00:00+01:00"}`, status: 200, has: []string{"2999-01-01T00:00:00Z"}, offSpec: true}.on(t, h)

	sub := h.must(t, http.MethodGet, subsSMS+"/s", keyManage, "", 200)
	h.must(t, http.MethodPost, subsSMS, keyManage, strings.NewReplacer(`"s"`, `"copy"`, `"a"`, `"b"`).Replace(sub), 400)
	h.must(t, http.MethodPost, subsSMS, keyManage, strings.Replace(sub, `"s"`, `"copy"`, 1), 201)
	moved := `{"channel":"SMS",` + strings.Replace(sub[1:], `"p"`, `"q"`, 1)
	apply(t, h, "", `{"certificates":[`+h.must(t, http.MethodGet, certs+"/cert-1", keyManage, "", 200)+`],"subscriptions":[`+moved+`]}`)
}

// An edited limit is stored, however often it is sent, and the other quotas still follow the defaults.
func TestQuotas_canBeSentBack(t *testing.T) {
	t.Parallel()
	for _, url := range []string{quotasPath, accountsPath + "/acme/quotas"} {
		h := newHarness(t)
		read := h.must(t, http.MethodPut, url, keyAdmin, `{"keys":0}`, 200)
		edited := strings.Replace(read, `"profiles":{"limit":10`, `"profiles":{"limit":20`, 1)
		want := h.must(t, http.MethodPut, url, keyAdmin, `{"profiles":20}`, 200)
		h.must(t, http.MethodPut, url, keyAdmin, `{"profiles":null}`, 200)
		for _, step := range []struct{ body, want string }{{read, read}, {edited, want}, {edited, want}} {
			scenario{method: http.MethodPut, url: url, key: keyAdmin, body: step.body, status: 200, has: []string{step.want}, offSpec: true}.on(t, h)
		}
		h.must(t, http.MethodPut, url, keyAdmin, strings.Replace(edited, ":20", ":-1", 1), 400)
	}
}

func TestQuotas_overrideSentAsDefault(t *testing.T) {
	t.Parallel()
	const warning = "quota profiles: 20 is saved as an override, although default is true. To use the default, send null."
	for _, url := range []string{quotasPath, accountsPath + "/acme/quotas"} {
		h := newHarness(t)
		for _, step := range []struct{ body, want string }{
			{h.must(t, http.MethodGet, url, keyAdmin, "", 200), ""},
			{`{"profiles":{"limit":20,"default":false}}`, ""},
			{`{"profiles":{"limit":20,"default":true}}`, warning},
			{`{"profiles":null}`, ""},
			{`{"profiles":{"limit":20,"default":true}}`, warning},
		} {
			scenario{method: http.MethodPut, url: url, key: keyAdmin, body: step.body, status: 200, headers: map[string]string{headerWarning: step.want}, offSpec: true}.on(t, h)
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
		h := newHarness(t)
		scenario{method: http.MethodPut, url: quotasPath, key: keyAdmin, body: body, status: want.status, offSpec: true}.on(t, h)
		if h.cluster.linearized != want.reads {
			t.Errorf("%s: the leader was asked %d times, want %d", body, h.cluster.linearized, want.reads)
		}
	}
}

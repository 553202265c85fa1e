package subscriptions_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

// full has every member of each type.
var fullCredentials = map[string]string{
	"BASIC": `{"username":"belfry","password":"` + apitest.Canary + `"}`,
	"HMAC": `{"secretKey":"` + apitest.Canary + `","algorithm":"HMAC_SHA_384","headerName":"X-Sig","encoding":"base64","previousSecretKey":"` + apitest.Canary +
		`","previousSecretKeyValidUntil":"2026-12-01T00:00:00Z"}`,
	"OAUTH": `{"username":"u","password":"` + apitest.Canary + `","tokenUrl":"https://id.acme.example/token","grantType":"password","clientId":"c","clientSecret":"` + apitest.Canary +
		`","scope":"s","resource":"r","audience":"https://api.acme.example/","parameters":{"organization":"7"},"clientAuthMethod":"client_secret_basic","refreshToken":"` + apitest.Canary + `","headers":{"X-Tenant":"` + apitest.Canary + `"}}`,
	"CUSTOM": `{"headers":{"Authorization":"Key ` + apitest.Canary + `","X-Api-Key":"` + apitest.Canary + `"}}`,
}

func masked(credentials string) string {
	return strings.NewReplacer(`"Key `+apitest.Canary+`"`, `"`+model.SecretMask+`"`, `"`+apitest.Canary+`"`, `"`+model.SecretMask+`"`).Replace(credentials)
}

// A setting of each type comes back masked, revealed to those who may, and
// unchanged when the masked answer is sent back.
func TestSecurity_typesMasksAndReveal(t *testing.T) {
	t.Parallel()
	for typ, cred := range fullCredentials {
		t.Run(typ, func(t *testing.T) {
			t.Parallel()
			h := apitest.New(t)
			in := fmt.Sprintf(`{"authId":"s","type":%q,"credentials":%s}`, typ, cred)
			h.Must(t, "POST", apitest.Security, apitest.KeyManage, in, 201)
			hidden := masked(in)
			for _, u := range []string{apitest.Security + "/s", apitest.Security + "/s?reveal=false"} {
				if got := h.Must(t, "GET", u, apitest.KeyReveal, "", 200); got != hidden {
					t.Errorf("%s: %s\nwant %s", u, got, hidden)
				}
			}
			if got := h.Must(t, "GET", apitest.Security+"?reveal=true", apitest.KeyReveal, "", 200); strings.Contains(got, apitest.Canary) || !strings.Contains(got, hidden) {
				t.Errorf("the list is not masked: %s", got)
			}
			for _, key := range []string{apitest.KeyManage, apitest.KeyRead} {
				apitest.Scenario{Method: "GET", URL: apitest.Security + "/s?reveal=true", Key: key, Status: 403, HasNot: []string{apitest.Canary}}.On(t, h)
			}
			if len(h.Config.Reveals) != 0 {
				t.Errorf("reveals %v before one was allowed", h.Config.Reveals)
			}
			if got := h.Must(t, "GET", apitest.Security+"/s?reveal=true", apitest.KeyReveal, "", 200); got != in {
				t.Errorf("revealed %s\nwant %s", got, in)
			}
			id, _ := api.HashKey(apitest.KeyReveal)
			last := h.Config.Audit[len(h.Config.Audit)-1]
			if last.Action != "security.reveal" || last.Actor != "key:"+id || last.Object != "s" || last.ActorFrom != "192.0.2.1" {
				t.Errorf("the audit record is %+v", last)
			}
			h.Must(t, "PUT", apitest.Security+"/s", apitest.KeyManage, hidden, 200) // edited nowhere
			if got := h.Must(t, "GET", apitest.Security+"/s?reveal=true", apitest.KeyReveal, "", 200); got != in {
				t.Errorf("after PUT of the mask %s\nwant %s", got, in)
			}
			if strings.Contains(h.Log.String(), apitest.Canary) {
				t.Error("a secret is in the log")
			}
		})
	}
}

// INV api-reveal-audited: no clear text leaves before its audit record is committed.
func TestSecurity_revealNeedsItsRecord(t *testing.T) {
	t.Parallel()
	h := apitest.ContractHarness(t)
	const u = apitest.Security + "/sec-1?reveal=true"
	h.Config.Fail = model.Errorf(model.CodeUnavailable, "there is no leader right now")
	apitest.Scenario{Method: "GET", URL: u, Key: apitest.KeyReveal, Status: 503, HasNot: []string{apitest.Canary}}.On(t, h)
	h.Config.Fail = errors.New("disk")
	apitest.Scenario{Method: "GET", URL: u, Key: apitest.KeyReveal, Status: 500, HasNot: []string{apitest.Canary, "disk"}}.On(t, h)
	h = apitest.ContractHarness(t, func(o *api.Options) { o.Opener = brokenOpener{} })
	apitest.Scenario{Method: "GET", URL: u, Key: apitest.KeyReveal, Status: 500, HasNot: []string{"master key"}}.On(t, h)
	if len(h.Config.Reveals) != 0 {
		t.Error("a reveal that failed is recorded as one")
	}
}

type brokenOpener struct{}

func (brokenOpener) Open(string, model.Entity, string, model.SecretField, model.Sealed) (model.Secret, error) {
	return model.Secret{}, errors.New("master key 7 is not in the ring")
}

// PUT merges, null clears what is optional, and another type starts anew.
func TestSecurity_putMerges(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		typ, body string
		want      string // credentials as revealed; "": refused
		field     string
	}{
		"nothing":              {"BASIC", `{}`, fullCredentials["BASIC"], ""},
		"empty credentials":    {"BASIC", `{"credentials":{}}`, fullCredentials["BASIC"], ""},
		"same type":            {"BASIC", `{"type":"BASIC"}`, fullCredentials["BASIC"], ""},
		"username":             {"BASIC", `{"credentials":{"username":"v"}}`, `{"username":"v","password":"` + apitest.Canary + `"}`, ""},
		"password":             {"BASIC", `{"credentials":{"password":"new"}}`, `{"username":"belfry","password":"new"}`, ""},
		"foreign members":      {"BASIC", `{"credentials":{"secretKey":"x","tokenUrl":"nonsense"}}`, fullCredentials["BASIC"], ""},
		"password cleared":     {"BASIC", `{"credentials":{"password":null}}`, "", "credentials.password"},
		"password empty":       {"BASIC", `{"credentials":{"password":""}}`, "", "credentials.password"},
		"colon":                {"BASIC", `{"credentials":{"username":"a:b"}}`, "", "credentials.username"},
		"optional cleared":     {"HMAC", `{"credentials":{"headerName":null,"encoding":null,"previousSecretKeyValidUntil":null}}`, `{"secretKey":"` + apitest.Canary + `","algorithm":"HMAC_SHA_384"}`, ""},
		"algorithm cleared":    {"HMAC", `{"credentials":{"algorithm":null}}`, "", "credentials.algorithm"},
		"header name":          {"HMAC", `{"credentials":{"headerName":"X Y"}}`, "", "credentials.headerName"},
		"encoding":             {"HMAC", `{"credentials":{"encoding":"base32"}}`, "", "credentials.encoding"},
		"time":                 {"HMAC", `{"credentials":{"previousSecretKeyValidUntil":"tomorrow"}}`, "", "credentials.previousSecretKeyValidUntil"},
		"headers are a set":    {"CUSTOM", `{"credentials":{"headers":{"X-Api-Key":"********","X-B":"b"}}}`, `{"headers":{"X-Api-Key":"` + apitest.Canary + `","X-B":"b"}}`, ""},
		"mask of none":         {"CUSTOM", `{"credentials":{"headers":{"X-New":"********"}}}`, "", "credentials.headers"},
		"no headers":           {"CUSTOM", `{"credentials":{"headers":null}}`, "", "credentials.headers"},
		"optional of oauth":    {"OAUTH", `{"credentials":{"grantType":"client_credentials","username":"","password":"","clientId":null,"clientSecret":null,"scope":"","resource":null,"audience":"","parameters":null,"clientAuthMethod":"","refreshToken":"","headers":null}}`, `{"tokenUrl":"https://id.acme.example/token","grantType":"client_credentials"}`, ""},
		"password grant":       {"OAUTH", `{"credentials":{"password":null}}`, "", "credentials.password"},
		"refresh token grant":  {"OAUTH", `{"credentials":{"grantType":"refresh_token","refreshToken":null}}`, "", "credentials.refreshToken"},
		"client auth method":   {"OAUTH", `{"credentials":{"clientAuthMethod":"private_key_jwt"}}`, "", "credentials.clientAuthMethod"},
		"client id of it":      {"OAUTH", `{"credentials":{"clientId":null}}`, "", "credentials.clientId"},
		"own parameter":        {"OAUTH", `{"credentials":{"parameters":{"grant_type":"x"}}}`, "", "credentials.parameters.grant_type"},
		"parameters are a set": {"OAUTH", `{"credentials":{"parameters":{"a":"1"}}}`, strings.Replace(fullCredentials["OAUTH"], `"organization":"7"`, `"a":"1"`, 1), ""},
		"grant":                {"OAUTH", `{"credentials":{"grantType":"implicit"}}`, "", "credentials.grantType"},
		"token url":            {"OAUTH", `{"credentials":{"tokenUrl":"id.acme.example"}}`, "", "credentials.tokenUrl"},
		"token url too long":   {"OAUTH", `{"credentials":{"tokenUrl":"https://id.acme.example/` + strings.Repeat("x", 255) + `"}}`, "", "credentials.tokenUrl"},
		"other type":           {"OAUTH", `{"type":"BASIC","credentials":{"username":"v","password":"new"}}`, `{"username":"v","password":"new"}`, ""},
		"other, incomplete":    {"HMAC", `{"type":"BASIC","credentials":{"username":"v"}}`, "", "credentials.password"},
		"other, with mask":     {"OAUTH", `{"type":"BASIC","credentials":{"username":"v","password":"********"}}`, "", "credentials.password"},
		"unknown type":         {"BASIC", `{"type":"basic"}`, "", "type"},
		"type null":            {"BASIC", `{"type":null}`, "", "type"},
		"credentials null":     {"BASIC", `{"credentials":null}`, "", "credentials"},
		"credentials a list":   {"BASIC", `{"credentials":[]}`, "", "credentials"},
		"255":                  {"BASIC", `{"credentials":{"password":"` + strings.Repeat("ü", 255) + `"}}`, `{"username":"belfry","password":"` + strings.Repeat("ü", 255) + `"}`, ""},
		"256":                  {"BASIC", `{"credentials":{"password":"` + strings.Repeat("ü", 256) + `"}}`, "", "credentials.password"},
		"control character":    {"BASIC", `{"credentials":{"password":"a\u0000"}}`, "", "credentials.password"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := apitest.New(t)
			h.Must(t, "POST", apitest.Security, apitest.KeyManage, fmt.Sprintf(`{"authId":"s","type":%q,"credentials":%s}`, tt.typ, fullCredentials[tt.typ]), 201)
			want := tt.want
			if want == "" {
				want = fullCredentials[tt.typ]
				sc := apitest.Scenario{Method: "PUT", URL: apitest.Security + "/s", Key: apitest.KeyManage, Body: tt.body, Status: 400, HasNot: []string{apitest.Canary}}
				if e := apitest.ReadContractError(t, sc.On(t, h)); len(e.Errors[tt.field]) == 0 {
					t.Errorf("names %v, want %s", e.Errors, tt.field)
				}
			} else {
				h.Must(t, "PUT", apitest.Security+"/s", apitest.KeyManage, tt.body, 200)
			}
			if got := h.Must(t, "GET", apitest.Security+"/s?reveal=true", apitest.KeyReveal, "", 200); !strings.Contains(got, `"credentials":`+want+`}`) {
				t.Errorf("now %s\nwant %s", got, want)
			}
		})
	}
}

// What a new setting must have, by type.
func TestSecurity_createLimits(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	long, longer := strings.Repeat("x", 255), strings.Repeat("x", 256)
	basic := func(u, p string) string {
		return fmt.Sprintf(`"type":"BASIC","credentials":{"username":%q,"password":%q}`, u, p)
	}
	hmac := func(k, a string) string {
		return fmt.Sprintf(`"type":"HMAC","credentials":{"secretKey":%q,"algorithm":%q}`, k, a)
	}
	oauth := func(more string) string {
		return `"type":"OAUTH","credentials":{"tokenUrl":"https://id.acme.example/","grantType":"client_credentials"` + more + `}`
	}
	tests := []struct{ good, bad, field string }{
		{basic("u", "p"), basic("", "p"), "credentials.username"},
		{basic(long, long), basic(longer, "p"), "credentials.username"},
		{"", basic("u", longer), "credentials.password"},
		{"", basic("u", ""), "credentials.password"},
		{"", basic("u", model.SecretMask), "credentials.password"},
		{"", `"type":"BASIC"`, "credentials"},
		{"", `"credentials":{"username":"u","password":"p"}`, "type"},
		{"", `"type":null,"credentials":null`, "type"},
		{"", `"type":"JWT","credentials":{}`, "type"},
		{hmac(long, "HMAC_MD5"), hmac(longer, "HMAC_MD5"), "credentials.secretKey"},
		{hmac("k", "HMAC_SHA_1"), hmac("k", "HMAC_SHA_3"), "credentials.algorithm"},
		{hmac("k", "HMAC_SHA_224"), hmac("", "HMAC_SHA_224"), "credentials.secretKey"},
		{hmac("k", "HMAC_SHA_512"), hmac("k", ""), "credentials.algorithm"},
		{"", `"type":"HMAC","credentials":{"secretKey":"k","algorithm":"HMAC_MD5","previousSecretKey":"old"}`, "credentials.previousSecretKeyValidUntil"},
		{oauth(`,"clientId":"` + long + `","clientSecret":"` + long + `","scope":"` + long + `","resource":"` + long + `"`), oauth(`,"clientId":"` + longer + `"`), "credentials.clientId"},
		{oauth(`,"clientId":"","clientSecret":"","scope":"","username":"","password":"","resource":"","refreshToken":""`), oauth(`,"clientSecret":"` + longer + `"`), "credentials.clientSecret"},
		{"", oauth(`,"scope":"` + longer + `"`), "credentials.scope"},
		{"", oauth(`,"resource":"` + longer + `"`), "credentials.resource"},
		{oauth(`,"refreshToken":"` + strings.Repeat("é", model.MaxRefreshToken) + `"`), oauth(`,"refreshToken":"` + strings.Repeat("é", model.MaxRefreshToken+1) + `"`), "credentials.refreshToken"},
		{oauth(`,"audience":"` + long + `"`), oauth(`,"audience":"` + longer + `"`), "credentials.audience"},
		{oauth(`,"headers":{"X-A":"1"}`), oauth(`,"headers":{"X A":"1"}`), "credentials.headers"},
		{"", oauth(`,"headers":{"":"1"}`), "credentials.headers"},
		{"", oauth(`,"headers":{"X-A":"` + model.SecretMask + `"}`), "credentials.headers.X-A"},
		{"", `"type":"OAUTH","credentials":{"grantType":"client_credentials"}`, "credentials.tokenUrl"},
		{"", `"type":"OAUTH","credentials":{"tokenUrl":"https://id.acme.example/"}`, "credentials.grantType"},
		{`"type":"CUSTOM","credentials":{"headers":{"Webhook-Secret":"a"}}`, `"type":"CUSTOM","credentials":{"headers":{}}`, "credentials.headers"},
		{"", `"type":"CUSTOM","credentials":{"headers":{"X-A":""}}`, "credentials.headers.X-A"},
		{"", `"type":"CUSTOM","credentials":{"headers":{"Proxy-Authorization":"a"}}`, "credentials.headers"},
		{hmac("whsec_YWJjZGVmZ2hpag", "HMAC_SHA_256"), hmac("whsec_ab-_ab-_", "HMAC_SHA_256"), "credentials.secretKey"},
		{"", `"type":"CUSTOM","credentials":{"headers":{"X-A":"1","x-a":"2"}}`, "credentials.headers.x-a"},
		{"", `"type":"CUSTOM","credentials":{"headers":{"X-A":"a\nb"}}`, "credentials.headers.X-A"},
	}
	for i, tt := range tests {
		if tt.good != "" {
			h.Must(t, "POST", apitest.Security, apitest.KeyManage, fmt.Sprintf(`{"authId":"good-%d",%s}`, i, tt.good), 201)
		}
		before := h.Config.Changes()
		e := apitest.ReadContractError(t, h.Must(t, "POST", apitest.Security, apitest.KeyManage, fmt.Sprintf(`{"authId":"bad-%d",%s}`, i, tt.bad), 400))
		if len(e.Errors[tt.field]) != 1 {
			t.Errorf("%.60s names %v, want %s", tt.bad, e.Errors, tt.field)
		}
		if h.Config.Changes() != before {
			t.Errorf("%.60s changed something", tt.bad)
		}
	}
}

// An update is refused for what it brings, not for what the setting has.
func TestSecurity_putChecksWhatIsNew(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	h.Must(t, "POST", apitest.Security, apitest.KeyManage, `{"authId":"s","type":"HMAC","credentials":{"secretKey":"k","algorithm":"HMAC_MD5"}}`, 201)
	e := apitest.ReadContractError(t, h.Must(t, "PUT", apitest.Security+"/s", apitest.KeyManage, `{"credentials":{"secretKey":"whsec_my secret","headerName":"Expect"}}`, 400))
	if len(e.Errors["credentials.secretKey"]) != 1 || len(e.Errors["credentials.headerName"]) != 1 {
		t.Errorf("got %v", e.Errors)
	}
	stored := h.Config.StoredSecurity[apitest.JoinPath("acme", "s")]
	stored.HeaderName = "Expect" // as it could be stored before this rule
	h.Config.StoredSecurity[apitest.JoinPath("acme", "s")] = stored
	h.Must(t, "PUT", apitest.Security+"/s", apitest.KeyManage, `{"credentials":{"secretKey":"********","headerName":"Expect"}}`, 200)
}

// An update without a type depends on what is stored, so that it must see
// every acknowledged write.
func TestSecurity_putReadsCurrentState(t *testing.T) {
	t.Parallel()
	h := apitest.ContractHarness(t)
	n := h.Cluster.Linearized
	h.Must(t, "PUT", apitest.Security+"/sec-1", apitest.KeyManage, `{"credentials":{"secretKey":"new"}}`, 200)
	if h.Cluster.Linearized != n+1 {
		t.Error("the type was read without asking the leader")
	}
	h.Cluster.Stale = 1500 * time.Millisecond
	apitest.Scenario{
		Method: "PUT", URL: apitest.Security + "/sec-1?consistency=stale", Key: apitest.KeyManage, Body: `{"credentials":{"secretKey":"new"}}`, Status: 200,
		Headers: map[string]string{apitest.HeaderStaleness: "1500"},
	}.On(t, h)
	if h.Cluster.Linearized != n+1 {
		t.Error("consistency=stale asked the leader")
	}
}

// A setting shows the hosts that it is bound to, in one spelling, and only when it
// is bound.
func TestSecurity_hosts(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	const cred = `"credentials":{"username":"u","password":"p"}`
	get := func() string { return h.Must(t, "GET", apitest.Security+"/s", apitest.KeyManage, "", 200) }
	h.Must(t, "POST", apitest.Security, apitest.KeyManage, `{"authId":"s","type":"BASIC","hosts":["Hooks.Acme.example.","*.ACME.example","[2001:DB8:0::1]"],`+cred+`}`, 201)
	if got := get(); !strings.Contains(got, `"hosts":["hooks.acme.example","*.acme.example","2001:db8::1"]`) {
		t.Errorf("made with hosts: %s", got)
	}
	h.Must(t, "PUT", apitest.Security+"/s", apitest.KeyManage, `{"credentials":{"username":"v"}}`, 200)
	if got := get(); !strings.Contains(got, `"hosts"`) {
		t.Errorf("another change took the hosts off: %s", got)
	}
	h.Must(t, "PUT", apitest.Security+"/s", apitest.KeyManage, `{"hosts":null}`, 200)
	if got := get(); strings.Contains(got, `"hosts"`) {
		t.Errorf("unbound: %s", got)
	}
	for _, hosts := range []string{`["https://acme.example"]`, `["acme.example:443"]`, `["a.example","A.example"]`, `[""]`, `"acme.example"`} {
		apitest.Scenario{Method: "POST", URL: apitest.Security, Key: apitest.KeyManage, Body: `{"authId":"t","type":"BASIC","hosts":` + hosts + `,` + cred + `}`, Status: 400, Has: []string{`"hosts`}}.On(t, h)
		apitest.Scenario{Method: "PUT", URL: apitest.Security + "/s", Key: apitest.KeyManage, Body: `{"hosts":` + hosts + `}`, Status: 400, Has: []string{`"hosts`}}.On(t, h)
	}
}

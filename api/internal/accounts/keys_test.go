package accounts_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/accounts"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// A key from its making to its end: it is shown once and never again, works at
// once, and what changes of it counts at once.
func TestKey_life(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	body := `{"name":"Billing","scopes":["subscriptions:manage","events:write"],"expiresAt":"2026-11-23T13:00:00.0009+01:00","cidrs":["192.0.2.77/24","2001:db8::1"]}`
	res := h.Do(t, apitest.Scenario{Method: "POST", URL: apitest.AcmeKeys, Key: apitest.KeyFull, Body: body})
	var made accounts.KeyCreatedOut
	if err := json.Unmarshal(res.Body.Bytes(), &made); err != nil || res.Code != 201 {
		t.Fatalf("%d %v\n%s", res.Code, err, res.Body)
	}
	url := apitest.AcmeKeys + "/" + made.KeyID
	if id, _ := api.HashKey(made.Plaintext); id != made.KeyID || !regexp.MustCompile(`^blf_[0-9a-z]{12}_[0-9A-Za-z]{43}$`).MatchString(made.Plaintext) || res.Header().Get("Location") != url {
		t.Errorf("key %s of id %s at %s", made.Plaintext, made.KeyID, res.Header().Get("Location"))
	}
	creator, _ := api.HashKey(apitest.KeyFull)
	want := `{"keyId":"` + made.KeyID + `","accountId":"acme","name":"Billing","scopes":["subscriptions:manage","events:write"],"expiresAt":"2026-11-23T12:00:00Z",` +
		`"cidrs":["192.0.2.0/24","2001:db8::1/128"],"disabled":false,"createdAt":"2026-11-23T10:00:00Z","updatedAt":"2026-11-23T10:00:00Z","createdBy":"key:` + creator + `"}`
	if got := h.Must(t, "GET", url, apitest.KeyFull, "", 200); got != want {
		t.Errorf("shown: %s\nwant %s", got, want)
	}
	h.Must(t, "GET", apitest.Profiles, made.Plaintext, "", 200)

	_, secret, _ := strings.Cut(strings.TrimPrefix(made.Plaintext, rest.KeyPrefix), "_")
	row, err := h.Config.Key(made.KeyID)
	if err != nil {
		t.Fatal(err)
	}
	for what, text := range map[string]string{
		"list": h.Must(t, "GET", apitest.AcmeKeys, apitest.KeyFull, "", 200), "change": h.Must(t, "PUT", url, apitest.KeyFull, `{"name":null}`, 200), "audit": h.Must(t, "GET", apitest.AccountsPath+"/acme/audit", apitest.KeyFull, "", 200),
		"log": h.Log.String(), "row": fmt.Sprintf("%+v", row), "metrics": h.Must(t, "GET", "/metrics", "", "", 200),
	} {
		if strings.Contains(text, secret) || strings.Contains(text, `"key":`) {
			t.Errorf("%s shows the key: %s", what, text)
		}
	}

	for _, step := range []struct {
		body   string
		status int // of a use of the key
	}{
		{`{"disabled":true}`, 401},
		{`{"disabled":null}`, 200},
		{`{"cidrs":["203.0.113.0/24"]}`, 401},
		{`{"cidrs":[]}`, 200},
		{`{"cidrs":["203.0.113.0/24"]}`, 401},
		{`{"cidrs":null}`, 200},
		{`{"scopes":["events:write"]}`, 403},
		{`{"scopes":["subscriptions:read"]}`, 200},
		{`{"scopes":null}`, 403},
		{`{"scopes":["subscriptions:read"],"expiresAt":null}`, 200},
		{`{}`, 200},
	} {
		h.Must(t, "PUT", url, apitest.KeyFull, step.body, 200)
		if res := h.Do(t, apitest.Scenario{Method: "GET", URL: apitest.Profiles, Key: made.Plaintext}); res.Code != step.status {
			t.Errorf("after %s: %d, want %d", step.body, res.Code, step.status)
		}
	}
	h.Advance(3 * time.Hour) // past the time that was cleared
	h.Must(t, "GET", apitest.Profiles, made.Plaintext, "", 200)
	h.Must(t, "PUT", url, apitest.KeyFull, `{"expiresAt":"2026-11-23T13:00:00.001Z"}`, 200)
	h.Must(t, "GET", apitest.Profiles, made.Plaintext, "", 200)
	h.Advance(time.Millisecond)
	h.Must(t, "GET", apitest.Profiles, made.Plaintext, "", 401)
	h.Must(t, "DELETE", url, apitest.KeyFull, "", 204)
	for _, method := range []string{"GET", "PUT", "DELETE"} {
		h.Must(t, method, url, apitest.KeyFull, `{}`, 404)
	}
}

// The address ranges of a key, at their limit and one above, and those that
// would never match.
func TestKey_addressRanges(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	ranges := func(n int) string {
		var list []string
		for i := range n {
			list = append(list, fmt.Sprintf(`"10.0.%d.0/24"`, i))
		}
		return "[" + strings.Join(list, ",") + "]"
	}
	made := h.CreateKey(t, `{"scopes":[],"cidrs":`+ranges(accounts.MaxCIDRs)+`}`)
	if len(made.CIDRs) != accounts.MaxCIDRs {
		t.Errorf("%d ranges, want %d", len(made.CIDRs), accounts.MaxCIDRs)
	}
	for method, url := range map[string]string{"POST": apitest.AcmeKeys, "PUT": apitest.AcmeKeys + "/" + made.KeyID} {
		if _, at := apitest.RefusalOf(t, h.Must(t, method, url, apitest.KeyFull, `{"scopes":[],"cidrs":`+ranges(accounts.MaxCIDRs+1)+`}`, 400)); at["/cidrs"] != "must have at most 64 items" {
			t.Errorf("%s of 65 ranges names %v", method, at)
		}
		bad := []string{"", "x", "10.0.0.0/33", "10.0.0/8", "::ffff:10.0.0.1", "::ffff:10.0.0.0/104", "fe80::1%eth0", "fe80::/10%eth0", "10.0.0.1/", " 10.0.0.1", "2001:db8::/129"}
		list := apitest.Must(json.Marshal(append([]string{"10.0.0.1"}, bad...)))
		_, at := apitest.RefusalOf(t, h.Must(t, method, url, apitest.KeyFull, `{"scopes":[],"cidrs":`+string(list)+`}`, 400))
		if len(at) != len(bad) || at["/cidrs/0"] != "" {
			t.Errorf("%s names %d of %d ranges: %v", method, len(at), len(bad), at)
		}
	}
	for in, want := range map[string]string{"0.0.0.0/0": "0.0.0.0/0", "::/0": "::/0", "192.0.2.255/25": "192.0.2.128/25", "2001:DB8:0::5/64": "2001:db8::/64", "10.0.0.1": "10.0.0.1/32"} {
		if made := h.CreateKey(t, `{"scopes":[],"cidrs":["`+in+`"]}`); !slices.Equal(made.CIDRs, []string{want}) {
			t.Errorf("%s becomes %v", in, made.CIDRs)
		}
	}
}

// A time that has passed, and one that could never be shown, are refused; the
// zero time is not "never".
func TestKey_expiry(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	made := h.CreateKey(t, `{"scopes":[]}`)
	if !made.ExpiresAt.IsZero() {
		t.Errorf("without an end it ends %v", made.ExpiresAt)
	}
	apitest.Scenario{Method: "POST", URL: apitest.AcmeKeys, Key: apitest.KeyFull, Body: `{"scopes":[],"expiresAt":null}`, OffSpec: true, Status: 201, HasNot: []string{"expiresAt"}}.On(t, h)
	for at, status := range map[string]int{
		"2026-11-23T10:00:00.001Z": 200, "9999-12-31T23:59:59.999Z": 200, "9999-12-31T22:59:59-01:00": 200,
		"2026-11-23T10:00:00Z": 400, "2026-11-23T10:00:00.0009Z": 400, "2026-11-23T10:59:59+01:00": 400, "0001-01-01T00:00:00Z": 400, "0000-01-01T00:00:00+01:00": 400,
		"9999-12-31T23:59:59-01:00": 400, "10000-01-01T00:00:00Z": 400, "tomorrow": 400, "": 400,
	} {
		body := `{"scopes":[],"expiresAt":"` + at + `"}`
		created := status
		if status == 200 {
			created = 201
		}
		for method, url := range map[string]string{"POST": apitest.AcmeKeys, "PUT": apitest.AcmeKeys + "/" + made.KeyID} {
			want := status
			if method == "POST" {
				want = created
			}
			res := h.Do(t, apitest.Scenario{Method: method, URL: url, Key: apitest.KeyFull, Body: body})
			if res.Code != want {
				t.Errorf("%s %s: %d, want %d\n%s", method, at, res.Code, want, res.Body)
			}
			if _, fields := apitest.RefusalOf(t, res.Body.String()); want == 400 && (len(fields) != 1 || fields["/expiresAt"] == "") {
				t.Errorf("%s %s names %v", method, at, fields)
			}
		}
	}
	h.Must(t, "GET", apitest.AcmeKeys+"?size=100", apitest.KeyFull, "", 200)
}

// What a key cannot be, and whose keys one sees.
func TestKey_refused(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	before := h.Config.Changes()
	for body, want := range map[string][]string{
		`{}`:               {"/scopes"},
		`{"scopes":null}`:  {"/scopes"},
		`{"scopes":"all"}`: {"/scopes"},
		`{"scopes":["all","events:read","events:read"]}`:                                    {"/scopes/0", "/scopes/2"},
		`{"scopes":[],"name":"` + strings.Repeat("x", 256) + `"}`:                           {"/name"},
		`{"scopes":[],"keyId":"x"}`:                                                         {"/keyId"},
		`{"scopes":[],"key":"choose-my-own-key-please"}`:                                    {"/key"},
		`{"scopes":["x"],"name":"\u0007","cidrs":["x"],"expiresAt":"2020-01-01T00:00:00Z"}`: {"/scopes/0", "/name", "/cidrs/0", "/expiresAt"},
	} {
		_, at := apitest.RefusalOf(t, h.Must(t, "POST", apitest.AcmeKeys, apitest.KeyFull, body, 400))
		for _, f := range want {
			if at[f] == "" || len(at) != len(want) {
				t.Errorf("%s names %v, want %v", body, at, want)
			}
		}
	}
	p, at := apitest.RefusalOf(t, h.Must(t, "POST", apitest.AcmeKeys, apitest.KeyFull, `{"scopes":["events:read","admin:accounts"]}`, 403))
	if p.Code != model.CodeForbidden || at["/scopes/1"] != "cannot be granted, because the caller does not have this scope" {
		t.Errorf("a scope that the caller lacks: %+v", p)
	}
	other, _ := api.HashKey(apitest.KeyOther)
	acme, _ := api.HashKey(apitest.KeyManage)
	for _, method := range []string{"GET", "PUT", "DELETE"} {
		for _, url := range []string{apitest.AcmeKeys + "/" + other, apitest.AcmeKeys + "/none", apitest.AcmeKeys + "/", apitest.AccountsPath + "/other/keys/" + acme, apitest.AccountsPath + "/other/keys/" + other, apitest.AccountsPath + "/none/keys/x"} {
			if p, _ := apitest.RefusalOf(t, h.Must(t, method, url, apitest.KeyFull, `{}`, 404)); strings.Contains(p.Detail, other) || strings.Contains(p.Detail, acme) {
				t.Errorf("%s %s: %s", method, url, p.Detail)
			}
		}
	}
	if h.Config.Changes() != before {
		t.Error("something was changed")
	}
	// The operator sees both, each under its account only.
	h.Must(t, "GET", apitest.AccountsPath+"/other/keys/"+other, apitest.KeyAdmin, "", 200)
	h.Must(t, "GET", apitest.AccountsPath+"/acme/keys/"+other, apitest.KeyAdmin, "", 404)
	h.Config.Fail = model.Invalid("id", "is in use")
	if _, at := apitest.RefusalOf(t, h.Must(t, "POST", apitest.AcmeKeys, apitest.KeyFull, `{"scopes":[]}`, 400)); at["/keyId"] == "" {
		t.Errorf("a refusal of the state machine names %v", at)
	}
}

// Who administers accounts grants every scope, also those that came with a later
// version than their own key.
func TestKey_operator(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	h.AddKey(t, "operator-of-accounts-only", model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminAccounts}})
	for _, scope := range model.AllScopes() {
		h.Must(t, "POST", apitest.AcmeKeys, "operator-of-accounts-only", `{"scopes":["`+string(scope)+`"]}`, 201)
	}
}

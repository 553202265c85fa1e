package subscriptions_test

import (
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

const signingURL = "/events/1/profiles/prof-free/signing-secret"

// Whoever may see secrets sees that of a profile and of the account, and whoever
// manages them rotates them without seeing any.
func TestSigning(t *testing.T) {
	t.Parallel()
	h := apitest.ContractHarness(t)
	accountURL := apitest.AccountsPath + "/" + apitest.Acme + "/signing-secret"
	keyOwner := "owner-key-of-acme-tests-1"
	h.AddKey(t, keyOwner, model.Key{Account: apitest.Acme, Scopes: []model.Scope{model.ScopeAccountsManage}})
	for _, c := range []struct{ url, rotator, secret string }{
		{signingURL, apitest.KeyManage, apitest.Canary + " of acmeprof-free, "},
		{accountURL, keyOwner, apitest.Canary + " of acme, "},
	} {
		for _, key := range []string{apitest.KeyManage, apitest.KeyRead, apitest.KeyNone, keyOwner} {
			apitest.Scenario{Method: "GET", URL: c.url, Key: key, Status: 403, HasNot: []string{apitest.Canary}}.On(t, h)
		}
		if got, want := h.Must(t, "GET", c.url, apitest.KeyReveal, "", 200), `{"secretKey":"`+c.secret+`0","inUse":true}`; got != want {
			t.Errorf("%s: %s, want %s", c.url, got, want)
		}
		apitest.Scenario{Method: "POST", URL: c.url + "/rotate", Key: apitest.KeyRead, Body: "{}", Status: 403}.On(t, h)
		until := h.Options.Now().Add(24 * time.Hour).UTC().Format(time.RFC3339)
		if got, want := h.Must(t, "POST", c.url+"/rotate", c.rotator, "", 200), `{"previousSecretKeyValidUntil":"`+until+`"}`; got != want {
			t.Errorf("rotated %s: %s, want %s", c.url, got, want)
		}
		both := `{"secretKey":"` + c.secret + `1","previousSecretKey":"` + c.secret + `0","previousSecretKeyValidUntil":"` + until + `","inUse":true}`
		if got := h.Must(t, "GET", c.url, apitest.KeyReveal, "", 200); got != both {
			t.Errorf("%s: %s, want %s", c.url, got, both)
		}
		if got := h.Must(t, "POST", c.url+"/rotate", c.rotator, `{"previousSecretKeyValidUntil":null}`, 200); got != `{}` {
			t.Errorf("rotated %s at once: %s", c.url, got)
		}
		if got, want := h.Must(t, "GET", c.url, apitest.KeyReveal, "", 200), `{"secretKey":"`+c.secret+`2","inUse":true}`; got != want {
			t.Errorf("%s: %s, want %s", c.url, got, want)
		}
		apitest.Scenario{Method: "POST", URL: c.url + "/rotate", Key: c.rotator, Body: `{"previousSecretKeyValidUntil":"tomorrow"}`, Status: 400, Has: []string{"/previousSecretKeyValidUntil"}}.On(t, h)
		apitest.Scenario{Method: "POST", URL: c.url + "/rotate", Key: c.rotator, Body: `{"previousSecretKeyValidUntil":"0001-01-01T00:00:00Z"}`, Status: 400, Has: []string{"/previousSecretKeyValidUntil"}}.On(t, h)
	}
	// It signs beside the HMAC setting of prof-1 too.
	if got := h.Must(t, "GET", strings.Replace(signingURL, "prof-free", "prof-1", 1), apitest.KeyReveal, "", 200); !strings.Contains(got, `"inUse":true`) {
		t.Errorf("with an HMAC setting: %s", got)
	}
}

// INV api-reveal-audited: no signing secret leaves before its record is committed.
func TestSigning_needsItsRecord(t *testing.T) {
	t.Parallel()
	h := apitest.ContractHarness(t)
	h.Config.Fail = model.Errorf(model.CodeConflict, "there is no previous secret")
	apitest.Scenario{Method: "GET", URL: signingURL, Key: apitest.KeyReveal, Status: 409, HasNot: []string{apitest.Canary}}.On(t, h)
	h.Config.Fail = nil
	before := h.Config.Changes()
	h.Must(t, "GET", signingURL, apitest.KeyReveal, "", 200)
	if h.Config.Changes() != before+1 {
		t.Error("the look left no record")
	}
}

// INV api-reveal-audited: the secrets of several profiles take one commit, which names them all.
func TestSigning_several(t *testing.T) {
	t.Parallel()
	const url = "/events/1/signing-secrets"
	h := apitest.ContractHarness(t)
	h.Must(t, "POST", signingURL+"/rotate", apitest.KeyManage, "", 200)
	alone := func(id string) string {
		return `"` + id + `":` + h.Must(t, "GET", strings.Replace(signingURL, "prof-free", id, 1), apitest.KeyReveal, "", 200)
	}
	want := `{"secrets":{` + alone("prof-1") + "," + alone("prof-free") + "}}"
	ids := func(n int) string {
		return `{"profileIds":["prof-free","none"` + strings.Repeat(`,"prof-1"`, n-2) + "]}"
	}
	before := h.Config.Changes()
	if got := h.Must(t, "POST", url, apitest.KeyReveal, ids(model.MaxRevealedSecrets), 200); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got := h.Must(t, "POST", url, apitest.KeyReveal, `{"profileIds":["none"]}`, 200); got != `{"secrets":{}}` {
		t.Errorf("an unknown profile: %s", got)
	}
	for _, body := range []string{ids(model.MaxRevealedSecrets + 1), `{}`, `{"profileIds":["prof-1",""]}`} {
		apitest.Scenario{Method: "POST", URL: url, Key: apitest.KeyReveal, Body: body, Status: 400, Has: []string{"/profileIds"}, HasNot: []string{apitest.Canary}}.On(t, h)
	}
	apitest.Scenario{Method: "POST", URL: url, Key: apitest.KeyManage, Body: ids(3), Status: 403, HasNot: []string{apitest.Canary}}.On(t, h)
	if got := h.Config.Changes() - before; got != 1 {
		t.Errorf("%d commits, want 1", got)
	}
	h.Config.Fail = model.Errorf(model.CodeUnavailable, "there is no leader")
	apitest.Scenario{Method: "POST", URL: url, Key: apitest.KeyReveal, Body: ids(3), Status: 503, HasNot: []string{apitest.Canary}}.On(t, h)
}

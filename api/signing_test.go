package api

import (
	"strings"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

const signingURL = "/events/1/profiles/prof-free/signing-secret"

// Whoever may see secrets sees that of a profile and of the account, and whoever
// manages them rotates them without seeing any.
func TestSigning(t *testing.T) {
	t.Parallel()
	h := contractHarness(t)
	accountURL := accountsPath + "/" + accAcme + "/signing-secret"
	keyOwner := "owner-key-of-acme-tests-1"
	h.addKey(t, keyOwner, model.Key{Account: accAcme, Scopes: []model.Scope{model.ScopeAccountsManage}})
	for _, c := range []struct{ url, rotator, secret string }{
		{signingURL, keyManage, canary + " of acmeprof-free, "},
		{accountURL, keyOwner, canary + " of acme, "},
	} {
		for _, key := range []string{keyManage, keyRead, keyNone, keyOwner} {
			scenario{method: "GET", url: c.url, key: key, status: 403, hasNot: []string{canary}}.on(t, h)
		}
		if got, want := h.must(t, "GET", c.url, keyReveal, "", 200), `{"secretKey":"`+c.secret+`0","inUse":true}`; got != want {
			t.Errorf("%s: %s, want %s", c.url, got, want)
		}
		scenario{method: "POST", url: c.url + "/rotate", key: keyRead, body: "{}", status: 403}.on(t, h)
		until := h.opts.Now().Add(24 * time.Hour).UTC().Format(time.RFC3339)
		if got, want := h.must(t, "POST", c.url+"/rotate", c.rotator, "", 200), `{"previousSecretKeyValidUntil":"`+until+`"}`; got != want {
			t.Errorf("rotated %s: %s, want %s", c.url, got, want)
		}
		both := `{"secretKey":"` + c.secret + `1","previousSecretKey":"` + c.secret + `0","previousSecretKeyValidUntil":"` + until + `","inUse":true}`
		if got := h.must(t, "GET", c.url, keyReveal, "", 200); got != both {
			t.Errorf("%s: %s, want %s", c.url, got, both)
		}
		if got := h.must(t, "POST", c.url+"/rotate", c.rotator, `{"previousSecretKeyValidUntil":null}`, 200); got != `{}` {
			t.Errorf("rotated %s at once: %s", c.url, got)
		}
		if got, want := h.must(t, "GET", c.url, keyReveal, "", 200), `{"secretKey":"`+c.secret+`2","inUse":true}`; got != want {
			t.Errorf("%s: %s, want %s", c.url, got, want)
		}
		scenario{method: "POST", url: c.url + "/rotate", key: c.rotator, body: `{"previousSecretKeyValidUntil":"tomorrow"}`, status: 400, has: []string{"/previousSecretKeyValidUntil"}}.on(t, h)
		scenario{method: "POST", url: c.url + "/rotate", key: c.rotator, body: `{"previousSecretKeyValidUntil":"0001-01-01T00:00:00Z"}`, status: 400, has: []string{"/previousSecretKeyValidUntil"}}.on(t, h)
	}
	// The HMAC setting of prof-1 signs in its place.
	if got := h.must(t, "GET", strings.Replace(signingURL, "prof-free", "prof-1", 1), keyReveal, "", 200); !strings.Contains(got, `"inUse":false`) {
		t.Errorf("with an HMAC setting: %s", got)
	}
}

// INV api-reveal-audited: no signing secret leaves before its record is committed.
func TestSigning_needsItsRecord(t *testing.T) {
	t.Parallel()
	h := contractHarness(t)
	h.config.fail = model.Errorf(model.CodeConflict, "this needs all servers to run this version: the operator has to upgrade the others first")
	scenario{method: "GET", url: signingURL, key: keyReveal, status: 409, hasNot: []string{canary}}.on(t, h)
	h.config.fail = nil
	before := h.config.changes()
	h.must(t, "GET", signingURL, keyReveal, "", 200)
	if h.config.changes() != before+1 {
		t.Error("the look left no record")
	}
}

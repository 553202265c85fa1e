package node

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/signature"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

const (
	ofProfile = "/events/1/profiles/dlr-hook/signing-secret"
	ofAccount = "/accounts/1/accounts/default/signing-secret"
)

// signingSecret asks a node for a signing secret.
func (c *testCluster) signingSecret(n *testNode, path string) model.Secret {
	c.tb.Helper()
	var out struct{ SecretKey string }
	if err := json.Unmarshal(c.must(n, http.MethodGet, path, nil).body, &out); err != nil || !strings.HasPrefix(out.SecretKey, model.SigningPrefix) {
		c.tb.Fatalf("%s: %d characters, %v", path, len(out.SecretKey), err)
	}
	return model.NewSecret(out.SecretKey)
}

// Every delivery is signed with a secret that its account can see: those of a profile
// without an HMAC setting, to an event's own webhook.url, retries, dead letters that are
// sent again, and test events. After a rotation the old secret still verifies.
func TestSigning_everyDelivery(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1)
	n, h := c.nodes[0], newHook(t)
	c.must(n, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "dlr", "events": []string{"DELIVERY"}, "profile": map[string]any{
			"profileId": "dlr-hook", "webhook": map[string]any{"notifyUrl": h.URL}, "retry": map[string]any{"policy": "custom", "schedule": []int{1}},
			"security": map[string]any{"authId": "basic", "type": "BASIC", "credentials": map[string]any{"username": "u", "password": "p"}},
		},
	})
	first, account := c.signingSecret(n, ofProfile), c.signingSecret(n, ofAccount)
	signed := func(what string, secrets ...model.Secret) dispatchtest.Arrival {
		t.Helper()
		got := h.Next(t)
		for i, secret := range secrets {
			if err := signature.Standard(got.Header, secret, got.Body, time.Now()); err != nil {
				t.Errorf("%s, secret %d: %v", what, i, err)
			}
		}
		if sent := len(strings.Fields(got.Header.Get("Webhook-Signature"))); sent != len(secrets) {
			t.Errorf("%s has %d signatures, want %d", what, sent, len(secrets))
		}
		return got
	}
	h.Script(dispatchtest.Answer{Status: 500}, dispatchtest.Answer{Status: 500})
	c.must(n, http.MethodPost, "/events/1/events", smsReport("m-1"))
	signed("the first attempt", first)
	signed("a retry", first)
	c.eventually("it is a dead letter", func() bool {
		a := c.do(n, http.MethodGet, "/events/1/dead-letters", nil)
		return strings.Contains(string(a.body), `"eventId":"m-1"`)
	})
	var dead struct{ DeadLetters []struct{ DeliveryID string } }
	if err := json.Unmarshal(c.must(n, http.MethodGet, "/events/1/dead-letters", nil).body, &dead); err != nil || len(dead.DeadLetters) != 1 {
		t.Fatalf("dead letters: %+v, %v", dead, err)
	}
	c.must(n, http.MethodPost, "/events/1/dead-letters/"+dead.DeadLetters[0].DeliveryID+"/replay", nil)
	signed("a dead letter", first)
	c.must(n, http.MethodPost, "/events/1/profiles/dlr-hook/test", map[string]any{"channel": "SMS", "event": "DELIVERY"})
	signed("a test event", first)
	own := smsReport("m-2")
	own["webhook"] = map[string]any{"url": h.URL + "/own"}
	c.must(n, http.MethodPost, "/events/1/events", own)
	if got := signed("an event with a webhook.url", account); got.Path != "/own" {
		t.Errorf("arrived at %s", got.Path)
	}

	for _, path := range []string{ofProfile, ofAccount} {
		c.must(n, http.MethodPost, path+"/rotate", nil)
	}
	next := c.signingSecret(n, ofProfile)
	if next == first {
		t.Fatal("the rotation changed nothing")
	}
	c.must(n, http.MethodPost, "/events/1/events", smsReport("m-3"))
	signed("after the rotation", next, first)
	own["eventId"] = "m-4"
	c.must(n, http.MethodPost, "/events/1/events", own)
	signed("after the rotation, to a webhook.url", c.signingSecret(n, ofAccount), account)
	if a := c.do(n, http.MethodPost, ofProfile+"/rotate", nil); a.status != http.StatusConflict {
		t.Errorf("a second rotation: %s", a)
	}
	c.must(n, http.MethodPost, ofProfile+"/rotate", map[string]any{"previousSecretKeyValidUntil": nil})
	c.must(n, http.MethodPost, "/events/1/events", smsReport("m-5"))
	signed("after a rotation without an overlap", c.signingSecret(n, ofProfile))

	log := string(c.must(n, http.MethodGet, "/accounts/1/accounts/default/audit", nil).body)
	for _, action := range []string{"profile.reveal", "profile.rotate", "account.reveal", "account.rotate"} {
		if !strings.Contains(log, `"action":"`+action+`"`) {
			t.Errorf("the audit log lacks %s", action)
		}
	}
	if strings.Contains(log, model.SigningPrefix) {
		t.Error("the audit log has a secret")
	}
}

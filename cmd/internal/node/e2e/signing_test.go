package e2e

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/cmd/internal/signature"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

const (
	ofProfile = "/events/1/profiles/dlr-hook/signing-secret"
	ofAccount = "/accounts/1/accounts/default/signing-secret"
)

// Every delivery is signed with a secret that its account can see: those of a profile
// without an HMAC setting, to an event's own webhook.url, retries, dead letters that are
// sent again, and test events. After a rotation the old secret still verifies.
func TestSigning_everyDelivery(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	n, h := c.Nodes[0], nodetest.NewHook(t)
	c.Must(n, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "dlr", "events": []string{"DELIVERY"}, "profile": map[string]any{
			"profileId": "dlr-hook", "webhook": map[string]any{"notifyUrl": h.URL}, "retry": map[string]any{"policy": "custom", "schedule": []int{1}},
			"security": map[string]any{"authId": "basic", "type": "BASIC", "credentials": map[string]any{"username": "u", "password": "p"}},
		},
	})
	first, account := c.SigningSecret(n, ofProfile), c.SigningSecret(n, ofAccount)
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
	c.Must(n, http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1"))
	signed("the first attempt", first)
	signed("a retry", first)
	c.Eventually("it is a dead letter", func() bool {
		a := c.Do(n, http.MethodGet, "/events/1/dead-letters", nil)
		return strings.Contains(string(a.Body), `"eventId":"m-1"`)
	})
	var dead struct{ DeadLetters []struct{ DeliveryID string } }
	if err := json.Unmarshal(c.Must(n, http.MethodGet, "/events/1/dead-letters", nil).Body, &dead); err != nil || len(dead.DeadLetters) != 1 {
		t.Fatalf("dead letters: %+v, %v", dead, err)
	}
	c.Must(n, http.MethodPost, "/events/1/dead-letters/"+dead.DeadLetters[0].DeliveryID+"/replay", nil)
	signed("a dead letter", first)
	c.Must(n, http.MethodPost, "/events/1/profiles/dlr-hook/test", map[string]any{"channel": "SMS", "event": "DELIVERY"})
	signed("a test event", first)
	own := nodetest.SMSReport("m-2")
	own["webhook"] = map[string]any{"url": h.URL + "/own"}
	c.Must(n, http.MethodPost, "/events/1/events", own)
	if got := signed("an event with a webhook.url", account); got.Path != "/own" {
		t.Errorf("arrived at %s", got.Path)
	}

	for _, path := range []string{ofProfile, ofAccount} {
		c.Must(n, http.MethodPost, path+"/rotate", nil)
	}
	next := c.SigningSecret(n, ofProfile)
	if next == first {
		t.Fatal("the rotation changed nothing")
	}
	c.Must(n, http.MethodPost, "/events/1/events", nodetest.SMSReport("m-3"))
	signed("after the rotation", next, first)
	own["eventId"] = "m-4"
	c.Must(n, http.MethodPost, "/events/1/events", own)
	signed("after the rotation, to a webhook.url", c.SigningSecret(n, ofAccount), account)
	if a := c.Do(n, http.MethodPost, ofProfile+"/rotate", nil); a.Status != http.StatusConflict {
		t.Errorf("a second rotation: %s", a)
	}
	c.Must(n, http.MethodPost, ofProfile+"/rotate", map[string]any{"previousSecretKeyValidUntil": nil})
	c.Must(n, http.MethodPost, "/events/1/events", nodetest.SMSReport("m-5"))
	signed("after a rotation without an overlap", c.SigningSecret(n, ofProfile))

	log := string(c.Must(n, http.MethodGet, "/accounts/1/accounts/default/audit", nil).Body)
	for _, action := range []string{"profile.reveal", "profile.rotate", "account.reveal", "account.rotate"} {
		if !strings.Contains(log, `"action":"`+action+`"`) {
			t.Errorf("the audit log lacks %s", action)
		}
	}
	if strings.Contains(log, model.SigningPrefix) {
		t.Error("the audit log has a secret")
	}
}

package node_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/cmd/internal/signature"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
)

// TestNode_endToEnd is the story of the README: a delivery report travels from
// a REST call through a subscription to a webhook, signed.
func TestNode_endToEnd(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	n1 := c.Nodes[0]
	h := nodetest.NewHook(t)
	c.Subscribe(n1, "SMS", "dlr", h.URL+"/in", "DELIVERY")

	a := c.Must(n1, http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1"))
	if a.Status != http.StatusAccepted || string(a.Body) != `{"events":[{"eventId":"m-1","status":"ACCEPTED","deliveries":1}]}` {
		t.Fatalf("publish: %s", a)
	}
	got := h.Next(t)
	if got.Path != "/in" || string(got.Body) != `{"results":[{"messageId":"m-1"}]}` {
		t.Errorf("the webhook got %s %s", got.Path, got.Body)
	}
	mac := hmac.New(sha256.New, []byte("s3cr3t-dlr"))
	mac.Write(got.Body)
	if sig := got.Header.Get("X-Ib-Hmac-Signature"); sig != "SHA256="+hex.EncodeToString(mac.Sum(nil)) {
		t.Errorf("X-Ib-Hmac-Signature = %q is not that of the body", sig)
	} else if hub := got.Header.Get("X-Hub-Signature"); hub != sig {
		t.Errorf("X-Hub-Signature = %q, want %q", hub, sig)
	}
	mac.Reset()
	fmt.Fprintf(mac, "%s.%s.%s", got.Header.Get("Webhook-Id"), got.Header.Get("Webhook-Timestamp"), got.Body)
	if sig := strings.Fields(got.Header.Get("Webhook-Signature")); len(sig) != 2 || sig[0] != "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)) {
		t.Errorf("webhook-signature = %q is not that of id.timestamp.body, and one more", sig)
	}
	if err := signature.Standard(got.Header, c.SigningSecret(n1, "/events/1/profiles/dlr-hook/signing-secret"), got.Body, time.Now()); err != nil {
		t.Errorf("the profile's secret: %v", err)
	}

	var rec event.Record
	c.Eventually("the delivery is settled", func() bool {
		a := c.Must(n1, http.MethodGet, "/events/1/events/m-1", nil)
		rec = event.Record{}
		if err := json.Unmarshal(a.Body, &rec); err != nil {
			t.Fatal(err)
		}
		return len(rec.Deliveries) == 1 && rec.Deliveries[0].Status == event.StatusDelivered && len(rec.Deliveries[0].Attempts) == 1
	})
	d := rec.Deliveries[0]
	if d.ProfileID != "dlr-hook" || len(d.SubscriptionIDs) != 1 || d.SubscriptionIDs[0] != "dlr" || d.NextAttemptAt != nil || d.URL != h.URL+"/in" {
		t.Errorf("delivery = %+v", d)
	}
	if at := d.Attempts[0]; at.Attempt != 1 || at.StatusCode != http.StatusOK || at.NodeID != "n1" || at.Outcome != "ok" {
		t.Errorf("attempt = %+v", at)
	}

	// The same id again is the same event; with another content it is not.
	a = c.Must(n1, http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1"))
	if string(a.Body) != `{"events":[{"eventId":"m-1","status":"DUPLICATE","deliveries":1}]}` {
		t.Errorf("repeated publish: %s", a)
	}
	other := nodetest.SMSReport("m-1")
	other["payload"] = map[string]any{"messageId": "other"}
	if a := c.Do(n1, http.MethodPost, "/events/1/events", other); a.Status != http.StatusConflict {
		t.Errorf("the same id with another content: %s, want 409", a)
	}

	// The override skips subscriptions; notify false delivers nothing.
	over := nodetest.SMSReport("m-2")
	over["webhook"] = map[string]any{"url": h.URL + "/override"}
	c.Must(n1, http.MethodPost, "/events/1/events", over)
	if got := h.Next(t); got.Path != "/override" || got.Header.Get("Webhook-Id") == "" {
		t.Errorf("override arrived at %s with %v", got.Path, got.Header)
	}
	silent := nodetest.SMSReport("m-3")
	silent["webhook"] = map[string]any{"notify": false}
	if a := c.Must(n1, http.MethodPost, "/events/1/events", silent); !strings.Contains(string(a.Body), `"deliveries":0`) {
		t.Errorf("notify false: %s", a)
	}

	// A flat family goes out as it is.
	c.Subscribe(n1, "VOICE_VIDEO", "calls", h.URL+"/calls")
	c.Must(n1, http.MethodPost, "/events/1/events", map[string]any{
		"channel": "VOICE_VIDEO", "event": "CALL_RECEIVED", "payload": map[string]any{"type": "CALL_RECEIVED", "callId": "c-1"},
	})
	if got := h.Next(t); got.Path != "/calls" || !strings.HasPrefix(string(got.Body), `{"`) || strings.Contains(string(got.Body), "results") {
		t.Errorf("the call event arrived as %s %s", got.Path, got.Body)
	}
	if h.Unread() > 0 {
		extra := h.Next(t)
		t.Errorf("one arrival too many: %s %s", extra.Path, extra.Body)
	}
}

// A delivery that waits for its retry survives the restart of its node.
func TestNode_restart_keepsConfigAndObligations(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	h := nodetest.NewHook(t)
	c.Subscribe(c.Nodes[0], "SMS", "dlr", h.URL, "DELIVERY")
	c.Must(c.Nodes[0], http.MethodPut, "/subscriptions/1/profiles/dlr-hook",
		map[string]any{"retry": map[string]any{"policy": "custom", "schedule": []int{1, 1, 1, 1, 1, 1, 1, 1}}})
	h.Script(dispatchtest.Answer{Status: 503})
	h.Script(dispatchtest.Answer{Status: 503})
	c.Must(c.Nodes[0], http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1"))
	first := h.Next(t)
	c.Restart(0)
	if a := c.Must(c.Nodes[0], http.MethodGet, "/subscriptions/1/subscription/SMS/dlr", nil); !strings.Contains(string(a.Body), `"profileId":"dlr-hook"`) {
		t.Errorf("after the restart: %s", a)
	}
	for {
		again := h.Next(t)
		if again.Header.Get("Webhook-Id") != first.Header.Get("Webhook-Id") {
			t.Fatalf("webhook-id %q was sent again as %q", first.Header.Get("Webhook-Id"), again.Header.Get("Webhook-Id"))
		}
		a := c.Must(c.Nodes[0], http.MethodGet, "/events/1/events/m-1", nil)
		if len(h.Arrivals()) > 2 && !strings.Contains(string(a.Body), `"status":"PENDING"`) {
			break
		}
	}
	c.Eventually("the delivery is settled", func() bool {
		return strings.Contains(string(c.Must(c.Nodes[0], http.MethodGet, "/events/1/events/m-1", nil).Body), `"status":"DELIVERED"`)
	})
}

// A node that begins a cluster answers before there is a key it could know; it
// is not ready before.
func TestNode_readyWithItsFirstKey(t *testing.T) {
	t.Parallel()
	if err := new(node.Node).Bootstrapped(t.Context()); !errors.Is(err, node.ErrNoAccount) {
		t.Errorf("a node that has not begun: %v", err)
	}
	c := nodetest.NewCluster(t, 1)
	a := c.Do(c.Nodes[0], http.MethodGet, "/readyz?verbose", nil)
	if a.Status != http.StatusOK || !strings.Contains(string(a.Body), "[+]first account ok") {
		t.Errorf("a node that has: %d %s", a.Status, a.Body)
	}
}

// Scripts go on as soon as the first key is printed. The groups elect their leaders in any order.
func TestStart_founderIsReady(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 0)
	for range 4 {
		cfg := config.Default()
		cfg.NodeID, cfg.DataDir, cfg.Dev, cfg.Bootstrap, cfg.ShutdownDelay = "n1", t.TempDir(), true, true, 0
		cfg.APIAddr, cfg.PeerAddr = "127.0.0.1:0", "127.0.0.1:0"
		n := c.Start(cfg)
		if err := n.Cluster().Ready(t.Context()); err != nil {
			t.Errorf("the node has started, but %v", err)
		}
		c.Stop(n)
	}
}

// TestStart_rewritesEnds: INV node-read-is-durable, a start writes the ends of all files
// again, also of those that nothing of the node opens.
func TestStart_rewritesEnds(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	c.Stop(c.Nodes[0])
	old := time.Now().Add(-time.Hour)
	path := filepath.Join(c.Nodes[0].Config.DataDir, "other.db")
	if err := errors.Join(os.WriteFile(path, []byte("left in memory"), 0o600), os.Chtimes(path, old, old)); err != nil {
		t.Fatal(err)
	}
	c.Nodes[0] = c.Start(c.Nodes[0].Config)
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if !info.ModTime().After(old.Add(time.Minute)) {
		t.Errorf("%s was not written again", path)
	}
}

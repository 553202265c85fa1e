package e2e

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
)

// After a 410 nothing is lost, however the profile is read and written meanwhile.
func TestNode_gone_keepsEvents(t *testing.T) {
	t.Parallel()
	const profile = "/subscriptions/1/profiles/dlr-hook"
	c := nodetest.NewCluster(t, 1)
	n, h := c.Nodes[0], nodetest.NewHook(t)
	get := func(path string) []byte { return c.Must(n, http.MethodGet, path, nil).Body }
	c.Subscribe(n, "SMS", "dlr", h.URL, "DELIVERY")
	h.Script(dispatchtest.Answer{Status: http.StatusGone})
	c.Must(n, http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1"))
	h.Next(t)
	c.Eventually("the profile is disabled", func() bool {
		return strings.Contains(string(get(profile)), `"disabledBy":"system"`) && c.Backlog(n).DeadLetters == 1
	})
	read := string(get(profile))
	var whole map[string]any
	if err := json.Unmarshal([]byte(read), &whole); err != nil {
		t.Fatal(err)
	}
	c.Must(n, http.MethodPut, profile, whole)
	c.Must(n, http.MethodPut, profile, map[string]any{"enabled": false, "webhook": whole["webhook"]})
	if now := string(get(profile)); now != read {
		t.Errorf("written back, the profile is\n%s\nand was\n%s", now, read)
	}
	c.Must(n, http.MethodPost, "/events/1/events", nodetest.SMSReport("m-2"))
	c.Must(n, http.MethodPost, "/events/1/events", nodetest.SMSReport("m-3"))
	var health event.Health
	if err := json.Unmarshal(get("/events/1/health"), &health); err != nil || health.Disabled != 1 || len(health.Webhooks) != 1 {
		t.Fatalf("health: %+v, %v", health, err)
	}
	if w := health.Webhooks[0]; w.Trouble != event.TroubleDisabled || w.DisabledBy != "system" || w.DisabledAt.IsZero() || !strings.Contains(w.DisabledReason, "410") {
		t.Errorf("in health: %+v", w)
	}

	var enabled struct{ Missed event.Missed }
	if err := json.Unmarshal(c.Must(n, http.MethodPut, profile, map[string]any{"enabled": true}).Body, &enabled); err != nil || enabled.Missed.DeadLetters != 3 {
		t.Fatalf("offered: %+v, %v", enabled, err)
	}
	c.Must(n, http.MethodPut, profile, whole) // out of date by now
	c.Must(n, http.MethodPost, "/events/1/events", nodetest.SMSReport("m-3"))
	arrived := string(h.Next(t).Body)
	c.Must(n, http.MethodPost, "/events/1/replays", map[string]any{"filter": enabled.Missed.Filter})
	for !strings.Contains(arrived, "m-1") || !strings.Contains(arrived, "m-2") {
		arrived += string(h.Next(t).Body)
	}
	if left := string(get("/events/1/profiles/dlr-hook/missed")); !strings.Contains(arrived, "m-3") || !strings.Contains(left, `"deadLetters":0`) {
		t.Errorf("arrived %s, left %s", arrived, left)
	}
}

package node

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
)

// After a 410 nothing is lost, however the profile is read and written meanwhile.
func TestNode_gone_keepsEvents(t *testing.T) {
	t.Parallel()
	const profile = "/subscriptions/1/profiles/dlr-hook"
	c := newTestCluster(t, 1)
	n, h := c.nodes[0], newHook(t)
	get := func(path string) []byte { return c.must(n, http.MethodGet, path, nil).body }
	subscribe(c, n, "SMS", "dlr", h.URL, "DELIVERY")
	h.Script(dispatchtest.Answer{Status: http.StatusGone})
	c.must(n, http.MethodPost, "/events/1/events", smsReport("m-1"))
	h.Next(t)
	c.eventually("the profile is disabled", func() bool {
		return strings.Contains(string(get(profile)), `"disabledBy":"system"`) && c.backlog(n).DeadLetters == 1
	})
	read := string(get(profile))
	var whole map[string]any
	if err := json.Unmarshal([]byte(read), &whole); err != nil {
		t.Fatal(err)
	}
	c.must(n, http.MethodPut, profile, whole)
	c.must(n, http.MethodPut, profile, map[string]any{"enabled": false, "webhook": whole["webhook"]})
	if now := string(get(profile)); now != read {
		t.Errorf("written back, the profile is\n%s\nand was\n%s", now, read)
	}
	c.must(n, http.MethodPost, "/events/1/events", smsReport("m-2"))
	c.must(n, http.MethodPost, "/events/1/events", smsReport("m-3"))
	var health event.Health
	if err := json.Unmarshal(get("/events/1/health"), &health); err != nil || health.Disabled != 1 || len(health.Webhooks) != 1 {
		t.Fatalf("health: %+v, %v", health, err)
	}
	if w := health.Webhooks[0]; w.Trouble != event.TroubleDisabled || w.DisabledBy != "system" || w.DisabledAt.IsZero() || !strings.Contains(w.DisabledReason, "410") {
		t.Errorf("in health: %+v", w)
	}

	var enabled struct{ Missed event.Missed }
	if err := json.Unmarshal(c.must(n, http.MethodPut, profile, map[string]any{"enabled": true}).body, &enabled); err != nil || enabled.Missed.DeadLetters != 3 {
		t.Fatalf("offered: %+v, %v", enabled, err)
	}
	c.must(n, http.MethodPut, profile, whole) // out of date by now
	c.must(n, http.MethodPost, "/events/1/events", smsReport("m-3"))
	arrived := string(h.Next(t).Body)
	c.must(n, http.MethodPost, "/events/1/replays", map[string]any{"filter": enabled.Missed.Filter})
	for !strings.Contains(arrived, "m-1") || !strings.Contains(arrived, "m-2") {
		arrived += string(h.Next(t).Body)
	}
	if left := string(get("/events/1/profiles/dlr-hook/missed")); !strings.Contains(arrived, "m-3") || !strings.Contains(left, `"deadLetters":0`) {
		t.Errorf("arrived %s, left %s", arrived, left)
	}
}

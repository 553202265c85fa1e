package e2e

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// INV api-urls-masked: only the profile shows its whole URL, and nothing shows that of an event.
func TestURLs_masked(t *testing.T) {
	t.Parallel()
	const (
		segment, token = "Xq7tok51c9e07aZm3Kd82Lpw", "k51c9"
		whole, masked  = "/services/" + segment + "?token=" + token, "/services/********?token=********"
	)
	c := nodetest.NewCluster(t, 1, func(cfg *config.Config) { cfg.LogAudit = true })
	n, hook := c.Nodes[0], nodetest.NewHook(t)
	hook.Always(dispatchtest.Answer{Status: http.StatusNotFound, Body: []byte("Cannot POST " + whole)})
	must := func(method, path string, body any) string { return string(c.Must(n, method, path, body).Body) }
	noRetry := map[string]any{"policy": "custom", "schedule": []int{1}}
	must(http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "slack", "events": []string{"DELIVERY"},
		"profile": map[string]any{"profileId": "slack", "webhook": map[string]any{"notifyUrl": hook.URL + "/old"}, "retry": noRetry},
	})
	must(http.MethodPut, "/subscriptions/1/profiles/slack", map[string]any{"webhook": map[string]any{"notifyUrl": hook.URL + whole}})
	own := nodetest.SMSReport("own")
	own["webhook"] = map[string]any{"url": hook.URL + "/own" + whole}
	must(http.MethodPost, "/events/1/events", []any{nodetest.SMSReport("matched"), own})
	c.Eventually("both have failed", func() bool {
		return strings.Count(must(http.MethodGet, "/events/1/events", nil), `"lastStatusCode":404`) == 2 &&
			strings.Contains(must(http.MethodGet, "/events/1/dead-letters", nil), `"eventId":"matched"`)
	})
	if got := hook.Next(t).Path; !strings.HasSuffix(got, whole) {
		t.Errorf("the request went to %s", got)
	}

	check := func(where, text string) {
		t.Helper()
		if strings.Contains(text, segment) || strings.Contains(text, token) || !strings.Contains(text, masked) {
			t.Errorf("%s does not have the URL masked: %s", where, text)
		}
	}
	for _, path := range []string{
		"/events/1/events", "/events/1/events/matched", "/events/1/events/own", "/events/1/destinations?profileId=slack",
		"/search/1/results?q=slack", "/accounts/1/accounts/default/audit",
	} {
		check(path, must(http.MethodGet, path, nil))
	}
	for _, media := range []string{"text/csv", "application/x-ndjson"} {
		check(media, string(c.Do(n, http.MethodGet, "/events/1/events", nil, "Accept", media).Body))
	}
	check("the test", must(http.MethodPost, "/events/1/profiles/slack/test", map[string]any{"channel": "SMS", "event": "DELIVERY"}))
	c.Eventually("the log has the audit record", func() bool { return strings.Contains(c.Log.String(), "/services/") })
	check("the log", c.Log.String())

	c.WantListed(n, "search="+url.QueryEscape(hook.URL+whole), "matched")
	c.WantListed(n, "search="+url.QueryEscape(hook.URL+"/own"+whole), "own")
	if got := must(http.MethodGet, "/subscriptions/1/profiles/slack", nil); !strings.Contains(got, whole) {
		t.Errorf("the profile lacks its URL: %s", got)
	}

	shown := nodetest.Decode[event.Record](t, c.Must(n, http.MethodGet, "/events/1/events/own", nil)).Webhook.URL
	own["eventId"], own["webhook"] = "copy", map[string]any{"url": shown}
	for _, a := range []nodetest.Response{
		c.Do(n, http.MethodPost, "/events/1/events", own),
		c.Do(n, http.MethodPut, "/subscriptions/1/profiles/slack", map[string]any{"webhook": map[string]any{"notifyUrl": shown}}),
	} {
		if a.Status != http.StatusBadRequest || !strings.Contains(string(a.Body), model.MaskedURLProblem) {
			t.Errorf("a masked URL was not refused: %s", a)
		}
	}
}

package e2e

import (
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
)

// consoleAs signs in to the console with a new key that has a role.
func consoleAs(t *testing.T, c *nodetest.Cluster, r role) *portalUser {
	t.Helper()
	var created struct{ Key string }
	if err := json.Unmarshal(c.Must(c.Nodes[0], http.MethodPost, "/accounts/1/accounts/"+r.account+"/keys", map[string]any{"scopes": r.scopes}).Body, &created); err != nil {
		t.Fatal(err)
	}
	u := &portalUser{t: t, client: newFormUser(t).http, at: &url.URL{}}
	t.Cleanup(u.client.CloseIdleConnections)
	u.open("http://"+c.Nodes[0].APIAddr()+"/console/sign-in", url.Values{"way": {"key"}, "key": {created.Key}})
	return u
}

// reads opens a page of the console, and checks that its text has the patterns, in this order.
func (u *portalUser) reads(path string, patterns ...string) {
	u.t.Helper()
	u.open("/console"+path, nil)
	_, main, _ := strings.Cut(u.body, "<main")
	text := strings.Join(strings.Fields(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(main, " ")), " ")
	if !regexp.MustCompile(strings.Join(patterns, ".*")).MatchString(text) {
		u.t.Errorf("%s lacks %q: %s", path, patterns, text)
	}
}

// INV console-no-false-green: the account default is well while a customer's failures bring the
// platform to 25 %. Every role reads the answer for all that it may see.
func TestConsole_overview(t *testing.T) {
	t.Parallel()
	c, hook := nodetest.NewCluster(t, 1), nodetest.NewHook(t)
	hook.On("/acme", dispatchtest.Answer{Status: http.StatusServiceUnavailable, Body: []byte("database is down")})
	post := func(account, path string, body any) {
		t.Helper()
		if a := c.Do(c.Nodes[0], http.MethodPost, path, body, "Belfry-Account", account); a.Status >= http.StatusMultipleChoices {
			t.Fatalf("%s in %s: %s", path, account, a)
		}
	}
	attempts := int64(0)
	send := func(account string, profiles ...string) {
		t.Helper()
		for _, id := range profiles {
			post(account, "/subscriptions/1/subscription/SMS", map[string]any{"subscriptionId": id, "events": []string{"DELIVERY"}, "profile": map[string]any{
				"profileId": id, "webhook": map[string]any{"notifyUrl": hook.URL + "/" + account}, "retry": map[string]any{"policy": "custom", "schedule": []int{3600}},
			}})
			attempts++
		}
		post(account, "/events/1/events", `{"channel":"SMS","event":"DELIVERY","payload":{}}`)
		c.Eventually("the attempts are counted", func() bool {
			st := nodetest.Decode[event.Stats](t, c.Must(c.Nodes[0], http.MethodGet, "/events/1/stats?allAccounts=true", nil))
			return st.Total.Attempts == attempts && st.Total.Delivered+st.Total.Retried == attempts
		})
	}
	post("default", "/accounts/1/accounts", `{"accountId":"acme","name":"Tinker Ltd"}`)
	support := consoleAs(t, c, role{"support", "default", []string{"events:read", "admin:events"}})
	support.reads("/", `Everything is all right\.`, "Figures for all accounts", "Accepted 0 events", "No account had events")

	send("default", "orders")
	support.reads("/", `Everything is all right\.`, "Accepted 1 event in 1 hour Delivered 1 delivery in 1 hour Success 100 %", "per minute")
	if rate := regexp.MustCompile(`\d./s\b|per second`).FindString(support.body); rate != "" {
		t.Errorf("one event is shown as a rate: %q", rate)
	}

	send("acme", "reports", "billing", "crm")
	const trouble = `3 webhooks are failing\.`
	c.Eventually("the health has the failures", func() bool {
		h := nodetest.Decode[event.Health](t, c.Must(c.Nodes[0], http.MethodGet, "/events/1/health?allAccounts=true", nil))
		return h.Failing == 3
	})
	for _, r := range documentedRoles(t) {
		u := consoleAs(t, c, r)
		switch {
		case r.account == "acme":
			u.reads("/", trouble, "database is down", "Figures for acme", "Success 0 %")
		case slices.Contains(r.scopes, "events:read"):
			u.reads("/", trouble, "Tinker Ltd", "database is down", "Figures for all accounts", `Success 25\.00 %`, `Tinker Ltd acme \d+ 0 0 %`, "default 1 1 100 %")
		default:
			u.reads("/", "that needs the scope events:read")
		}
		if strings.Contains(u.body, "all right") {
			t.Errorf("%s reads that everything is all right", r.name)
		}
	}
	support.reads("/?account=default", trouble, `Figures for \S+ only`, "Success 100 %")
	if strings.Contains(support.body, "tile ok") {
		t.Error("a green figure stands beside a failing customer")
	}
	support.reads("/?q=tinker&sort=delivered&window=24h", "in 24 hours", "Tinker Ltd acme", "1 entry")
	support.reads("/profiles?account=acme&compare=name&window=5m", "billing failing", "crm failing", "reports failing")
	for _, from := range []string{"", "&account=acme"} {
		support.open("/console/palette.json?q=tinker"+from, nil)
		support.sees(`"kind":"Account","label":"Tinker Ltd"`)
	}
}

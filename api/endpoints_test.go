package api

import (
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

const (
	endpoints    = contractPrefix + "/endpoints/"
	endpointPath = endpoints + "{profileId}"
)

// An update reaches nothing of another endpoint, and a refused one changes nothing.
func TestEndpoint_refusals(t *testing.T) {
	t.Parallel()
	h := contractHarness(t)
	sub := func(id, profile string) string {
		return `{"channel":"SMS","subscriptionId":"` + id + `","events":[],"profile":{"profileId":"` + profile + `"}}`
	}
	refs := func(n int) string {
		return `"remove":[` + strings.TrimSuffix(strings.Repeat(`{"channel":"SMS","subscriptionId":"sub-1"},`, n), ",") + `]`
	}
	before := h.config.changes()
	for body, says := range map[string]string{
		`"subscriptions":[` + sub("new", "prof-1") + `]`:                                                  `"subscriptions[0].profile.profileId"`,
		`"subscriptions":[` + sub("sub-1", "prof-free") + `]`:                                             "of another endpoint",
		`"profile":{"profileId":"prof-1"}`:                                                                "cannot be renamed",
		`"profile":{"annotation":"x"}`:                                                                    "is not a known field",
		refs(model.MaxEndpointSubscriptions + 1):                                                          "at most 1000 items",
		`"profile":{"webhook":{"notifyUrl":"ftp://x"}},"subscriptions":[` + sub("new", "prof-free") + `]`: `"profile.webhook.notifyUrl"`,
	} {
		scenario{method: "PATCH", url: endpoints + "prof-free", key: keyManage, body: "{" + body + "}", status: 400, offSpec: true, has: []string{says}}.on(t, h)
	}
	scenario{
		method: "PATCH", url: endpoints + "prof-1", key: keyManage, body: `{"subscriptions":[` + sub("sub-1", "prof-1") + `],` + refs(1) + `}`,
		status: 400, has: []string{"is a duplicate of subscriptions[0]"},
	}.on(t, h)
	scenario{method: "PATCH", url: endpoints + "prof-free", key: keyManage, body: "{" + refs(model.MaxEndpointSubscriptions) + "}", status: 200, has: []string{`"changes":[]`}}.on(t, h)
	if after := h.config.changes(); after != before {
		t.Errorf("%d changes were made", after-before)
	}
}

func TestEndpoint_limit(t *testing.T) {
	t.Parallel()
	h := contractHarness(t)
	for i := range model.MaxEndpointSubscriptions + 1 {
		s := model.Subscription{Account: accAcme, Channel: "SMS", ID: fmt.Sprint("s", i), ProfileID: "prof-free"}
		must(h.config.CreateSubscription(t.Context(), model.Actor{Name: model.SystemActor}, model.SubscriptionDraft{Subscription: s}))
	}
	const url = endpoints + "prof-free"
	if got := h.must(t, "GET", url, keyRead, "", 200); strings.Count(got, "subscriptionId") != model.MaxEndpointSubscriptions || !strings.Contains(got, `"totalSubscriptions":1001`) {
		t.Errorf("lists %d subscriptions", strings.Count(got, "subscriptionId"))
	}
	scenario{method: "DELETE", url: url, key: keyManage, status: 400, has: []string{"more than 1000 subscriptions"}}.on(t, h)
	h.must(t, "DELETE", subsSMS+"/s0", keyManage, "", 200)
	if got := changesIn(t, h.must(t, "DELETE", url, keyManage, "", 200)); len(got) != model.MaxEndpointSubscriptions+1 {
		t.Errorf("made %d changes", len(got))
	}
	h.must(t, "GET", url, keyRead, "", 404)
}

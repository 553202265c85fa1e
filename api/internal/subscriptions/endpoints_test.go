package subscriptions_test

import (
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

// An update reaches nothing of another endpoint, and a refused one changes nothing.
func TestEndpoint_refusals(t *testing.T) {
	t.Parallel()
	h := apitest.ContractHarness(t)
	sub := func(id, profile string) string {
		return `{"channel":"SMS","subscriptionId":"` + id + `","events":[],"profile":{"profileId":"` + profile + `"}}`
	}
	refs := func(n int) string {
		return `"remove":[` + strings.TrimSuffix(strings.Repeat(`{"channel":"SMS","subscriptionId":"sub-1"},`, n), ",") + `]`
	}
	before := h.Config.Changes()
	for body, says := range map[string]string{
		`"subscriptions":[` + sub("new", "prof-1") + `]`:                                                  `"subscriptions[0].profile.profileId"`,
		`"subscriptions":[` + sub("sub-1", "prof-free") + `]`:                                             "of another endpoint",
		`"profile":{"profileId":"prof-1"}`:                                                                "cannot be renamed",
		`"profile":{"annotation":"x"}`:                                                                    "is not a known field",
		refs(model.MaxEndpointSubscriptions + 1):                                                          "at most 1000 items",
		`"profile":{"webhook":{"notifyUrl":"ftp://x"}},"subscriptions":[` + sub("new", "prof-free") + `]`: `"profile.webhook.notifyUrl"`,
	} {
		apitest.Scenario{Method: "PATCH", URL: apitest.Endpoints + "prof-free", Key: apitest.KeyManage, Body: "{" + body + "}", Status: 400, OffSpec: true, Has: []string{says}}.On(t, h)
	}
	apitest.Scenario{
		Method: "PATCH", URL: apitest.Endpoints + "prof-1", Key: apitest.KeyManage, Body: `{"subscriptions":[` + sub("sub-1", "prof-1") + `],` + refs(1) + `}`,
		Status: 400, Has: []string{"is a duplicate of subscriptions[0]"},
	}.On(t, h)
	apitest.Scenario{Method: "PATCH", URL: apitest.Endpoints + "prof-free", Key: apitest.KeyManage, Body: "{" + refs(model.MaxEndpointSubscriptions) + "}", Status: 200, Has: []string{`"changes":[]`}}.On(t, h)
	if after := h.Config.Changes(); after != before {
		t.Errorf("%d changes were made", after-before)
	}
}

func TestEndpoint_limit(t *testing.T) {
	t.Parallel()
	h := apitest.ContractHarness(t)
	for i := range model.MaxEndpointSubscriptions + 1 {
		s := model.Subscription{Account: apitest.Acme, Channel: "SMS", ID: fmt.Sprint("s", i), ProfileID: "prof-free"}
		apitest.Must(h.Config.CreateSubscription(t.Context(), model.Actor{Name: model.SystemActor}, model.SubscriptionDraft{Subscription: s}))
	}
	const url = apitest.Endpoints + "prof-free"
	if got := h.Must(t, "GET", url, apitest.KeyRead, "", 200); strings.Count(got, "subscriptionId") != model.MaxEndpointSubscriptions || !strings.Contains(got, `"totalSubscriptions":1001`) {
		t.Errorf("lists %d subscriptions", strings.Count(got, "subscriptionId"))
	}
	apitest.Scenario{Method: "DELETE", URL: url, Key: apitest.KeyManage, Status: 400, Has: []string{"more than 1000 subscriptions"}}.On(t, h)
	h.Must(t, "DELETE", apitest.SubsSMS+"/s0", apitest.KeyManage, "", 200)
	if got := apitest.ChangesIn(t, h.Must(t, "DELETE", url, apitest.KeyManage, "", 200)); len(got) != model.MaxEndpointSubscriptions+1 {
		t.Errorf("made %d changes", len(got))
	}
	h.Must(t, "GET", url, apitest.KeyRead, "", 404)
}

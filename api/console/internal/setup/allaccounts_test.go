package setup_test

import (
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

func TestSubscription_allAccounts(t *testing.T) {
	t.Parallel()
	api, p := fakeapi.New(), fakeapi.ProfileNamed("p", "https://hooks.example/", "", "")
	p.Description = "Sends **our** emails"
	all := client.Subscription{SubscriptionID: "all", AllAccounts: true, Profile: fakeapi.Through("p", "")}
	fakeapi.Account{Profiles: []client.Profile{p}, Subs: map[string][]client.Subscription{model.ChannelNotices: {all}}}.Behind(api)
	const box, edit, put = `name="allAccounts"`, "/subscriptions/BELFRY/all/edit", "PUT /subscriptions/1/subscription/BELFRY/all"
	c := consoletest.New(t, api.Set(put, client.Refs{}))
	has := func(path, text string, want bool) {
		t.Helper()
		if got := strings.Contains(consoletest.Get(t, c, path).Body.String(), text); got != want {
			t.Errorf("%s has %s: %t", path, text, got)
		}
	}
	has("/profiles/p", "<strong>our</strong>", true)
	has("/subscriptions/BELFRY/all", "<dt>Accounts</dt>", true)
	has(edit, box+` value="true" checked`, true)
	has("/new-subscription?channel=SMS", box, false)
	consoletest.Post(t, c, edit, url.Values{"allAccounts": {"true"}, "name": {"All"}, "useProfile": {"p"}})
	if sent := api.Seen(put); len(sent) != 1 || !strings.Contains(sent[0].Body, `"allAccounts":true`) {
		t.Errorf("sent %v", sent)
	}
	api.Caller.Scopes = []model.Scope{model.ScopeSubscriptionsManage}
	c = consoletest.New(t, api)
	has(edit, box, false)
}

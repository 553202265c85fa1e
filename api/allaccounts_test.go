package api

import (
	"testing"

	"example.com/belfry/fsm/model"
)

const (
	subsNotices     = contractPrefix + "/subscription/" + model.ChannelNotices
	allAccountsBody = `{"subscriptionId":"all","events":[],"allAccounts":true,"profile":{"profileId":"p","delivery":"PULL"}}`
)

// The notices of all accounts stay in the caller's own account or in default, and on their channel.
func TestAllAccounts_where(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.addKey(t, keyEverything, model.Key{Account: accAcme, Scopes: model.AllScopes()})
	in := func(account string) map[string]string { return map[string]string{"Belfry-Account": account} }
	for _, sc := range []scenario{
		{url: subsSMS, key: keyAdmin, status: 400, has: []string{"allAccounts", "only on the channel of notices"}},
		{url: subsNotices, key: keyAdmin, header: in(accAcme), status: 400, has: []string{"would show the notices of all accounts in the account acme"}},
		{url: subsNotices, key: keyEverything, header: in(accAcme), status: 201},
		{url: subsNotices, key: keyEverything, header: in(model.DefaultAccount), status: 201},
	} {
		sc.method, sc.body = "POST", allAccountsBody
		sc.on(t, h)
	}
	scenario{method: "GET", url: subsNotices + "/all", key: keyRead, status: 200, has: []string{`"allAccounts":true`}}.on(t, h)
	put := scenario{method: "PUT", url: subsNotices + "/all", key: keyAdmin, header: in(accAcme), status: 200}
	put.body = `{"events":[],"allAccounts":true,"name":"Kept","profile":{"profileId":"p"}}`
	put.on(t, h)
	put.body, put.headers = `{"events":[],"profile":{"profileId":"p"}}`, map[string]string{headerRemoved: "allAccounts"}
	put.on(t, h)
}

func TestAllAccounts_poll(t *testing.T) {
	t.Parallel()
	h := newHarness(t, func(o *Options) { o.Puller = &fakePuller{} })
	h.addKey(t, keyEverything, model.Key{Account: accAcme, Scopes: model.AllScopes()})
	h.must(t, "POST", subsNotices, keyEverything, allAccountsBody, 201)
	for key, status := range map[string]int{keyFull: 403, keyEverything: 200} {
		h.must(t, "GET", pulledProfile+"/poll", key, "", status)
		h.must(t, "POST", pulledProfile+"/confirm", key, `{"cursor":"c"}`, status)
	}
	h.must(t, "GET", "/events/1/profiles/another/poll", keyFull, "", 200)
}

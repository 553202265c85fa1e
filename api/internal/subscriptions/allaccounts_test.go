package subscriptions_test

import (
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

const (
	subsNotices     = apitest.ContractPrefix + "/subscription/" + model.ChannelNotices
	allAccountsBody = `{"subscriptionId":"all","events":[],"allAccounts":true,"profile":{"profileId":"p","delivery":"PULL"}}`
)

// The notices of all accounts stay in the caller's own account or in default, and on their channel.
func TestAllAccounts_where(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	h.AddKey(t, apitest.KeyEverything, model.Key{Account: apitest.Acme, Scopes: model.AllScopes()})
	in := func(account string) map[string]string { return map[string]string{"Belfry-Account": account} }
	for _, sc := range []apitest.Scenario{
		{URL: apitest.SubsSMS, Key: apitest.KeyAdmin, Status: 400, Has: []string{"allAccounts", "only on the channel of notices"}},
		{URL: subsNotices, Key: apitest.KeyAdmin, Header: in(apitest.Acme), Status: 400, Has: []string{"would show the notices of all accounts in the account acme"}},
		{URL: subsNotices, Key: apitest.KeyEverything, Header: in(apitest.Acme), Status: 201},
		{URL: subsNotices, Key: apitest.KeyEverything, Header: in(model.DefaultAccount), Status: 201},
	} {
		sc.Method, sc.Body = "POST", allAccountsBody
		sc.On(t, h)
	}
	apitest.Scenario{Method: "GET", URL: subsNotices + "/all", Key: apitest.KeyRead, Status: 200, Has: []string{`"allAccounts":true`}}.On(t, h)
	put := apitest.Scenario{Method: "PUT", URL: subsNotices + "/all", Key: apitest.KeyAdmin, Header: in(apitest.Acme), Status: 200}
	put.Body = `{"events":[],"allAccounts":true,"name":"Kept","profile":{"profileId":"p"}}`
	put.On(t, h)
	put.Body, put.Headers = `{"events":[],"profile":{"profileId":"p"}}`, map[string]string{apitest.HeaderRemoved: "allAccounts"}
	put.On(t, h)
}

func TestAllAccounts_poll(t *testing.T) {
	t.Parallel()
	h := apitest.New(t, func(o *api.Options) { o.Puller = &apitest.FakePuller{} })
	h.AddKey(t, apitest.KeyEverything, model.Key{Account: apitest.Acme, Scopes: model.AllScopes()})
	h.Must(t, "POST", subsNotices, apitest.KeyEverything, allAccountsBody, 201)
	for key, status := range map[string]int{apitest.KeyFull: 403, apitest.KeyEverything: 200} {
		h.Must(t, "GET", apitest.PulledProfile+"/poll", key, "", status)
		h.Must(t, "POST", apitest.PulledProfile+"/confirm", key, `{"cursor":"c"}`, status)
	}
	h.Must(t, "GET", "/events/1/profiles/another/poll", apitest.KeyFull, "", 200)
}

package webhook

import (
	"strings"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// INV webhook-bound-hosts: credentials go to the hosts that they are bound to, or nowhere;
// not even the authorization server is asked.
func TestSend_boundCredentials(t *testing.T) {
	t.Parallel()
	r := newMemory(t)
	s := newSender(t, r)
	for _, a := range []Auth{
		{Type: model.CredentialsBasic, Username: "u", Password: model.NewSecret("p")},
		{Type: model.CredentialsHMAC, SecretKey: model.NewSecret("k"), Algorithm: model.HMACSHA256},
		{Type: model.CredentialsCustom, Headers: map[string]model.Secret{"X-Key": model.NewSecret("k")}},
		{Type: model.CredentialsOAuth, TokenURL: r.URL + "/token", GrantType: model.GrantClientCredentials, ClientSecret: model.NewSecret("s")},
	} {
		d := destination(r)
		d.Auth = &a
		a.Hosts = []string{"hooks.shop.example"}
		wantError(t, send(t, s, d), ClassAuth, "the authentication settings are restricted to other hosts; nothing was sent")
		if n := len(r.Arrivals()); n != 0 {
			t.Fatalf("%s: %d requests arrived", a.Type, n)
		}
	}
	d := destination(r)
	d.URL = strings.Replace(d.URL, dispatchtest.MemoryAddress, "Hooks.Shop.example.", 1)
	d.Auth = &Auth{Type: model.CredentialsBasic, Username: "u", Password: model.NewSecret("p"), Hosts: []string{"hooks.shop.example"}}
	wantClass(t, send(t, s, d), ClassOK)
}

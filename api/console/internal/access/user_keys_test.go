package access_test

import (
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

const staffUser = fakeapi.AccountsRoute + "/acme/users/oidc:1"

// withStaffUser serves a user of the identity provider who has created n keys, the first in another account.
func withStaffUser(n int) func(*fakeapi.API) {
	return func(f *fakeapi.API) {
		fakeapi.AccessOf("ana", 1)(f)
		u := fakeapi.UserOf("oidc:1", model.ScopeEventsRead)
		u.Issuer, u.DisplayName = "https://id.example.com", "bo@example.com"
		keys := make([]client.Key, n)
		for i := range keys {
			keys[i] = fakeapi.KeyOf("k1", "<script>")
			keys[i].CreatedBy, keys[i].CreatedByName = "user:oidc:1", u.DisplayName
		}
		keys[0].AccountID = "other"
		f.Set(staffUser, u).Set(staffUser+"/keys", fakeapi.Paged(keys)).Set(fakeapi.AccountsRoute+"/acme/keys/k1", keys[n-1])
	}
}

func staffFixtures() []consoletest.Fixture {
	keys := []string{`/console/keys/k1?account=other"><bdi>&lt;script&gt; (account other)`, `/console/keys/k1"><bdi>&lt;script&gt;<`}
	return []consoletest.Fixture{
		{Screen: "/users/{user}", Path: "/users/oidc:1", Kind: "staff", API: withStaffUser(2), Want: append(keys, "bo@example.com", "Signs in through"), Not: []string{"oidc:1/password"}},
		{Screen: "/users/{user}", Path: "/users/oidc:1", Kind: "all keys", API: withStaffUser(100), Not: []string{"older"}},
		{Screen: "/users/{user}", Path: "/users/oidc:1", Kind: "more keys", API: withStaffUser(101), Want: []string{"and 1 older key<"}},
		{Screen: "/users/{user}/edit", Path: "/users/oidc:1/edit", Kind: "staff", API: withStaffUser(2), Want: []string{"rules of single sign-on"}, Not: []string{`name="scopes"`}},
		{Screen: "/users/{user}/delete", Path: "/users/oidc:1/delete", Kind: "staff", API: withStaffUser(2), Want: append(keys, "Delete user bo@example.com?", "disable the user instead")},
		{Screen: "/keys/{key}", Path: "/keys/k1", Kind: "created", API: withStaffUser(2), Want: []string{"Created by", "bo@example.com"}},
	}
}

// Deleting many users must not make anybody miss their keys.
func TestUsers_selectionKeepsCreatorsOfKeys(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	withStaffUser(2)(api)
	api.Set(fakeapi.AccountsRoute+"/acme/users/cy/keys", fakeapi.Paged([]client.Key{}))
	page := consoletest.Post(t, consoletest.New(t, api), "/selected/users/delete", url.Values{"row": {"oidc:1", "cy"}}).Body.String()
	consoletest.HasTexts(t, page, "Delete 1 user?", `has created <a href="/console/users/oidc:1">2 API keys<`)
	if strings.Contains(page, `name="row" value="oidc:1`) {
		t.Error("the form would delete the creator")
	}
}

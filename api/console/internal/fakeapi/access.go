package fakeapi

import (
	"fmt"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// AccountsRoute is the route of the list of accounts.
const AccountsRoute = "GET /accounts/1/accounts"

// KeyOf returns an API key of the account acme.
func KeyOf(id, name string, scopes ...model.Scope) client.Key {
	return client.Key{KeyID: id, AccountID: "acme", Name: name, Scopes: scopes, CIDRs: []string{}, CreatedAt: Now.Add(-100 * time.Hour), UpdatedAt: Now}
}

// UserOf returns a user of the account acme.
func UserOf(name string, scopes ...model.Scope) client.User {
	return client.User{Username: name, AccountID: "acme", Scopes: scopes, CreatedAt: Now.Add(-100 * time.Hour), UpdatedAt: Now}
}

// AccessOf returns a fixture with n accounts, keys, users and audit records in the lists. It also
// serves the account acme with its quotas, its key k1 and a user, all called name.
func AccessOf(name string, n int) func(*API) {
	return func(f *API) {
		accounts, keys, users, records := []client.Account{}, []client.Key{}, []client.User{}, []client.AuditRecord{}
		for i := range n {
			id := fmt.Sprintf("%s-%d", name, i)
			accounts = append(accounts, client.Account{AccountID: fmt.Sprintf("acc-%d", i), Name: id, Disabled: i%3 == 1, CreatedAt: Now, UpdatedAt: Now})
			k := KeyOf(fmt.Sprintf("k%d", i), id, model.ScopeEventsWrite, model.ScopeEventsRead)
			switch i % 4 {
			case 1:
				k.ExpiresAt, k.CIDRs = Now.Add(5*24*time.Hour), []string{"192.0.2.0/24", "2001:db8::/32"}
			case 2:
				k.Disabled = true
			case 3:
				k.ExpiresAt = Now.Add(-time.Hour)
			}
			keys = append(keys, k)
			u := UserOf(id, model.ScopeSubscriptionsManage)
			u.Disabled = i%3 == 1
			users = append(users, u)
			changes := []client.AuditChange{
				{Object: "profile " + name, Member: "rateLimit", Before: "10", After: "50"},
				{Object: "profile " + name, Member: "webhook.notifyUrl", Before: name, After: "https:" + "//example.com/" + name},
				{Object: "security " + name, Member: "secrets", Before: model.AuditMask, After: model.AuditMask},
				{Object: "security " + name, Member: "scope", After: `["` + name + `"]`},
			}
			records = append(records, client.AuditRecord{
				Index: uint64(n - i), At: Now.Add(-time.Duration(i) * 7 * time.Hour), Actor: "user:" + name, ActorFrom: "192.0.2.7", RequestID: fmt.Sprintf("req-%d", i), //nolint:gosec // a small index
				Action: []string{"profile.update", "key.create", "subscription.delete", "security.reveal"}[i%4], Object: id,
				Changes: changes[:[]int{4, 3, 2, 0}[i%4]], MoreChanges: i%4 == 1,
			})
		}
		f.Set(AccountsRoute, Paged(accounts))
		f.Set(AccountsRoute+"/acme/keys", Paged(keys))
		f.Set(AccountsRoute+"/acme/users", Paged(users))
		f.Set(AccountsRoute+"/acme/audit", Paged(records))
		f.Set(AccountsRoute+"/acme", client.Account{AccountID: "acme", Name: name, CreatedAt: Now, UpdatedAt: Now})
		f.Set(AccountsRoute+"/acme/quotas", QuotasOf(n))
		f.Set(AccountsRoute+"/acme/keys/k1", KeyOf("k1", name, model.ScopeEventsWrite))
		f.Set(AccountsRoute+"/acme/users/"+name, UserOf(name, model.ScopeEventsRead))
		f.Set(AccountsRoute+"/acme/users/"+name+"/keys", Paged(keys))
	}
}

// QuotasOf returns quotas with a usage of n each. The certificates have a limit of 1, so they exceed
// it if n is greater.
func QuotasOf(n int) client.Quotas {
	qs := client.Quotas{}
	for _, q := range model.ClusterQuotas() {
		qs[q] = client.Quota{Limit: 100_000, Used: n, Default: true}
	}
	qs[model.QuotaCertificates] = client.Quota{Limit: 1, Used: n}
	if n > 1 {
		qs[model.QuotaCertificates] = client.Quota{Limit: 1, Used: n, Note: "there are more than the quota allows"}
	}
	return qs
}

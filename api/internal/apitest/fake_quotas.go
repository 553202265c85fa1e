package apitest

import (
	"context"

	"example.com/belfry/fsm/model"
)

// Quotas has small defaults and counts profiles and accounts.
func (f *FakeConfig) Quotas(account string) ([]model.QuotaUse, error) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	names := model.AccountQuotas()
	if account == "" {
		names = model.ClusterQuotas()
	}
	out := make([]model.QuotaUse, 0, len(names))
	for _, q := range names {
		u := model.QuotaUse{Quota: q, Limit: 10, Default: true}
		for _, of := range []string{"", account} {
			if n, ok := f.StoredQuotas[of][q]; ok {
				u.Limit, u.Default = n, of != account
			}
		}
		for _, p := range f.Profiles {
			if q == model.QuotaProfiles && p.Account == account {
				u.Used++
			}
		}
		if q == model.QuotaAccounts {
			u.Used = len(f.Accounts)
		}
		out = append(out, u)
	}
	return out, nil
}

// SetQuotas implements rest.ConfigWriter.
func (f *FakeConfig) SetQuotas(_ context.Context, by model.Actor, account string, p model.QuotaPatch) ([]model.QuotaUse, error) {
	err := f.change(by, model.DefaultAccount, "account.quotas", account, func(model.Meta) error {
		if f.StoredQuotas[account] == nil {
			f.StoredQuotas[account] = model.Quotas{}
		}
		for q, n := range p {
			f.StoredQuotas[account][q] = n.Value
			if n.Null {
				delete(f.StoredQuotas[account], q)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return f.Quotas(account)
}

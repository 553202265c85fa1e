package fsm

import (
	"maps"
	"slices"
	"testing"

	"example.com/belfry/fsm/model"
)

func (r *reference) setQuotas(c SetQuotas) model.Code {
	switch _, clusters := c.Patch[model.QuotaAccounts]; {
	case r.level < model.LevelTwo:
		return model.CodeConflict
	case c.Account != "" && !r.has(c.Account):
		return model.CodeNotFound
	case c.Account != "" && clusters:
		return model.CodeInvalid
	}
	now := model.Quotas{}
	maps.Copy(now, r.quotas[c.Account])
	for q, n := range c.Patch {
		now[q] = n.Value
		if n.Null {
			delete(now, q)
		}
	}
	r.quotas[c.Account] = now
	if len(now) == 0 {
		delete(r.quotas, c.Account)
	}
	return ""
}

// readQuotas gives what is set, and compares what is shown.
func (r *reference) readQuotas(t *testing.T, s *Store) map[string]model.Quotas {
	t.Helper()
	used := map[model.Quota]func(account string) int{
		model.QuotaAccounts:      func(string) int { return len(r.accounts) },
		model.QuotaSubscriptions: func(a string) int { return count(r.subs, func(k [3]string, _ string) bool { return k[0] == a }) },
		model.QuotaProfiles:      func(a string) int { return count(r.profiles, of[[2]string](a)) },
		model.QuotaSecurity:      func(a string) int { return count(r.security, of[model.CredentialsType](a)) },
		model.QuotaCertificates:  func(a string) int { return count(r.certs, of[bool](a)) },
		model.QuotaKeys:          func(a string) int { return count(r.keys, func(_ string, k refKey) bool { return k.account == a }) },
		model.QuotaUsers:         func(a string) int { return count(r.users, func(_ string, u refUser) bool { return u.account == a }) },
	}
	set := map[string]model.Quotas{}
	for _, account := range append(slices.Collect(maps.Keys(r.accounts)), "") {
		qs, err := s.Quotas(account)
		if err != nil {
			t.Fatal(err)
		}
		for _, u := range qs {
			if want := (model.QuotaUse{Quota: u.Quota, Limit: r.quota(account, u.Quota), Used: used[u.Quota](account), Default: u.Default}); u != want {
				t.Errorf("quota of %q: got %+v, want %+v", account, u, want)
			}
			if u.Default {
				continue
			}
			if set[account] == nil {
				set[account] = model.Quotas{}
			}
			set[account][u.Quota] = u.Limit
		}
	}
	return set
}

package fsm

import (
	"fmt"
	"strconv"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

func quotaKey(account string) []byte {
	if account == "" {
		return kQuotas
	}
	return key(string(kQuotas), account)
}

// ownQuotas are those that are set for an account, or for the cluster.
func ownQuotas(tx *bbolt.Tx, account string) model.Quotas {
	qs, _ := rowAt[model.Quotas](tx, bCluster, quotaKey(account))
	return qs
}

// quotaLimit is what a quota allows an account, or the cluster.
func quotaLimit(tx *bbolt.Tx, l limits, account string, q model.Quota) int {
	if levelIn(tx) < model.LevelTwo {
		return l.released[q]
	}
	for _, of := range []string{account, ""} {
		if n, ok := ownQuotas(tx, of)[q]; ok {
			return n
		}
	}
	return l.quotas[q]
}

// quotasInUse shows the quotas of an account, or the cluster's own and what it
// gives to accounts.
func quotasInUse(tx *bbolt.Tx, l limits, account string) []model.QuotaUse {
	names := model.AccountQuotas()
	if account == "" {
		names = model.ClusterQuotas()
	}
	own := ownQuotas(tx, account)
	out := make([]model.QuotaUse, 0, len(names))
	for _, q := range names {
		_, set := own[q]
		out = append(out, model.QuotaUse{Quota: q, Limit: quotaLimit(tx, l, account, q), Used: quotaUsed(tx, account, q), Default: !set})
	}
	return out
}

// quotaUsed counts what a quota bounds: by counters, so it costs the same for
// any number. A default of accounts counts nothing.
func quotaUsed(tx *bbolt.Tx, account string, q model.Quota) int {
	pre := prefix(account)
	switch q {
	case model.QuotaAccounts:
		return accounts.count(tx, nil)
	case model.QuotaSubscriptions:
		return subscriptions.count(tx, pre)
	case model.QuotaProfiles:
		return profiles.count(tx, pre)
	case model.QuotaSecurity:
		return securities.count(tx, pre)
	case model.QuotaCertificates:
		return certificates.count(tx, pre)
	case model.QuotaKeys:
		return keys.count(tx, pre)
	case model.QuotaUsers:
		return users.count(tx, pre)
	}
	return 0
}

// Quotas shows the quotas of an account with what is used of them; empty: those
// of the cluster.
func (s *Store) Quotas(account string) (qs []model.QuotaUse, err error) {
	err = s.view(func(tx *bbolt.Tx) error {
		if account != "" && !accounts.has(tx, key(account)) {
			return notFound("account", account)
		}
		qs = quotasInUse(tx, s.limits, account)
		return nil
	})
	return qs, err
}

// room refuses one more object than a quota of the account allows; no account:
// than one of the cluster does.
func (t *txn) room(account string, q model.Quota, field string) error {
	if t.all != nil {
		t.all.grows(t, account, q, field)
		return nil
	}
	limit, used := quotaLimit(t.tx, t.limits, account, q), quotaUsed(t.tx, account, q)
	if used < limit {
		return nil
	}
	e := &model.Error{Code: model.CodeQuota, Field: field}
	if t.level() < model.LevelTwo { // the words of release 0.1
		e.Message = fmt.Sprintf("at most %d %s are allowed: delete some first", limit, q.Text())
		return e
	}
	owner := "account"
	if account == "" {
		owner = "cluster"
	}
	e.Message = fmt.Sprintf("the %s has %s of %s %s: delete some, or ask an administrator to raise the quota", owner, grouped(used), grouped(limit), q.Text())
	return e
}

// grouped writes a number as people read it: 1,000,000.
func grouped(n int) string {
	s := strconv.Itoa(n)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

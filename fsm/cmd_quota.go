package fsm

import (
	"maps"
	"strconv"

	"example.com/belfry/fsm/model"
)

// SetQuotas changes the quotas of an account, or those of the cluster, which are
// the defaults of all accounts. It needs feature level two. Existing objects stay,
// however low a quota becomes: it only prevents new ones.
type SetQuotas struct {
	Header
	// Account is whose quotas they are; empty: the cluster's.
	Account string           `json:"account,omitempty"`
	Patch   model.QuotaPatch `json:"patch"`
}

func (SetQuotas) tag() tag { return tagSetQuotas }

func (c SetQuotas) record() (account, action, object string) {
	if c.Account == "" {
		return model.DefaultAccount, "cluster.quotas", "cluster"
	}
	return model.DefaultAccount, "account.quotas", c.Account
}

func (c SetQuotas) apply(t *txn) (any, error) {
	if c.Account != "" {
		if err := t.account(c.Account); err != nil {
			return nil, err
		}
	}
	var v model.Violations
	model.ValidateQuotas(c.Patch, c.Account == "", &v)
	if err := v.Err(); err != nil {
		return nil, err
	}
	was := ownQuotas(t.tx, c.Account)
	now := model.Quotas{}
	maps.Copy(now, was)
	object := "account " + c.Account
	if c.Account == "" {
		object = "cluster"
	}
	for _, q := range model.ClusterQuotas() {
		switch n := c.Patch[q]; {
		case n.Null:
			delete(now, q)
		case n.Set:
			now[q] = n.Value
		}
		if before, after := quotaText(was, q), quotaText(now, q); before != after {
			t.notes = append(t.notes, model.AuditChange{Object: object, Member: "quotas." + string(q), Before: before, After: after})
		}
	}
	t.putQuotas(c.Account, now)
	return quotasInUse(t.tx, t.limits, c.Account), nil
}

func quotaText(qs model.Quotas, q model.Quota) string {
	if n, ok := qs[q]; ok {
		return strconv.Itoa(n)
	}
	return ""
}

// putQuotas stores what is set for an account or the cluster. Where nothing is,
// there is no row.
func (t *txn) putQuotas(account string, qs model.Quotas) {
	switch k := quotaKey(account); {
	case len(qs) > 0:
		t.put(bCluster, k, encodeRow(qs))
	case t.tx.Bucket(bCluster).Get(k) != nil:
		t.del(bCluster, k)
	}
}

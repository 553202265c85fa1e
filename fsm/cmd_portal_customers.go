package fsm

import (
	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// grantsLink refuses a portal link that gives more access than the actor may grant.
func (t *txn) grantsLink(l model.PortalLink) error {
	own, by, known := actorOf(t.tx, t.head.By.Name)
	if !known {
		return nil
	}
	if limitedToCustomers(t.tx, t.head.By.Name, l.Account) {
		for range allAccountsSubscriptions(t.tx, l.Account) {
			return model.Errorf(model.CodeForbidden, "the account %s gets the notices of all accounts, so a link into it requires the scope %s", l.Account, model.ScopeAdminAccounts)
		}
	}
	return checkGrant(by.ForLinks(own, l.Account), l.Reach())
}

// limitedToCustomers reports whether an actor may create links into an account only if that is a
// customer's: the actor belongs to another account and lacks admin:accounts.
func limitedToCustomers(tx *bbolt.Tx, actor, account string) bool {
	own, by, known := actorOf(tx, actor)
	return known && own != account && !model.ScopeAdminAccounts.Allows(by.Scopes)
}

// endCustomerLinks revokes the links that actors limited to customers have created into an account,
// when that account gets a subscription with allAccounts. The sessions of those links could read the
// notices of all accounts.
func (t *txn) endCustomerLinks(s model.Subscription) {
	if !s.AllAccounts {
		return
	}
	var ended []model.PortalLink
	for _, id := range scan(t.tx, bCluster, prefix(string(kPortalExpiry), s.Account)) {
		if l, _ := portalLink(t.tx, string(id)); limitedToCustomers(t.tx, l.CreatedBy, s.Account) {
			ended = append(ended, l)
		}
	}
	for _, l := range ended {
		t.removeLink(l)
	}
}

package fsm

import (
	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// grantsLink is grants for a portal link.
func (t *txn) grantsLink(l model.PortalLink) error {
	own, by, known := actorOf(t.tx, t.head.By.Name)
	if !known {
		return nil
	}
	if asCustomer(t.tx, t.head.By.Name, l.Account) {
		for range toAllAccounts(t.tx, l.Account) {
			return model.Errorf(model.CodeForbidden, "the account %s gets the notices of all accounts, so a link into it requires the scope %s", l.Account, model.ScopeAdminAccounts)
		}
	}
	return staysWithin(by.ForLinks(own, l.Account), l.Reach())
}

// asCustomer reports whether an actor can give links into an account only if that is a customer's.
func asCustomer(tx *bbolt.Tx, actor, account string) bool {
	own, by, known := actorOf(tx, actor)
	return known && own != account && !model.ScopeAdminAccounts.Allows(by.Scopes)
}

// endCustomerLinks revokes the links that were given into a customer's account when a subscription
// makes it the platform's. Their sessions could read the notices of all accounts.
func (t *txn) endCustomerLinks(s model.Subscription) {
	if !s.AllAccounts {
		return
	}
	var ended []model.PortalLink
	for _, id := range scan(t.tx, bCluster, prefix(string(kPortalExpiry), s.Account)) {
		if l, _ := portalLink(t.tx, string(id)); asCustomer(t.tx, l.CreatedBy, s.Account) {
			ended = append(ended, l)
		}
	}
	for _, l := range ended {
		t.removeLink(l)
	}
}

package fsm

import (
	"iter"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// checkAllAccounts refuses to create, change or delete a subscription with allAccounts, unless the
// actor had admin:events in its request and its key or user still has it.
//
// INV fsm-all-accounts-guarded: only a holder of admin:events changes such a subscription, its profile
// or that profile's secrets.
func (t *txn) checkAllAccounts(s model.Subscription) error {
	if !s.AllAccounts {
		return nil
	}
	if by, known := t.actorReach(); !known || t.head.By.AdminEvents && model.ScopeAdminEvents.Allows(by.Scopes) {
		return nil
	}
	return model.Errorf(model.CodeForbidden, "the subscription %s has allAccounts, so creating, changing or deleting it, or changing its profile, requires the %s scope", s.ID, model.ScopeAdminEvents)
}

// checkAllAccountsProfile applies checkAllAccounts to the subscriptions of a profile that is being
// changed. It guards every field, because many besides the URL can divert or silence deliveries.
func (t *txn) checkAllAccountsProfile(p model.Profile) error {
	for row := range subscriptions.referring(t.tx, refProfile, p.Account, p.ID, model.ChannelNotices) {
		if s := decodeRow[model.Subscription](subscriptions.rows, row); s.AllAccounts {
			return t.checkAllAccounts(s)
		}
	}
	return nil
}

// checkAllAccountsSecurity applies checkAllAccounts to the subscriptions whose profiles use the
// authentication settings.
func (t *txn) checkAllAccountsSecurity(settings model.Security) error {
	for s := range allAccountsSubscriptions(t.tx, settings.Account) {
		if p, _ := t.referredProfile(s); p.SecurityID == settings.ID {
			return t.checkAllAccounts(s)
		}
	}
	return nil
}

// allAccountsSubscriptions yields an account's subscriptions with allAccounts. An account that has one
// belongs to the platform, not to a customer.
func allAccountsSubscriptions(tx *bbolt.Tx, account string) iter.Seq[model.Subscription] {
	return func(yield func(model.Subscription) bool) {
		for row := range subscriptions.below(tx, prefix(account, model.ChannelNotices)) {
			if rawMember(row, "allAccounts") != nil && !yield(decodeRow[model.Subscription](subscriptions.rows, row)) {
				return
			}
		}
	}
}

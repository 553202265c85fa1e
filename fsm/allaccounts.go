package fsm

import (
	"iter"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// mayTouch refuses to create, change or delete a subscription to the notices of all accounts, unless
// the actor had admin:events in its request and its key or user still has it.
//
// INV fsm-all-accounts-guarded: nobody else changes such a subscription, its profile or the secrets of that.
func (t *txn) mayTouch(s model.Subscription) error {
	if !s.AllAccounts {
		return nil
	}
	if by, known := t.actorReach(); !known || t.head.By.AdminEvents && model.ScopeAdminEvents.Allows(by.Scopes) {
		return nil
	}
	return model.Errorf(model.CodeForbidden, "the subscription %s has allAccounts, so creating, changing or deleting it, or changing its profile, requires the %s scope", s.ID, model.ScopeAdminEvents)
}

// mayTouchProfile is mayTouch for the subscriptions of a profile. It guards every field, because many
// besides the URL can divert or silence deliveries.
func (t *txn) mayTouchProfile(p model.Profile) error {
	for row := range subscriptions.referring(t.tx, refProfile, p.Account, p.ID, model.ChannelNotices) {
		if s := decodeRow[model.Subscription](subscriptions.rows, row); s.AllAccounts {
			return t.mayTouch(s)
		}
	}
	return nil
}

// mayTouchSecurity is mayTouchProfile for the profiles that use authentication settings.
func (t *txn) mayTouchSecurity(settings model.Security) error {
	for s := range toAllAccounts(t.tx, settings.Account) {
		if p, _ := t.referredProfile(s); p.SecurityID == settings.ID {
			return t.mayTouch(s)
		}
	}
	return nil
}

// toAllAccounts returns an account's subscriptions with allAccounts. With one, it is the platform's
// and no customer's.
func toAllAccounts(tx *bbolt.Tx, account string) iter.Seq[model.Subscription] {
	return func(yield func(model.Subscription) bool) {
		for row := range subscriptions.below(tx, prefix(account, model.ChannelNotices)) {
			if rawMember(row, "allAccounts") != nil && !yield(decodeRow[model.Subscription](subscriptions.rows, row)) {
				return
			}
		}
	}
}

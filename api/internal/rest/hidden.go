package rest

import "example.com/belfry/fsm/model"

// ShownCatalogue is the catalogue without the hidden channels that the caller may not see. Whatever
// shows channels, event types, schemas or examples reads this one.
//
// INV api-hidden-channels: a hidden channel is shown only to operators, and to accounts that have a
// subscription to it.
func (r *Request) ShownCatalogue() *model.Catalogue {
	if r.ReachesAllAccounts() || r.Caller.OwnAccount() == model.DefaultAccount && r.Caller.Portal.LinkID == "" {
		return r.Catalogue()
	}
	return r.Catalogue().Without(func(c model.Channel) bool { return c.Declared.Hidden && !r.subscribes(c.Name) })
}

func (r *Request) subscribes(channel string) bool {
	page, err := r.router.o.Reader.ListSubscriptions(r.Caller.Account, channel, model.SubscriptionFilter{}, 0, 1)
	return err == nil && page.Total > 0
}

package upkeep

import (
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// This file decides what becomes of a notice whose profile or account is deleted while it waits.

func platformQueue(l *outbox.OutageLedger) *outbox.OutageQueue { return &l.Queue }
func accountsQueue(l *outbox.OutageLedger) *outbox.OutageQueue { return &l.Accounts }

// waitingNotice converts a notice from one of an event group's two queues. The result can check in that queue
// whether the webhook has recovered.
func (p *Platform) waitingNotice(group int, queue func(*outbox.OutageLedger) *outbox.OutageQueue, o *outbox.OutageNotice) notice {
	n := outageNotice(o)
	n.outlives = func() (recovered bool) {
		p.opts.Outboxes.Outages(group, func(l *outbox.OutageLedger) { recovered = queue(l).HasRecovered(o) })
		return recovered
	}
	return n
}

// about reads the account and profile of a notice. It returns CodeNotFound if a deletion has made the notice
// obsolete.
//
// A webhook that has recovered keeps both its notices, with a zero profile if that is deleted: whoever
// was told of the failure waits for the recovery.
func (p *Platform) about(n *notice) (model.Account, model.Profile, error) {
	a, profile, err := p.subject(n.Account, n.ProfileID, n.created)
	if model.CodeOf(err) == model.CodeNotFound && n.outlives != nil && n.outlives() {
		return p.subject(n.Account, "", 0)
	}
	return a, profile, err
}

// subject reads an account and, unless profileID is empty, its profile. A profile that was created at another
// config index than created, unless that is 0, counts as deleted.
func (p *Platform) subject(account, profileID string, created uint64) (a model.Account, profile model.Profile, err error) {
	if a, err = p.opts.Accounts.ReadAccount(account); err != nil || profileID == "" {
		return a, profile, err
	}
	if profile, err = p.opts.Accounts.Profile(account, profileID); err == nil && created != 0 && profile.CreatedIndex != created {
		err = model.Errorf(model.CodeNotFound, "the profile %q was deleted", profileID)
	}
	return a, profile, err
}

package dispatch

import (
	"time"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// Why a pending delivery waits for somebody, as shown to users.
const (
	waitsAccount  = "its account is disabled"
	waitsDisabled = "its endpoint is disabled"
	waitsPaused   = "its endpoint is paused"
	waitsHTTPS    = "its endpoint uses plain HTTP, which this service does not allow"
)

// accountDisabled reports whether nothing may go out for an account.
//
// INV dispatch-disabled-account-silent: no request starts and no poll is answered with events
// while the account is disabled in this node's config, and the wait uses no attempt.
//
//go:noinline // the copy of the account would lie on the stack of each caller, which includes every connection's writer
func (d *Dispatcher) accountDisabled(account string) bool {
	a, err := d.opts.Resolver.ReadAccount(account)
	return err == nil && a.Disabled
}

// enabledAt is when an account last ceased to be disabled, or a later change of it; zero: it never was.
func enabledAt(a *model.Account) time.Time {
	if a.TokensEnded == 0 {
		return time.Time{}
	}
	return a.UpdatedAt
}

func errAccountDisabled(account, toDo string) error {
	return model.Errorf(model.CodeConflict, "the account %q is disabled: enable it to %s", model.AccountOf(account), toDo)
}

// waitReason returns who has to be enabled or resumed before a delivery is made; empty: nobody.
func (d *Dispatcher) waitReason(o *outbox.Delivery) string {
	switch d.settingsOf(outbox.LaneKey{Account: o.Event.Account, Destination: o.Target.Destination()}).state {
	case accountDisabled:
		return waitsAccount
	case profileDisabled:
		return waitsDisabled
	case profilePaused:
		return waitsPaused
	case profilePlainHTTP:
		return waitsHTTPS
	case profileActive, profileDeleted:
	}
	return ""
}

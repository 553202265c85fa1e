package fsm

import (
	"time"

	"example.com/belfry/fsm/model"
)

// retains counts the accounts with a payload retention.
func (t *txn) retains(was, is *int64) {
	switch {
	case was == nil && is != nil:
		t.bump(countRetaining, nil, 1)
	case was != nil && is == nil:
		t.bump(countRetaining, nil, -1)
	}
}

// recordExpiredPayloads sets PayloadsGoneBy if a command raises or removes an account's payload
// retention. was is the retention before the command.
//
// INV fsm-retention-never-returns: a payload that has outlived a retention stays gone when the
// retention is raised or removed.
func (t *txn) recordExpiredPayloads(a *model.Account, was *int64) {
	if t.level() < model.LevelFour || was == nil || a.PayloadRetention != nil && *a.PayloadRetention <= *was {
		return
	}
	void := t.level() >= model.LevelFive && a.PayloadsGoneBy.Sub(t.at()) > model.MaxClockLead // the clocks have gone back
	if by := t.at().Add(-time.Duration(*was) * time.Second); void || by.After(a.PayloadsGoneBy) {
		a.PayloadsGoneBy = by
	}
}

// PayloadRetention returns that of the account with an EventName. limited is false if it has none.
func (s Shared) PayloadRetention(eventName string) (keep time.Duration, limited bool) {
	a, err := s.Account(model.AccountOf(eventName))
	if err != nil || a.PayloadRetention == nil || a.EventName() != eventName {
		return 0, false
	}
	return time.Duration(*a.PayloadRetention) * time.Second, true
}

// PayloadsGoneBy returns model.Account.PayloadsGoneBy of the account with that EventName, or zero if
// there is none.
func (s Shared) PayloadsGoneBy(eventName string) time.Time {
	a, err := s.Account(model.AccountOf(eventName))
	if err != nil || a.EventName() != eventName {
		return time.Time{}
	}
	return a.PayloadsGoneBy
}

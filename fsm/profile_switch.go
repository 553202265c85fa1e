package fsm

import (
	"context"
	"time"

	"example.com/belfry/fsm/model"
)

// switched completes a profile that a command creates or changes: who disabled it and when, and
// when its deliveries could go on. old is zero for a new one.
//
// INV fsm-disabled-stays-kept: a patch that repeats "disabled" without speaking of the reason leaves
// the reason alone, so writing back what was read never turns kept events into skipped ones.
func (t *txn) switched(old model.Profile, p *model.Profile, c model.ProfilePatch) {
	if t.level() < model.LevelThree {
		return
	}
	if old.Disabled && p.Disabled && !c.DisabledReason.Set {
		p.DisabledReason = old.DisabledReason
	}
	switch {
	case !p.Disabled:
		p.DisabledBy, p.DisabledAt, p.KeptUntil = "", time.Time{}, time.Time{}
	case old.Disabled && p.DisabledReason == old.DisabledReason:
		p.DisabledBy, p.DisabledAt = old.Disabling()
	default:
		p.DisabledBy, p.DisabledAt = t.head.By.Name, t.at()
	}
	if old.Halted() && !p.Halted() {
		p.ResumedAt = t.at()
	}
	if t.level() >= model.LevelFive && (old.Halted() || p.Halted()) {
		p.Skipping = skippedAfter(&old, p, model.Moment{At: t.at(), Index: t.index})
	}
}

// skippedAfter returns the value of model.Profile.Skipped after a change from old to p.
func skippedAfter(old, p *model.Profile, now model.Moment) *model.Interval {
	x := old.Skipped()
	switch {
	case old.Intake() == model.IntakeSkip:
		x.To = now
	case p.Intake() == model.IntakeSkip && x == model.Interval{}:
		x.From = now
	}
	return &x
}

// DisableGone disables a profile because a request to url was answered with 410, and reports
// whether it did. createdIndex tells the profile from a later one with its id. A profile that is
// disabled already, or no longer delivers there, stays as it is.
//
// INV fsm-gone-of-current-url: the change names the version of the profile that has this URL, so
// Apply refuses it if the profile was changed in between.
func (w *Writer) DisableGone(ctx context.Context, account, id string, createdIndex uint64, url string) (bool, error) {
	return w.disableIf(ctx, account, id, model.ReasonGone, func(p *model.Profile) bool {
		return p.CreatedIndex == createdIndex && p.URL == url && !p.Pulls() && !p.Disabled
	})
}

// DisableAbandoned disables a profile that has been failing for DisableAfterDays, in the same way as
// Writer.DisableGone, and reports whether it did.
func (d Defaults) DisableAbandoned(ctx context.Context, account string, p model.Abandoned) (bool, error) {
	return d.Writer.disableIf(ctx, account, p.ID, p.Reason(), p.Is)
}

// disableIf disables a profile as the system actor if matches returns true for its current version,
// and reports whether it did.
func (w *Writer) disableIf(ctx context.Context, account, id, reason string, matches func(*model.Profile) bool) (bool, error) {
	ctx, cancel := w.bound(ctx)
	defer cancel()
	for try := 1; ; try++ {
		p, err := w.o.Store.Profile(account, id)
		if err != nil || !matches(&p) {
			return false, err
		}
		c := UpdateProfile{Header: w.head(model.Actor{Name: model.SystemActor}), Account: account, ID: id, Patch: model.ProfilePatch{
			Enabled: model.Some(false), DisabledReason: model.Some(reason),
		}}
		c.Seen = p.Version()
		if err = w.propose(ctx, c, nil); model.CodeOf(err) != model.CodeChanged || try == maxConflictTries {
			return err == nil, err
		}
		if err := w.o.CatchUp(ctx); err != nil {
			return false, err
		}
	}
}

// StopKeeping sets KeptUntil of a profile that keeps new events as dead letters, and leaves any
// other profile alone. It needs feature level six.
type StopKeeping struct {
	Header
	Account string `json:"account"`
	ID      string `json:"id"`
}

func (StopKeeping) tag() tag { return tagStopKeeping }

func (StopKeeping) record() (account, action, object string) { return "", "", "" }

func (c StopKeeping) apply(t *txn) (any, error) {
	old, err := profiles.need(t.tx, c.Account, c.ID)
	if err != nil || old.Intake() != model.IntakeKeep {
		return nil, err
	}
	p := old
	p.KeptUntil = t.at()
	t.switched(old, &p, model.ProfilePatch{})
	revise(t, profiles, &p, old.Meta, old.Version())
	return nil, nil
}

// StopKeeping makes a profile that belfry has disabled skip new events until it is enabled. It
// proposes nothing unless the profile's intake is model.IntakeKeep. The account may be given by its
// EventName. Below feature level six it returns CodeConflict.
func (w *Writer) StopKeeping(ctx context.Context, account, profileID string) error {
	p, err := w.o.Store.Profile(model.AccountOf(account), profileID)
	if err != nil || p.Intake() != model.IntakeKeep {
		return err
	}
	return w.propose(ctx, StopKeeping{w.head(model.Actor{Name: model.SystemActor}), p.Account, p.ID}, nil)
}

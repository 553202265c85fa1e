package model

import (
	"cmp"
	"time"
)

const (
	// SystemActor is the Actor.Name of what a node does by itself.
	SystemActor = "system"
	// ReasonGone is the DisabledReason of a profile whose webhook answered 410.
	ReasonGone = "the webhook answered 410 Gone"
)

// Intake is what becomes of a new event for a profile.
type Intake uint8

// The intakes.
const (
	IntakeQueue Intake = iota // it gets a pending delivery
	IntakeKeep                // it becomes a dead letter at once: belfry disabled the profile
	IntakeSkip                // it gets no delivery: a person disabled the profile, or it has a KeptUntil
)

// Intake says what becomes of a new event for p. A pause makes events wait also where
// belfry has disabled the profile, but does not overrule a person who has, nor KeptUntil.
func (p Profile) Intake() Intake {
	switch {
	case p.Disabled && (p.DisabledReason == "" || !p.KeptUntil.IsZero()):
		return IntakeSkip
	case p.Disabled && !p.Paused:
		return IntakeKeep
	}
	return IntakeQueue
}

// Halted reports whether nothing is delivered to p: it is disabled or paused.
func (p Profile) Halted() bool { return p.Disabled || p.Paused }

// Disabling says who disabled p and when, as far as that is known. Below feature level three
// neither is recorded; if belfry did it then, the last change of the profile stands for the time.
func (p Profile) Disabling() (by string, at time.Time) {
	switch {
	case !p.Disabled:
		return "", time.Time{}
	case p.DisabledReason != "":
		return cmp.Or(p.DisabledBy, SystemActor), cmp.Or(p.DisabledAt, p.UpdatedAt)
	}
	return p.DisabledBy, p.DisabledAt
}

// Interval is the time between two changes to the configuration. A zero From is the beginning of time.
type Interval struct {
	From Moment `json:"from,omitzero"`
	To   Moment `json:"to,omitzero"`
}

// Skipped returns a period that covers all times at which the Intake of p was IntakeSkip, or the zero
// Interval if it never was. While the Intake is still IntakeSkip, To has no meaning.
func (p Profile) Skipped() Interval {
	switch {
	case p.Skipping != nil:
		return *p.Skipping
	case p.Halted(): // it may have been enabled during a pause
		return Interval{To: Moment{At: p.UpdatedAt}}
	}
	return Interval{To: Moment{At: p.ResumedAt}} // it may only have been paused
}

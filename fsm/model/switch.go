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
	IntakeSkip                // it gets no delivery: a person disabled the profile
)

// Intake says what becomes of a new event for p. A pause makes events wait also where
// belfry has disabled the profile, but does not overrule a person who has.
func (p Profile) Intake() Intake {
	switch {
	case p.Disabled && p.DisabledReason == "":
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

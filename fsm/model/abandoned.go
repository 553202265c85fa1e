package model

import (
	"fmt"
	"time"
)

// Abandoned is a profile that has been failing for too long, as its last attempt found it.
type Abandoned struct {
	ID           string
	CreatedIndex uint64
	URL          string // empty for a pull profile
	ResumedAt    time.Time
	Days         int
}

// Is reports whether p is that profile, and was not moved, stopped or resumed since.
func (a Abandoned) Is(p *Profile) bool {
	there := p.URL == a.URL
	if p.Pulls() {
		there = a.URL == ""
	}
	return there && p.CreatedIndex == a.CreatedIndex && !p.Halted() && !p.ResumedAt.After(a.ResumedAt)
}

const reasonAbandoned = "the endpoint had been failing for %d day"

// Reason is the profile's DisabledReason.
func (a Abandoned) Reason() string {
	if a.Days == 1 {
		return fmt.Sprintf(reasonAbandoned, 1)
	}
	return fmt.Sprintf(reasonAbandoned+"s", a.Days)
}

// CopiedReason is the DisabledReason of a copy of a disabled profile. It has belfry's own words whatever
// the caller gave, because notices repeat it.
func CopiedReason(given string) string {
	var a Abandoned
	if _, err := fmt.Sscanf(given, reasonAbandoned, &a.Days); err != nil || a.Days < 1 {
		return ReasonGone
	}
	return a.Reason()
}

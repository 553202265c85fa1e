package model

import (
	"fmt"
	"time"
)

// Abandoned describes a profile that has been failing for too long, as it was at its last attempt.
type Abandoned struct {
	ID           string
	CreatedIndex uint64
	URL          string // empty for a pull profile
	ResumedAt    time.Time
	Days         int
}

// Is reports whether p is still that profile: it has the same URL, is neither disabled nor paused, and
// was not resumed since.
func (a Abandoned) Is(p *Profile) bool {
	there := p.URL == a.URL
	if p.Pulls() {
		there = a.URL == ""
	}
	return there && p.CreatedIndex == a.CreatedIndex && !p.Halted() && !p.ResumedAt.After(a.ResumedAt)
}

const reasonAbandoned = "the endpoint had been failing for %d day"

// Reason returns the DisabledReason that the profile gets.
func (a Abandoned) Reason() string {
	if a.Days == 1 {
		return fmt.Sprintf(reasonAbandoned, 1)
	}
	return fmt.Sprintf(reasonAbandoned+"s", a.Days)
}

// CopiedReason returns the DisabledReason for a copy of a disabled profile. The result is one of
// belfry's own texts whatever the caller gave, because notices repeat it.
func CopiedReason(given string) string {
	var a Abandoned
	if _, err := fmt.Sscanf(given, reasonAbandoned, &a.Days); err != nil || a.Days < 1 {
		return ReasonGone
	}
	return a.Reason()
}

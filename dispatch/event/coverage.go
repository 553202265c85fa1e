package event

import (
	"slices"
	"strings"
	"time"
)

// GapUnreachable is the reason of a Gap that lasts only until nodes respond again.
const GapUnreachable GapReason = "UNREACHABLE"

// GapUnmatchedExpired is the reason of a Gap in a catch-up that reaches further back than events
// without deliveries are kept.
const GapUnmatchedExpired GapReason = "UNMATCHED_EXPIRED"

// The reasons of a Gap that spans events which a replay has skipped. Erased events are not missing
// records, so GapErased is used only for jobs below feature level 4, which keep no counts.
const (
	GapRetention GapReason = "RETENTION"
	GapErased    GapReason = "ERASED"
	GapNotKept   GapReason = "NOT_KEPT"
)

// Skips reports whether the gap stands for events that a replay has skipped, and not for missing records.
func (g Gap) Skips() bool {
	return g.Reason == GapRetention || g.Reason == GapErased || g.Reason == GapNotKept
}

// Horizon reports whether the gap is where the history ends, and not a hole in it.
func (g Gap) Horizon() bool {
	return g.Reason == GapExpired || g.Reason == GapNoRoom || g.Reason == GapRestored
}

// Coverage says whether an answer from the history may lack something, and why.
type Coverage struct { //nolint:recvcheck // templates call its other methods on values
	// Incomplete: there are Gaps.
	Incomplete bool `json:"incomplete,omitempty"`
	// Gaps are those that concern the answer, one for each reason.
	Gaps []Gap `json:"gaps,omitempty"`
	// HistoryFrom is how far back the history reaches.
	HistoryFrom time.Time `json:"historyFrom,omitzero"`
}

// Add makes the answer incomplete. Gaps with the same reason become one.
func (c *Coverage) Add(gaps ...Gap) {
	for _, g := range gaps {
		c.Incomplete = true
		i := slices.IndexFunc(c.Gaps, func(have Gap) bool { return have.Reason == g.Reason })
		if i < 0 {
			c.Gaps = append(c.Gaps, g)
			continue
		}
		if have := &c.Gaps[i]; g.From.Before(have.From) {
			have.From = g.From
		}
		if have := &c.Gaps[i]; g.To.After(have.To) {
			have.To = g.To
		}
	}
}

// Away reports whether the answer lacks what unreachable nodes have.
func (c Coverage) Away() bool {
	return slices.ContainsFunc(c.Gaps, func(g Gap) bool { return g.Reason == GapUnreachable })
}

// Besides returns the coverage without the gaps that a replay's counts explain.
func (c Coverage) Besides(counted Skipped) Coverage {
	if counted.Total() > 0 {
		c.Gaps = slices.DeleteFunc(slices.Clone(c.Gaps), Gap.Skips)
		c.Incomplete = len(c.Gaps) > 0
	}
	return c
}

// Given returns the coverage of an answer with these unreachable nodes. An answer that names some
// and says nothing of the history is incomplete.
func (c Coverage) Given(unreachable []string) Coverage {
	if len(unreachable) > 0 && c.HistoryFrom.IsZero() && !c.Incomplete {
		c.Add(Gap{Reason: GapUnreachable})
	}
	return c
}

// Why puts the gaps into words, without the names of nodes; empty: there are none.
func (c Coverage) Why() string {
	parts := make([]string, len(c.Gaps))
	for i, g := range c.Gaps {
		parts[i] = g.why()
	}
	return strings.Join(parts, "; ")
}

func (g Gap) why() string {
	to := g.To.UTC().Format(time.RFC3339)
	events := "events accepted before " + to
	if !g.From.IsZero() {
		events = "events accepted from " + g.From.UTC().Format(time.RFC3339) + " to " + to
	}
	records := "some records of " + events
	switch g.Reason {
	case GapUnreachable:
		return "part of the history is temporarily unavailable"
	case GapExpired:
		return "history before " + to + " has expired"
	case GapUnmatchedExpired:
		return "events without deliveries from before " + to + " are no longer kept"
	case GapNoRoom:
		return "history before " + to + " was removed to free up space"
	case GapRestored:
		return "history before " + to + " was not restored from the backup"
	case GapDropped:
		return records + " could not be stored"
	case GapDamaged:
		return records + " are damaged"
	case GapMigrating:
		return records + " are still being migrated"
	case GapLost:
		return records + " were lost in a server failure"
	case GapRetention:
		return "some " + events + " are past the payload retention"
	case GapErased:
		return "some " + events + " were erased"
	case GapNotKept:
		return "some " + events + " were not kept"
	}
	return records + " are missing"
}

// Explain returns a clause for a text which says that something was not found; empty: nothing
// is known of the history.
func (c Coverage) Explain() string {
	switch {
	case c.Incomplete:
		return "the result may be incomplete: " + c.Why()
	case c.HistoryFrom.IsZero():
		return ""
	}
	return "history reaches back to " + c.HistoryFrom.UTC().Format(time.RFC3339)
}

// NotInHistoryError is the cause of a model.CodeNotFound for an event or a delivery.
type NotInHistoryError struct{ Coverage }

// Error implements error.
func (e *NotInHistoryError) Error() string { return e.Explain() }

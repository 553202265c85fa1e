// Package advice has the warnings about configuration that is valid, but probably not what was
// meant. The console applies these rules to what it shows, and the API to what a request changes,
// through a [Review].
package advice

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

const (
	// MaxPages bounds the stored subscriptions of a channel that are compared. They are the newest ones.
	MaxPages = 10
	// ExpiringWithin is how long before its expiry a certificate needs attention.
	ExpiringWithin = 30 * 24 * time.Hour
	// maxNamed is how many winners a warning names.
	maxNamed = 3
)

// These are the effects of disabling. They suit operators and customers alike: "it" is the profile or the endpoint.
const (
	SkipsEvents    = "New events are skipped, but can be recovered from the history."
	KeepsEvents    = "New events are kept as dead letters. You can recover them after you enable it."
	DisabledEffect = SkipsEvents + " Pending deliveries are kept."
)

// Halt returns "disabled" or "paused" with the effect on a profile's events, or nothing for an
// active profile. keeps says that belfry has disabled it and keeps its events, up to keptUntil if that is set.
func Halt(disabled, keeps, paused bool, keptUntil time.Time) (word, effect string) {
	switch {
	case disabled && !keptUntil.IsZero():
		return "disabled", "Events since " + keptUntil.UTC().Format(time.DateTime) + " UTC are not kept; recover them from the history."
	case disabled && !keeps:
		return "disabled", DisabledEffect
	case disabled && paused:
		return "disabled", "Deliveries stay pending until it is enabled and resumed."
	case disabled:
		return "disabled", KeepsEvents
	case paused:
		return "paused", "New and existing deliveries stay pending until it is resumed."
	}
	return "", ""
}

// NeverWins returns the warning for a result of [routing.Shadowing], or "".
func NeverWins(lost []routing.Overlap) string {
	if len(lost) == 0 {
		return ""
	}
	text := []string{"This subscription can never win in " + routing.GroupName(lost[0].Group) + " while the others are enabled."}
	for _, o := range lost[:min(len(lost), maxNamed)] {
		text = append(text, fmt.Sprintf("It loses to %s: %s.", o.Winner.ID, strings.Replace(o.Why, "it", "that one", 1)))
	}
	return strings.Join(text, " ") + " Add a condition, or choose another group to get a copy."
}

// NeverMatches returns the warning for the first keyword that no message can match, or "".
func NeverMatches(keywords []string) string {
	if i := slices.IndexFunc(keywords, func(k string) bool { return !routing.IsWord(k) }); i >= 0 {
		return fmt.Sprintf("The keyword %q can never match: only the first word of a message is compared.", keywords[i])
	}
	return ""
}

// Takeover returns the warning for a change that replaces a built-in channel, or "".
func Takeover(old model.Channel, change model.ChannelChange) string {
	if change.BuiltIn.Set || !old.TakenOverBy(change) {
		return ""
	}
	return "These event types replace the built-in channel " + old.Name + " with your own, unless it has subscriptions."
}

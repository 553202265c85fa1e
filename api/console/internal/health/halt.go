package health

import (
	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/api/internal/advice"
	"example.com/belfry/fsm/model"
)

// DisabledEffect is the warning about the effect of disabling a profile.
const DisabledEffect = advice.DisabledEffect

// HaltOf returns "disabled" or "paused" for a profile that receives no deliveries, and a text that
// explains the effect on its events. Both are empty for an active profile.
func HaltOf(p client.Profile) (word, effect string) {
	disabled := !web.ProfileEnabled(p)
	byBelfry := disabled && p.DisabledReason != ""
	word, effect = advice.Halt(disabled, byBelfry && !p.DisabledAt.IsZero(), p.Paused, p.KeptUntil) // without the time, a node runs a version that keeps no events
	if byBelfry {
		effect = format.Sentence(p.DisabledReason) + ". " + effect
	}
	return word, effect
}

// Disabler returns the name to show for the actor that disabled a profile. It returns "" in the
// portal, which names neither belfry nor the operator's keys and users.
func Disabler(v *web.Visit, actor string) string {
	switch {
	case v.InPortal():
		return ""
	case actor == model.SystemActor:
		return "belfry"
	}
	return actor
}

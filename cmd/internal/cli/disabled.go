package cli

import "example.com/belfry/dispatch/event"

// disabling says who disabled a profile, when and why, and what becomes of its events.
func (r *remote) disabling(x event.WebhookHealth) string {
	text := "Profile " + harmless(x.ProfileID) + " of " + harmless(x.Account) + " was disabled"
	if x.DisabledReason != "" {
		text += " by belfry"
	} else if x.DisabledBy != "" {
		text += " by " + harmless(x.DisabledBy)
	}
	if !x.DisabledAt.IsZero() {
		text += " (" + r.showTime(x.DisabledAt) + ")"
	}
	if x.DisabledReason == "" {
		return text + ". New events are skipped and cannot be sent later."
	}
	return text + ": " + harmless(x.DisabledReason) + ". Correct its URL and enable it; that offers to replay what was kept."
}

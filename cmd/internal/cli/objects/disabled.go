package objects

import (
	"context"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// noteSwitch says what follows from a change that disabled or enabled a profile: that events are
// skipped, or how to recover those that it has missed. The change is made, so it never fails.
func noteSwitch(ctx context.Context, o *cmdutil.Options, r *cmdutil.Remote, c *client.Client, profileID string, enabled bool) {
	if !enabled {
		_ = o.Note("while profile %s is disabled manually, its new events are skipped, and \"belfry recover-events\" can send only those that are still kept; use --paused to keep them", cmdutil.Escape(profileID))
		return
	}
	m, err := c.Missed(ctx, profileID)
	if err != nil || m.DeadLetters == 0 { // the key may not read events
		return
	}
	command := "belfry recover-events " + cmdutil.ShellQuote(profileID) + " --from " + m.Filter.From.UTC().Format(time.RFC3339Nano)
	if r.Account != "" {
		command += " --account " + cmdutil.ShellQuote(r.Account)
	}
	_ = o.Note("profile %s has missed events since it was disabled automatically (dead letters: %d); to send them, run\n  %s", cmdutil.Escape(profileID), m.DeadLetters, command)
}

// noteSwitches is noteSwitch for the changes of a configuration.
func noteSwitches(ctx context.Context, o *cmdutil.Options, r *cmdutil.Remote, c *client.Client, changes []client.ConfigurationChange) {
	for _, x := range changes {
		for _, m := range x.Members {
			if m.Member == "enabled" { // only profiles have it
				noteSwitch(ctx, o, r, c, x.ID, string(m.After) != "false")
			}
		}
	}
}

package events

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// HealthCommand returns the command "belfry health".
func HealthCommand(o *cmdutil.Options) *cobra.Command {
	var f client.HealthFilter
	r := &cmdutil.Remote{}
	cmd := &cobra.Command{
		Use: "health", Short: "List failing endpoints, backlogs and rejected events",
		Long: "List failing endpoints, backlogs, rejected events and event types that no longer match a\n" +
			"subscription, worst first. With the admin:cluster scope, the nodes' warnings precede them.\n" +
			"It also shows how far back the history reaches and what fills the room for dead letters, and with\n" +
			"the admin:events scope how long the room lasts. For node health, see \"belfry cluster\".",
		Example: "  belfry health --all-accounts",
		Args:    cmdutil.NoArgs,
	}
	cmd.Flags().BoolVar(&f.AllAccounts, "all-accounts", false, allAccountsHelp)
	cmd.Flags().IntVar(&f.Limit, "limit", 50, "maximum `NUMBER` of endpoints and of rejections to list, up to 200")
	r.RegisterWithAccount(cmd, model.ScopeAdminEvents)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		c, err := clientOfAll(o, r, f.AllAccounts)
		if err != nil {
			return err
		}
		h, err := c.EventHealth(cmd.Context(), f)
		if err != nil {
			return err
		}
		return r.Print(o, h, func(w *tabwriter.Writer) {
			// A node's trouble may be why webhooks fail. Most keys may not read it.
			if nodes, err := c.ClusterHealth(cmd.Context()); err == nil {
				for i, n := range nodes.Nodes { // the cluster's own line says it once
					nodes.Nodes[i].Warnings = slices.DeleteFunc(n.Warnings, func(text string) bool { return h.Drill && strings.HasPrefix(text, "this cluster is a drill") })
				}
				cmdutil.WriteNodeWarnings(w, nodes)
			}
			writeEventHealth(r, w, h)
		})
	}
	return cmd
}

func writeEventHealth(r *cmdutil.Remote, w *tabwriter.Writer, h client.EventHealth) {
	if h.Drill {
		fmt.Fprintln(w, "This cluster is a drill: it sends nothing, so deliveries stay pending.")
	}
	fmt.Fprintf(w, "Webhooks: %d failing, %d degraded. Pending deliveries: %d.\n", h.Failing, h.Degraded, h.Pending)
	if !h.HistoryFrom.IsZero() {
		fmt.Fprintf(w, "The history reaches back %s, to %s.\n", roughly(h.At.Sub(h.HistoryFrom).Seconds()), r.FormatTime(h.HistoryFrom))
	}
	if h.PlainHTTP > 0 {
		fmt.Fprintf(w, "Webhooks that use plain HTTP, which this service does not allow: %d. Their deliveries stay pending.\n", h.PlainHTTP)
	}
	if h.ExpiredCertificates+h.ExpiringCertificates > 0 {
		fmt.Fprintf(w, "Client certificates in use: %d expired, %d expiring within 30 days. See \"belfry get certificates --in-use\".\n", h.ExpiredCertificates, h.ExpiringCertificates)
	}
	if len(h.Unreachable) > 0 {
		fmt.Fprintf(w, "Recent statistics are missing from these nodes: %s.\n", cmdutil.Escape(strings.Join(h.Unreachable, ", ")))
	}
	writeRoom(w, h.Health)
	if len(h.Refusals) > 0 {
		fmt.Fprintln(w, "\nACCOUNT\tREFUSED POSTS\tLAST\tREASON")
	}
	for _, x := range h.Refusals {
		fmt.Fprintf(w, "%s\t%d\t%s\t%s\n", cmdutil.Escape(cmp.Or(x.Account, "(others)")), x.Requests, r.FormatTime(x.LastAt), cmdutil.Escape(x.Reason))
	}
	if len(h.Rejections) > 0 {
		fmt.Fprintln(w, "\nACCOUNT\tREJECTED EVENTS\tLAST\tLAST EVENT\tREASON")
	}
	for _, x := range h.Rejections {
		fmt.Fprintf(w, "%s\t%d\t%s\t%s\t%s\n", cmdutil.Escape(cmp.Or(x.Account, "(others)")), x.Events, r.FormatTime(x.LastAt), cmdutil.Escape(cmp.Or(x.Latest(), "-")), cmdutil.Escape(x.Why()))
	}
	if len(h.Webhooks) > 0 {
		fmt.Fprintln(w, "\nACCOUNT\tPROFILE\tTROUBLE\tPENDING\tDEAD\tWAITING SINCE")
	}
	for _, x := range h.Webhooks {
		fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%d\t%s\n", cmdutil.Escape(x.Account), cmdutil.Escape(cmp.Or(x.ProfileID, "(per-event URLs)")), cmdutil.Escape(string(x.Trouble)), x.Pending, x.Dead, r.FormatTime(x.WaitingSince))
	}
	told := map[string]bool{}
	for _, x := range h.Webhooks {
		if x.AccountDisabled && !told[x.Account] {
			told[x.Account] = true
			fmt.Fprintf(w, "\nAccount %s is disabled. Its deliveries stay pending until it is enabled.\n", cmdutil.Escape(x.Account))
		}
		if x.Trouble == event.TroubleDisabled {
			fmt.Fprintf(w, "\n%s\n", disabling(r, x))
		}
		if x.Remedy != "" {
			fmt.Fprintf(w, "\nProfile %s of %s uses plain HTTP. %s\n", cmdutil.Escape(x.ProfileID), cmdutil.Escape(x.Account), cmdutil.Escape(x.Remedy))
		}
	}
	if len(h.Unmatched) > 0 {
		fmt.Fprintln(w, "\nACCOUNT\tSTOPPED MATCHING\tEVENTS\tSINCE")
	}
	for _, x := range h.Unmatched {
		fmt.Fprintf(w, "%s\t%s\t%d\t%s\n", cmdutil.Escape(x.Account), cmdutil.Escape(x.Channel+" "+x.Event), x.Events, r.FormatTime(x.Since))
	}
	if h.Truncated {
		fmt.Fprintln(w, "\nOnly the most severe problems are listed.")
	}
}

// writeRoom says how long the room lasts, and what fills it.
func writeRoom(w *tabwriter.Writer, h event.Health) {
	if h.Room != nil {
		fmt.Fprintf(w, "\nROOM OF ALL ACCOUNTS\tUSED\tLIMIT\tLASTS IF ALL DELIVERIES FAIL (%s/s TODAY)\n", strconv.FormatFloat(math.Ceil(h.Room.DeliveriesPerSecond*100)/100, 'f', -1, 64))
		row := func(name string, x event.Space) {
			lasts := "-"
			if x.LastsSeconds != nil {
				lasts = roughly(*x.LastsSeconds)
			}
			fmt.Fprintf(w, "%s\t%d\t%d\t%s\n", name, x.Count, x.Limit, lasts)
		}
		row("pending deliveries", h.Room.Backlog)
		row("dead letters", h.Room.DeadLetters)
	}
	if len(h.Fillers) > 0 {
		fmt.Fprintln(w, "\nAt least half of the room for dead letters is used. When it is full, an account above its share gets 429.")
	}
	for _, f := range h.Fillers {
		name, flag := "Profile "+f.ProfileID, "--profile "+f.ProfileID
		if f.ProfileID == "" {
			name, flag = "Host "+f.Origin, "--origin "+f.Origin
		}
		fmt.Fprintf(w, "\n%s of %s has %s. %s\n", cmdutil.Escape(name), cmdutil.Escape(f.Account), cmdutil.Plural(int(f.DeadLetters), "dead letter"), cmdutil.Escape(f.Remedy))
		fmt.Fprintf(w, "To discard them: belfry discard dead-letters --account %s %s\n", cmdutil.Escape(f.Account), cmdutil.Escape(flag))
	}
}

// roughly returns a number of seconds in whole minutes, hours or days.
func roughly(seconds float64) string {
	switch minutes := int(max(0, seconds) / 60); {
	case minutes == 0:
		return "under a minute"
	case minutes < 120:
		return cmdutil.Plural(minutes, "minute")
	case minutes < 48*60:
		return cmdutil.Plural(minutes/60, "hour")
	default:
		return cmdutil.Plural(minutes/(24*60), "day")
	}
}

// disabling says who disabled a profile, when and why, and what becomes of its events.
func disabling(r *cmdutil.Remote, x event.WebhookHealth) string {
	text := "Profile " + cmdutil.Escape(x.ProfileID) + " of " + cmdutil.Escape(x.Account) + " was disabled"
	if x.DisabledReason != "" {
		text += " by belfry"
	} else if x.DisabledBy != "" {
		text += " by " + cmdutil.Escape(x.DisabledBy)
	}
	if !x.DisabledAt.IsZero() {
		text += " (" + r.FormatTime(x.DisabledAt) + ")"
	}
	if x.DisabledReason == "" {
		return text + ". New events are skipped; \"belfry recover-events\" can send those that are still kept."
	}
	text += ": " + cmdutil.Escape(x.DisabledReason) + ". Fix its URL and enable it; \"belfry recover-events\" then sends the missed events."
	if !x.KeptUntil.IsZero() {
		text += "\nEvents since " + r.FormatTime(x.KeptUntil) + " are not kept; they can be recovered only while the history has them."
	}
	return text
}

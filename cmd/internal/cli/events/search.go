package events

import (
	"cmp"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/dispatch/event"
)

// SearchCommand returns the command "belfry search".
func SearchCommand(o *cmdutil.Options) *cobra.Command {
	x := newRunner(o)
	var search client.Search
	cmd := &cobra.Command{
		Use: "search TEXT", Short: "Find events and objects by message ID, phone number, ID, name or URL",
		Long: "Find events by an exact value, such as a message ID, or by a phone number in any format. Find\n" +
			"objects by part of their ID, name or URL.\n\n" +
			"The admin:accounts scope searches the objects of all accounts, and admin:events their events.",
		Example: "  belfry search sms-7301-1\n  belfry search +49 155 5010 0001",
		Args:    cobra.ArbitraryArgs,
	}
	cmd.Flags().IntVar(&search.Limit, "limit", 10, "maximum results of each kind, up to 50")
	x.r.Register(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if search.Text = strings.Join(args, " "); search.Text == "" {
			return cmdutil.Usagef("specify what to search for: a message ID, phone number, ID, name or URL")
		}
		if err := x.open(); err != nil {
			return err
		}
		found, err := x.client.Search(cmd.Context(), search)
		if err != nil {
			return err
		}
		o.SetEmptyResult(len(found.Objects)+len(found.Events) == 0)
		if x.r.Output != cmdutil.OutputTable {
			err = x.r.Print(o, found, nil)
		} else {
			err = x.showResults(&found)
		}
		return cmp.Or(err, cmdutil.Completeness{Coverage: found.Coverage, Unreachable: found.Unreachable}.Err())
	}
	return cmd
}

func (x *runner) showResults(found *client.SearchResults) error {
	t := cmdutil.NewTable(x.o.Stdout, x.o.TerminalWidth(), "KIND", "ACCOUNT", "ID", "ABOUT")
	for _, f := range found.Objects {
		_ = t.Row(f.Kind, f.AccountID, f.ID, strings.TrimSpace(f.Channel+" "+cmp.Or(f.Name, f.URL))) // flush has the error
	}
	for _, f := range found.Events {
		e := &f.Event
		var states []string
		for _, d := range e.Deliveries {
			states = append(states, cmdutil.DeliveryStatus(d.Status, d.OutcomeUnknown))
		}
		about := e.Channel + " " + e.Name + ", " + x.r.FormatTime(e.AcceptedAt) + ", " + cmp.Or(strings.Join(states, " "), "no deliveries")
		if e.Erased {
			about += " (erased)"
		}
		_ = t.Row("event", f.AccountID, e.ID, about)
	}
	var notes []string
	if len(found.Objects)+len(found.Events) == 0 {
		notes = append(notes, "no results"+x.r.HistoryNote(found.Coverage))
	} else if err := t.Flush(); err != nil {
		return err
	}
	if len(found.More) > 0 {
		notes = append(notes, "there may be more ("+strings.Join(found.More, ", ")+`): raise --limit, or use "belfry get" with --search`)
	}
	if len(notes) == 0 {
		return nil
	}
	return x.o.Note("%s", strings.Join(notes, "; "))
}

// whyUnmatched says why an event has no deliveries.
func whyUnmatched(e *event.Record) string {
	u := e.Unmatched
	switch {
	case e.Suppressed():
		return "it was posted with webhook.notify false.\n"
	case e.Erased:
		return "the reasons cannot be shown for an erased event.\n"
	case u == nil:
		return "\"belfry match\" explains which subscriptions match.\n"
	case len(u.Subscriptions) == 0:
		return "the account has no subscriptions to the channel " + cmdutil.Escape(e.Channel) + ".\n"
	}
	var b strings.Builder
	b.WriteString("no subscription matched.\n")
	for _, s := range u.Subscriptions {
		b.WriteString("\nSubscription " + cmdutil.Escape(s.SubscriptionID) + " (profile " + cmdutil.Escape(s.ProfileID) + ")\n")
		for _, reason := range s.Reasons {
			b.WriteString("  " + cmdutil.Escape(reason) + "\n")
		}
		if s.MatchesNow {
			b.WriteString("  to send it this event and later ones, run: belfry catch-up " + cmdutil.ShellQuote(s.SubscriptionID) + " --channel " + cmdutil.ShellQuote(e.Channel) +
				" --from " + e.AcceptedAt.UTC().Format(time.RFC3339Nano) + "\n")
		}
	}
	if u.More {
		b.WriteString("\nThe channel has more subscriptions.\n")
	}
	return b.String()
}

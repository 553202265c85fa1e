package events

import (
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/cli/objects"
	"example.com/belfry/fsm/model"
)

// MatchCommand returns the command "belfry match".
func MatchCommand(o *cmdutil.Options) *cobra.Command {
	x := newRunner(o)
	options := append(objects.EventOptions(), objects.Option{Flag: "calls-configuration-id", Field: "callsConfigurationId", Help: "calls configuration ID of the event"})
	cmd := &cobra.Command{
		Use: "match", Short: "Preview which subscriptions match an event",
		Long: "List the subscriptions of the event's channel, matches first, with the reason for each mismatch. No\n" +
			"event is published.",
		Example: "  belfry match --channel SMS --event DELIVERY --resource ShopSender",
		Args:    cmdutil.NoArgs,
	}
	objects.RegisterOptions(o, x.r, cmd, options)
	payload := cmd.Flags().String("payload", "", "`FILE` with the event payload, for keywords and filters; - for standard input")
	x.r.RegisterWithAccount(cmd, model.ScopeAdminEvents)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		members, err := objects.DecodeOptions[client.Event](cmd, options)
		if err != nil {
			return err
		}
		if members.Event == "" {
			return cmdutil.Usagef("--event is required")
		}
		if *payload != "" {
			if members.Payload, err = readPayload(o, *payload); err != nil {
				return err
			}
		}
		if err := x.open(); err != nil {
			return err
		}
		m, err := x.client.Match(cmd.Context(), members)
		if err != nil {
			return err
		}
		if x.r.Output != cmdutil.OutputTable {
			return x.r.Print(o, m, nil)
		}
		t := cmdutil.NewTable(o.Stdout, o.TerminalWidth(), "SUBSCRIPTION", "PROFILE", "MATCHES", "WHY")
		for _, s := range m.Matched {
			_ = t.Row(s.SubscriptionID, s.ProfileID, "yes", s.Note) // flush has the error
		}
		for _, s := range m.Unmatched {
			verdict := "no"
			if s.LostTo != "" {
				verdict = "lost"
			}
			_ = t.Row(s.SubscriptionID, s.ProfileID, verdict, strings.Join(s.Reasons, "; "))
		}
		if len(m.Matched)+len(m.Unmatched) == 0 {
			return o.Note("the channel has no subscriptions")
		}
		if err := t.Flush(); err != nil || !m.More {
			return err
		}
		return o.Note("more non-matching subscriptions are not shown")
	}
	return cmd
}

package events

import (
	"cmp"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/cli/objects"
	"example.com/belfry/fsm/model"
)

// EvaluateCommand returns the command "belfry evaluate".
func EvaluateCommand(o *cmdutil.Options) *cobra.Command {
	x := newRunner(o)
	options := []objects.Option{
		{Flag: "filter", Field: "filter", Help: "subscription filter to evaluate, in CEL"},
		{Flag: "transform", Field: "transform", Help: "profile transform to evaluate, in CEL"},
		{Flag: "channel", Field: "channel", Help: "only events of this channel", IDsOf: "channel"},
		{Flag: "event", Field: "event", Help: "only events with this name"},
		{Flag: "event-id", Field: "eventId", Help: "only this event"},
		{Flag: "profile", Field: "profileId", Help: "only events sent to this profile"},
	}
	cmd := &cobra.Command{
		Use: "evaluate", Short: "Preview a filter or transform on recent events",
		Long: "Preview a filter or transform on recent events. If the channel has none, a sample event is used.\n" +
			"Nothing is stored or sent.",
		Example: `  belfry evaluate --channel SMS --filter 'payload.status.groupName == "REJECTED"'`,
		Args:    cmdutil.NoArgs,
	}
	objects.RegisterOptions(o, x.r, cmd, options)
	x.r.RegisterWithAccount(cmd, model.ScopeAdminEvents)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		given, err := objects.DecodeOptions[client.Expressions](cmd, options)
		if err != nil {
			return err
		}
		if given.Filter == "" && given.Transform == "" {
			return cmdutil.Usagef("--filter or --transform is required")
		}
		if err := x.open(); err != nil {
			return err
		}
		tried, err := x.client.Evaluate(cmd.Context(), given)
		o.SetEmptyResult(len(tried.Results) == 0)
		switch {
		case err != nil:
			return err
		case x.r.Output != cmdutil.OutputTable:
			return x.r.Print(o, tried, nil)
		case len(tried.Results) == 0:
			return o.Note("no matching events; add --channel to use a sample event")
		}
		t := cmdutil.NewTable(o.Stdout, o.TerminalWidth(), "EVENT", "PASSES", "RESULT")
		for _, r := range tried.Results {
			passes, result := "no", r.Reason
			if r.Passes {
				passes, result = "yes", string(cmdutil.ReadableJSON(r.Payload))
			}
			if failure := cmp.Or(r.FilterError, r.TransformError); failure != "" {
				result = "error: " + failure
			}
			_ = t.Row(cmp.Or(r.EventID, "(sample)"), passes, result) // flush has the error
		}
		return t.Flush()
	}
	return cmd
}

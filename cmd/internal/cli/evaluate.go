package cli

import (
	"cmp"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

func evaluateCommand(o *Options) *cobra.Command {
	x := newRunner(o)
	options := []option{
		{flag: "filter", at: "filter", help: "subscription filter to evaluate, in CEL"},
		{flag: "transform", at: "transform", help: "profile transform to evaluate, in CEL"},
		{flag: "channel", at: "channel", help: "only events of this channel", ids: "channel"},
		{flag: "event", at: "event", help: "only events with this name"},
		{flag: "event-id", at: "eventId", help: "only this event"},
		{flag: "profile", at: "profileId", help: "only events sent to this profile"},
	}
	cmd := &cobra.Command{
		Use: "evaluate", Short: "Preview a filter or transform on recent events",
		Long: "Preview a filter or transform on recent events. If the channel has none, a sample event is used.\n" +
			"Nothing is stored or sent.",
		Example: `  belfry evaluate --channel SMS --filter 'payload.status.groupName == "REJECTED"'`,
		Args:    noCommand,
	}
	registerOptions(o, x.r, cmd, options)
	x.r.registerWithAccount(cmd, model.ScopeAdminEvents)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		given, err := givenAs[client.Expressions](cmd, options)
		if err != nil {
			return err
		}
		if given.Filter == "" && given.Transform == "" {
			return usage("--filter or --transform is required")
		}
		if err := x.open(); err != nil {
			return err
		}
		tried, err := x.client.Evaluate(cmd.Context(), given)
		o.setEmpty(len(tried.Results) == 0)
		switch {
		case err != nil:
			return err
		case x.r.output != outputTable:
			return x.r.print(o, tried, nil)
		case len(tried.Results) == 0:
			return o.note("no matching events; add --channel to use a sample event")
		}
		t := newTable(o.Stdout, o.width(), "EVENT", "PASSES", "RESULT")
		for _, r := range tried.Results {
			passes, result := "no", r.Reason
			if r.Passes {
				passes, result = "yes", string(readableJSON(r.Payload))
			}
			if failure := cmp.Or(r.FilterError, r.TransformError); failure != "" {
				result = "error: " + failure
			}
			_ = t.row(cmp.Or(r.EventID, "(sample)"), passes, result) // flush has the error
		}
		return t.flush()
	}
	return cmd
}

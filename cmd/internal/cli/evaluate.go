package cli

import (
	"cmp"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
)

func evaluateCommand(o *Options) *cobra.Command {
	x := &objects{o: o, r: &remote{}, k: kindByName("event")}
	options := []option{
		{flag: "filter", at: "filter", help: "CEL expression, as in a subscription"},
		{flag: "transform", at: "transform", help: "CEL expression, as in a profile"},
		{flag: "channel", at: "channel", help: "only events of this channel", values: channelNames},
		{flag: "event", at: "event", help: "only events with this name"},
		{flag: "event-id", at: "eventId", help: "only this event"},
		{flag: "profile", at: "profileId", help: "only events that went to this profile"},
	}
	cmd := &cobra.Command{
		Use: "evaluate", Short: "Try a filter or a transform on recent events",
		Long:    "Nothing is stored or sent. A channel without recent events is tried with a sample.",
		Example: `  belfry evaluate --channel SMS --filter 'payload.status.groupName == "REJECTED"'`,
		Args:    noCommand,
	}
	registerOptions(o, x.r, cmd, options)
	registerEventAccount(x.r, cmd)
	x.r.register(cmd.Flags())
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
		switch {
		case err != nil:
			return err
		case x.r.output != outputTable:
			return x.r.print(o, tried, nil)
		case len(tried.Results) == 0:
			return o.note("there are no such events; with --channel, a sample is used")
		}
		t := newTable(o.Stdout, o.width(), "EVENT", "PASSES", "RESULT")
		for _, r := range tried.Results {
			passes, result := "no", r.Reason
			if r.Passes {
				passes, result = "yes", string(r.Payload)
			}
			if failure := cmp.Or(r.FilterError, r.TransformError); failure != "" {
				result = "error: " + failure
			}
			if err := t.row(cmp.Or(r.EventID, "(sample)"), passes, result); err != nil {
				return err
			}
		}
		return t.flush()
	}
	return cmd
}

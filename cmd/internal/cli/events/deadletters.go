package events

import (
	"io"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/cli/objects"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// DeadLettersCommand returns the command "belfry dead-letters".
func DeadLettersCommand(o *cmdutil.Options) *cobra.Command {
	r := &cmdutil.Remote{}
	cmd := objects.ListCommand(o, r, "dead-letter", "dead-letters [ID]", "List, show or export dead letters")
	cmd.Long = "Dead letters are deliveries that are no longer retried. List them, newest first, or show one with\n" +
		"its event. Use \"belfry recover-events\" to deliver them, with all else that their profile has missed."
	cmd.Example = cmdutil.Examples("belfry dead-letters --profile shop --from 24h", "belfry dead-letters 019ab5c0-7e11-7c3a-9d52-6f1b2a8c4e07")
	r.RegisterWithAccount(cmd, model.ScopeAdminEvents)
	cmd.AddCommand(exportDeadLettersCommand(o))
	return cmd
}

func exportDeadLettersCommand(o *cmdutil.Options) *cobra.Command {
	var form, out string
	x := newRunner(o)
	cmd := &cobra.Command{
		Use: "export", Short: "Export dead letters to a file",
		Long:    "Export all dead letters that match the flags, as CSV or as one JSON object per line.",
		Example: "  belfry dead-letters export --profile shop --out dead.csv",
		Args:    cmdutil.NoArgs,
	}
	objects.RegisterOptions(o, x.r, cmd, objects.DeadLetterFilters())
	cmd.Flags().StringVar(&form, "format", "csv", "file format: csv or ndjson")
	cmd.Flags().StringVar(&out, "out", "", "`FILE` to write; it must not exist (default: standard output)")
	x.r.RegisterWithAccount(cmd, model.ScopeAdminEvents)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		media, err := exportFormOf(form)
		if err != nil {
			return err
		}
		filter, err := objects.DecodeOptions[event.DeadFilter](cmd, objects.DeadLetterFilters())
		if err != nil {
			return err
		}
		if err := x.open(); err != nil {
			return err
		}
		return writeOut(o, out, func(to io.Writer) error {
			return exportAll(o, to, func(cursor string, w io.Writer) error {
				return x.client.ExportDeadLetters(cmd.Context(), filter, media, cursor, w)
			})
		})
	}
	return cmd
}

package cli

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func deadLettersCommand(o *Options) *cobra.Command {
	x := &objects{o: o, r: &remote{}, k: kindByName("dead-letter")}
	cmd := x.getCommand("dead-letters [ID]", "List, show or export dead letters")
	cmd.Long = "Dead letters are deliveries that are no longer retried. List them, newest first, or show one with\n" +
		"its event. Use \"belfry replay\" to deliver them again."
	x.r.registerWithAccount(cmd, model.ScopeAdminEvents)
	cmd.AddCommand(exportDeadLettersCommand(o))
	return cmd
}

func exportDeadLettersCommand(o *Options) *cobra.Command {
	var form, out string
	x := &objects{o: o, r: &remote{}, k: kindByName("dead-letter")}
	cmd := &cobra.Command{
		Use: "export", Short: "Export dead letters to a file",
		Long:    "Export all dead letters that match the flags, as CSV or as one JSON object per line.",
		Example: "  belfry dead-letters export --profile shop --out dead.csv",
		Args:    noCommand,
	}
	registerOptions(o, x.r, cmd, deadFilters())
	cmd.Flags().StringVar(&form, "format", "csv", "file format: csv or ndjson")
	cmd.Flags().StringVar(&out, "out", "", "`FILE` to write; it must not exist (default: standard output)")
	x.r.registerWithAccount(cmd, model.ScopeAdminEvents)
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		forms := map[string]client.ExportForm{"csv": client.CSV, "ndjson": client.NDJSON}
		if forms[form] == "" {
			return usage("--format must be csv or ndjson, got %q", form)
		}
		filter, err := givenAs[event.DeadFilter](cmd, deadFilters())
		if err != nil {
			return err
		}
		if err := x.open(); err != nil {
			return err
		}
		to := o.Stdout
		if out != "" {
			f, err := os.OpenFile(out, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) //nolint:gosec // the path is the caller's own argument
			if err != nil {
				return fmt.Errorf("--out: %w", err)
			}
			defer func() { err = errors.Join(err, f.Close()) }()
			to = f
		}
		return exportAll(o, to, func(cursor string, w io.Writer) error {
			return x.client.ExportDeadLetters(cmd.Context(), filter, forms[form], cursor, w)
		})
	}
	return cmd
}

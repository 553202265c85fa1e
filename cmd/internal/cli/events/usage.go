package events

import (
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/config"
	"example.com/belfry/fsm/model"
)

// UsageCommand returns the command "belfry usage".
func UsageCommand(o *cmdutil.Options) *cobra.Command {
	var f client.UsageFilter
	var from, to, form, out string
	r := &cmdutil.Remote{}
	cmd := &cobra.Command{
		Use: "usage", Short: "Export usage by account and day",
		Long: "Export events, attempts and deliveries by account and day (UTC). Usage is kept for 62 days. With\n" +
			"--all-accounts, deleted accounts are included. The exit code is 3 if usage may be missing.",
		Example: "  belfry usage --all-accounts --out usage.csv\n  belfry usage --account acme --from 2026-11-01 --to 2026-11-30",
		Args:    cmdutil.NoArgs,
	}
	cmd.Flags().BoolVar(&f.AllAccounts, "all-accounts", false, allAccountsHelp)
	cmd.Flags().StringVar(&from, "from", "", "first day, a `DATE` such as 2026-11-01 (default: 30 days ago)")
	cmd.Flags().StringVar(&to, "to", "", "last day, a `DATE` that is included (default: today)")
	cmd.Flags().StringVar(&form, "format", "csv", "file format: csv or ndjson")
	cmd.Flags().StringVar(&out, "out", "", "`FILE` to write; it must not exist (default: standard output)")
	r.RegisterWithAccount(cmd, model.ScopeAdminEvents)
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		if f.From, err = dateOf("--from", from); err != nil {
			return err
		}
		if f.To, err = dateOf("--to", to); err != nil {
			return err
		}
		media, err := exportFormOf(form)
		if err != nil {
			return err
		}
		c, err := clientOfAll(o, r, f.AllAccounts)
		if err != nil {
			return err
		}
		return writeOut(o, out, func(to io.Writer) error {
			w := &partWriter{to: to, told: func(int) {}}
			if err := c.ExportUsage(cmd.Context(), f, media, w); err != nil {
				return err
			}
			_, missing, err := w.end()
			if err == nil && missing != "" {
				return fmt.Errorf("%w: %s", cmdutil.ErrIncomplete, missing)
			}
			return err
		})
	}
	return cmd
}

func dateOf(flag, text string) (t time.Time, err error) {
	if d, err := config.ParseDuration(text); err == nil && d >= 0 {
		return time.Now().Add(-d), nil
	}
	if t, err = time.Parse(time.DateOnly, text); err != nil && text != "" {
		return t, cmdutil.Usagef("%s must be a date such as 2026-11-01 or a duration such as 7d, got %q", flag, text)
	}
	return t, nil
}

package events

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const allAccountsHelp = "include all accounts; requires the admin:events scope"

// clientOfAll is the client for a command that has --all-accounts.
func clientOfAll(o *cmdutil.Options, r *cmdutil.Remote, all bool) (*client.Client, error) {
	if all && r.Account != "" {
		return nil, cmdutil.Usagef("--all-accounts cannot be combined with --account")
	}
	return r.ClientFor(o, "/events/")
}

// StatsCommand returns the command "belfry stats".
func StatsCommand(o *cmdutil.Options) *cobra.Command {
	var f client.StatsFilter
	var period string
	var overTime bool
	r := &cmdutil.Remote{}
	cmd := &cobra.Command{
		Use: "stats", Short: "Show delivery counts, failures and latency for up to 30 days",
		Long: "Show delivery counts, failures and latency by profile, or with --all-accounts by account. The exit\n" +
			"code is 3 if figures may be missing.",
		Example: "  belfry stats --window 30d\n  belfry stats --profile shop --window 7d --series\n  belfry stats --all-accounts --sort delivered",
		Args:    cmdutil.NoArgs,
	}
	cmd.Flags().StringVar(&period, "window", "24h", "how far to look back, a `DURATION` from 1m to 30d")
	cmd.Flags().StringVar(&f.ProfileID, "profile", "", "show only the profile with this `ID`")
	cmd.Flags().BoolVar(&f.AllAccounts, "all-accounts", false, allAccountsHelp)
	cmd.Flags().BoolVar(&overTime, "series", false, "show a row for each minute, hour or day")
	cmd.Flags().StringVar(&f.Sort, "sort", "failing", "sort by `FIELD`: failing, backlog, delivered, latency or name")
	cmd.Flags().IntVar(&f.Size, "limit", 50, "maximum `NUMBER` of profiles or accounts to list, up to 100; 0 lists all")
	r.RegisterWithAccount(cmd, model.ScopeAdminEvents)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		window, err := statsWindow(period)
		switch {
		case err != nil:
			return err
		case f.AllAccounts && f.ProfileID != "":
			return cmdutil.Usagef("--all-accounts cannot be combined with --profile")
		case f.Size < 0 || f.Size > model.MaxPageSize:
			return cmdutil.Usagef("--limit must be between 0 and %d, got %d", model.MaxPageSize, f.Size)
		}
		c, err := clientOfAll(o, r, f.AllAccounts)
		if err != nil {
			return err
		}
		if !overTime {
			st, err := c.Stats(cmd.Context(), window, f)
			if err != nil {
				return err
			}
			o.SetEmptyResult(len(st.Profiles) == 0)
			return cmp.Or(r.Print(o, st, func(w *tabwriter.Writer) { writeStats(r, w, st, f) }), incompleteStatsError(r, st.IncompleteBefore, st.Unreachable))
		}
		var s event.Series
		if f.AllAccounts {
			s, err = c.PlatformSeries(cmd.Context(), window)
		} else {
			s, err = c.Series(cmd.Context(), f.ProfileID, window)
		}
		if err != nil {
			return err
		}
		return cmp.Or(r.Print(o, s, func(w *tabwriter.Writer) { writeSeries(r, w, s, f.ProfileID == "") }), incompleteStatsError(r, s.IncompleteBefore, s.Unreachable))
	}
	return cmd
}

func statsWindow(text string) (time.Duration, error) {
	d, err := config.ParseDuration(text)
	if err != nil || d < time.Minute || d > event.MaxStatsWindow {
		return 0, cmdutil.Usagef("--window must be a duration between 1m and 30d, such as 1h, 24h or 7d, got %q", text)
	}
	return d, nil
}

// incompleteStatsError returns an error that wraps ErrIncomplete if figures are missing, because they are
// incomplete before a time or nodes are unreachable. Otherwise it returns nil.
func incompleteStatsError(r *cmdutil.Remote, before time.Time, unreachable []string) error {
	var why []string
	if !before.IsZero() {
		why = append(why, "figures before "+r.FormatTime(before)+" may be missing")
	}
	if len(unreachable) > 0 {
		why = append(why, "no response from "+strings.Join(unreachable, ", "))
	}
	if why == nil {
		return nil
	}
	return fmt.Errorf("%w: %s", cmdutil.ErrIncomplete, strings.Join(why, "; "))
}

func latencyCells(q *event.Quantile) string {
	if q == nil {
		return "-\t-"
	}
	return fmt.Sprintf("%.0fms\t%.0fms", q.P50, q.P99)
}

func writeStats(r *cmdutil.Remote, w *tabwriter.Writer, st client.Stats, f client.StatsFilter) {
	row := func(name string, p event.ProfileStats) {
		fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%d\t%d\t%s\t%s\t%s\n", cmdutil.Escape(name), p.Delivered, p.Attempts, p.Attempts-p.Outcomes["ok"], p.Dead, p.Backlog,
			latencyCells(p.LatencyMs), cmp.Or(r.FormatTime(p.LastDeliveredAt), "-"), cmp.Or(r.FormatTime(p.FailingSince), "-"))
	}
	of := "PROFILE"
	if f.AllAccounts {
		of = "ACCOUNT"
	}
	if f.ProfileID != "" && len(st.Profiles) == 0 {
		fmt.Fprintf(w, "No deliveries to %s since %s.\n", cmdutil.Escape(f.ProfileID), r.FormatTime(st.From))
		return
	}
	fmt.Fprintf(w, "Since %s\n\n%s\tDELIVERED\tATTEMPTS\tFAILED\tDEAD\tPENDING\tP50\tP99\tLAST DELIVERY\tFAILING SINCE\n", r.FormatTime(st.From), of)
	for _, p := range st.Profiles {
		row(cmp.Or(p.ProfileID, "(per-event URLs)"), p)
	}
	for _, a := range st.Accounts {
		row(a.Account, a.Total)
	}
	if f.ProfileID == "" {
		row("(total)", st.Total)
	}
	if shown, found := len(st.Profiles)+len(st.Accounts), st.ProfilesFound+st.AccountsFound; shown < found {
		fmt.Fprintf(w, "\nShowing %d of %d. Use --limit 0 to list all.\n", shown, found)
	}
}

func writeSeries(r *cmdutil.Remote, w *tabwriter.Writer, s event.Series, withAccepted bool) {
	fmt.Fprintln(w, "FROM\tACCEPTED\tDELIVERED\tATTEMPTS\tFAILED\tDEAD\tP50\tP99")
	for _, p := range s.Points {
		accepted := "-"
		if withAccepted {
			accepted = strconv.FormatInt(p.Accepted, 10)
		}
		fmt.Fprintf(w, "%s\t%s\t%d\t%d\t%d\t%d\t%s\n", r.FormatTime(p.At), accepted, p.Delivered, p.Attempts, p.Failed, p.Dead, latencyCells(p.LatencyMs))
	}
}

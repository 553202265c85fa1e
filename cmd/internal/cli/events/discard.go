package events

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/cli/objects"
	"example.com/belfry/fsm/model"
)

// DiscardCommand returns the command "belfry discard".
func DiscardCommand(o *cmdutil.Options) *cobra.Command {
	var yes bool
	x := newRunner(o)
	cmd := &cobra.Command{
		Use: "dead-letters", Short: "Delete dead letters without sending them", Args: cmdutil.NoArgs,
		Long: "Delete the dead letters of a profile, of the events' own URLs on one host, or of the whole account, to\n" +
			"make room. This cannot be undone: the events can be recovered only while the history has them.\n" +
			"It requires the events:erase scope.",
		Example: cmdutil.Examples("belfry discard dead-letters --profile shop --to 72h", "belfry discard dead-letters --account acme --origin https://example.com --yes"),
	}
	filters := []objects.Option{
		{Flag: "profile", Field: "profileId", Help: "`ID` of the profile", IDsOf: "profile"},
		{Flag: "origin", Field: "origin", Help: "`ORIGIN` of the events' own URLs, such as https://example.com"},
		{Flag: "all", Field: "all", Form: objects.FormBool, Help: "discard those of every destination of the account"},
		{Flag: "to", Field: "to", Form: objects.FormPast, Help: "only those that failed before this `TIME`, such as 2026-12-31T00:00:00Z, or 72h ago"},
	}
	objects.RegisterOptions(o, x.r, cmd, filters)
	cmd.Flags().BoolVar(&yes, "yes", false, "skip the confirmation prompt")
	x.r.RegisterWithAccount(cmd, model.ScopeAdminEvents)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		req, err := objects.DecodeOptions[client.DiscardRequest](cmd, filters)
		switch {
		case err != nil:
			return err
		case req.All == (req.ProfileID != "" || req.Origin != ""), req.ProfileID != "" && req.Origin != "":
			return cmdutil.Usagef("specify exactly one of --profile, --origin and --all")
		case !yes && !o.Terminal:
			return cmdutil.Usagef("cannot prompt for confirmation without a terminal: use --yes")
		}
		if err := x.open(); err != nil {
			return err
		}
		if !yes && !o.Confirm(cmd.Context(), x.discardQuestion(req)) {
			return errors.New("nothing was discarded")
		}
		return x.discard(cmd.Context(), req)
	}
	return cmdutil.Group(&cobra.Command{Use: "discard", Short: "Delete dead letters without sending them", Example: cmd.Example}, cmd)
}

func (x *runner) discardQuestion(req client.DiscardRequest) string {
	what := "all dead letters"
	if req.ProfileID != "" {
		what = "the dead letters of profile " + req.ProfileID
	} else if req.Origin != "" {
		what = "the dead letters for " + req.Origin
	}
	if !req.To.IsZero() {
		what += " from before " + x.r.FormatTime(req.To)
	}
	return fmt.Sprintf("Discard %s %s at %s? This cannot be undone.", cmdutil.Escape(what), x.inAccount(""), x.r.NodeURL(x.o))
}

// discard repeats the request until none of its dead letters is left.
func (x *runner) discard(ctx context.Context, req client.DiscardRequest) error {
	total := client.Discarded{More: true}
	for total.More {
		part, err := x.client.DiscardDeadLetters(ctx, req)
		x.o.Progress("")
		switch {
		case err != nil && total.Count > 0:
			return fmt.Errorf("stopped after %s; run the command again for the rest: %w", cmdutil.Plural(total.Count, "dead letter"), err)
		case err != nil:
			return err
		}
		total = client.Discarded{Count: total.Count + part.Count, More: part.More}
		if total.More {
			x.o.Progress("%s discarded", cmdutil.Plural(total.Count, "dead letter"))
		}
	}
	return x.report(total, "%s discarded %s", cmdutil.Plural(total.Count, "dead letter"), x.inAccount(""))
}

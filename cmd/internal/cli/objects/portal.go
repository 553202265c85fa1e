package objects

import (
	"context"
	"fmt"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/model"
)

// PortalCommand returns the command "belfry portal".
func PortalCommand(o *cmdutil.Options) *cobra.Command {
	r := &cmdutil.Remote{}
	cmd := cmdutil.Group(&cobra.Command{
		Use: "portal", Short: "Create and revoke links to a customer's portal",
		Example: "  belfry portal link acme",
	})
	r.Register(cmd.PersistentFlags())
	cmd.AddCommand(portalLinkCommand(o, r), portalRevokeCommand(o, r))
	return cmd
}

func portalLinkCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	cmd := &cobra.Command{
		Use: "link ACCOUNT", Short: "Create a single-use portal link for an account",
		Long: "Print a single-use portal link for a customer. Treat it like a password: whoever opens it first gets\n" +
			"access to the account.\n\n" +
			"Requires the admin:customers scope, or accounts:manage for your own account.",
		Example: "  belfry portal link acme\n  belfry portal link acme --create-account --embedded --theme dark\n  belfry portal link acme --expires-in 24h --scope subscriptions:read,events:read",
		Args:    cmdutil.ExactArgs(1, "one account ID"),
	}
	var want client.PortalLinkRequest
	f := cmd.Flags()
	life := f.Duration("expires-in", time.Hour, "time until the link and its session expire, at most 168h")
	scopes := f.StringSlice("scope", nil, "`SCOPE` of the session; can be repeated (default subscriptions:manage,events:read,events:test, and signing:reveal,events:resend if you can grant them)")
	f.StringVar(&want.ProfileID, "profile", "", "`ID` of the profile to show first")
	f.StringVar(&want.ReturnURL, "return-url", "", "`URL` of the link back to your application")
	f.BoolVar(&want.CreateAccount, "create-account", false, "create the account if it does not exist")
	f.BoolVar(&want.Embedded, "embedded", false, "show the portal without header and sidebar, for a frame in your application")
	f.StringVar((*string)(&want.Theme), "theme", "", "`THEME` of the portal: light, dark or system (default: the customer chooses)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if want.ExpiresInSeconds = int(*life / time.Second); want.ExpiresInSeconds < 1 {
			return cmdutil.Usagef("--expires-in must be at least 1s, got %s", *life)
		}
		for _, s := range *scopes {
			want.Scopes = append(want.Scopes, model.Scope(s))
		}
		c, err := r.Client(o)
		if err != nil {
			return err
		}
		l, err := c.CreatePortalLink(cmd.Context(), args[0], want)
		if err != nil {
			return err
		}
		answer := map[string]any{"url": l.URL.Reveal(), "linkId": l.LinkID, "scopes": l.Scopes, "expiresAt": l.ExpiresAt}
		if err := r.Print(o, answer, func(w *tabwriter.Writer) { fmt.Fprintln(w, l.URL.Reveal()) }); err != nil {
			return err
		}
		return o.Note("The link works once and expires at %s. To revoke it: belfry portal revoke %s %s", r.FormatTime(l.ExpiresAt), args[0], l.LinkID)
	}
	return cmd
}

func portalRevokeCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	return &cobra.Command{
		Use: "revoke ACCOUNT LINK", Short: "Revoke a link and its session, by the ID after /portal/ in its URL",
		Example: "  belfry portal revoke acme 71u0runxm1h6",
		Args:    cmdutil.ExactArgs(2, "an account ID and a link ID"),
		RunE: r.WithClient(o, func(ctx context.Context, c *client.Client, args []string) error {
			if err := c.RevokePortalLink(ctx, args[0], args[1]); err != nil {
				return err
			}
			return r.PrintMessage(o, "portal link %s was revoked", args[1])
		}),
	}
}

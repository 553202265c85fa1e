package cli

import (
	"cmp"
	"context"
	"fmt"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
)

func tokenCommand(o *Options, r *remote) *cobra.Command {
	cmd := &cobra.Command{
		Use: "token", Short: "Create a token with which one new node can join",
		Long: "Print a token for \"belfry serve --join-token\". It lets one node in, once, within an hour. The node gets the master keys\n" +
			"with it and can read and change everything, so treat it as a password. Needs a cluster whose first node was started with\n" +
			"--auto-tls, and an API key with the scope admin:accounts.",
		Example: "  belfry cluster token --url http://n1.internal:8600\n" +
			"  belfry cluster token > token && scp token n2:    # there: belfry serve --join-token @token …",
		Args: noCommand,
		RunE: r.withClient(o, func(ctx context.Context, c *client.Client, _ []string) error {
			t, err := c.CreateJoinToken(ctx)
			if err != nil {
				return err
			}
			answer := map[string]any{"tokenId": t.TokenID, "token": t.Token.Reveal(), "expiresAt": t.ExpiresAt}
			if err := r.print(o, answer, func(w *tabwriter.Writer) { fmt.Fprintln(w, t.Token.Reveal()) }); err != nil {
				return err
			}
			return o.note("One node can join with it until %s: belfry serve --join-token TOKEN …", r.showTime(t.ExpiresAt))
		}),
	}
	cmd.AddCommand(tokenListCommand(o, r), tokenRevokeCommand(o, r))
	return cmd
}

func tokenListCommand(o *Options, r *remote) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the join tokens of the last day", Args: noCommand,
		RunE: r.withClient(o, func(ctx context.Context, c *client.Client, _ []string) error {
			ts, err := c.JoinTokens(ctx)
			if err != nil {
				return err
			}
			l := r.list(o, "join tokens", "TOKEN", "CREATED", "BY", "EXPIRES", "USED BY")
			for _, t := range ts {
				if err := l.add(t, t.TokenID, r.showTime(t.CreatedAt), t.CreatedBy, r.showTime(t.ExpiresAt), cmp.Or(t.UsedBy, "-")); err != nil {
					return err
				}
			}
			return l.end()
		}),
	}
}

func tokenRevokeCommand(o *Options, r *remote) *cobra.Command {
	return &cobra.Command{
		Use: "revoke TOKEN", Short: "Revoke a join token, by the id that \"list\" shows",
		Args: takes(1, "one token ID from \"belfry cluster token list\""),
		RunE: r.withClient(o, func(ctx context.Context, c *client.Client, args []string) error {
			if err := c.RevokeJoinToken(ctx, args[0]); err != nil {
				return err
			}
			return r.done(o, "the join token %s is revoked", args[0])
		}),
	}
}

func caCommand(o *Options, r *remote) *cobra.Command {
	return &cobra.Command{
		Use: "ca", Short: "Print the certificate of the authority that issues those of the nodes",
		Long: "Print it in PEM form, for the --ca of other commands and for clients of an API with --api-tls auto. It is also tls/ca.pem\n" +
			"in the data directory of every node: take it from there when you cannot trust the API yet.",
		Example: "  belfry cluster ca > belfry-ca.pem",
		Args:    noCommand,
		RunE: r.withClient(o, func(ctx context.Context, c *client.Client, _ []string) error {
			pem, err := c.Authority(ctx)
			if err != nil {
				return err
			}
			return r.print(o, map[string]string{"certificate": pem}, func(w *tabwriter.Writer) { fmt.Fprint(w, pem) })
		}),
	}
}

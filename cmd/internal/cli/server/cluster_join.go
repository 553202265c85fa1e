package server

import (
	"cmp"
	"context"
	"fmt"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

func tokenCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	cmd := &cobra.Command{
		Use: "token", Short: "Create a join token for a new node",
		Long: "Print a token for \"belfry serve --join-token\". The token admits one node and expires after an hour.\n" +
			"Treat it like a password: the node receives the master keys and can read and change everything.\n\n" +
			"Requires a cluster whose first node was started with --auto-tls, and an API key with the\n" +
			"admin:accounts scope.",
		Example: "  belfry cluster token --url http://n1.internal:8600\n" +
			"  belfry cluster token > token && scp token n2:    # on n2: belfry serve --join-token @token …",
		Args: cmdutil.NoArgs,
		RunE: r.WithClient(o, func(ctx context.Context, c *client.Client, _ []string) error {
			t, err := c.CreateJoinToken(ctx)
			if err != nil {
				return err
			}
			answer := map[string]any{"tokenId": t.TokenID, "token": t.Token.Reveal(), "expiresAt": t.ExpiresAt}
			if err := r.Print(o, answer, func(w *tabwriter.Writer) { fmt.Fprintln(w, t.Token.Reveal()) }); err != nil {
				return err
			}
			return o.Note("The token admits one node and expires at %s. On that node, run: belfry serve --join-token TOKEN …", r.FormatTime(t.ExpiresAt))
		}),
	}
	cmd.AddCommand(tokenListCommand(o, r), tokenRevokeCommand(o, r))
	return cmd
}

func tokenListCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List join tokens from the last 24 hours", Args: cmdutil.NoArgs,
		Example: "  belfry cluster token list",
		RunE: r.WithClient(o, func(ctx context.Context, c *client.Client, _ []string) error {
			ts, err := c.JoinTokens(ctx)
			if err != nil {
				return err
			}
			l := r.NewList(o, "join tokens", "TOKEN", "CREATED", "BY", "EXPIRES", "USED BY")
			for _, t := range ts {
				if err := l.Add(t, t.TokenID, r.FormatTime(t.CreatedAt), t.CreatedBy, r.FormatTime(t.ExpiresAt), cmp.Or(t.UsedBy, "-")); err != nil {
					return err
				}
			}
			return l.End()
		}),
	}
}

func tokenRevokeCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	return &cobra.Command{
		Use: "revoke TOKEN", Short: "Revoke a join token by the ID that \"list\" shows",
		Example: "  belfry cluster token revoke q3v8k1x0m2ra",
		Args:    cmdutil.ExactArgs(1, "one token ID from \"belfry cluster token list\""),
		RunE: r.WithClient(o, func(ctx context.Context, c *client.Client, args []string) error {
			if err := c.RevokeJoinToken(ctx, args[0]); err != nil {
				return err
			}
			return r.PrintMessage(o, "join token %s was revoked", args[0])
		}),
	}
}

func caCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	return &cobra.Command{
		Use: "ca", Short: "Print the cluster's CA certificate",
		Long: "Print the certificate of the CA that issues the node certificates, in PEM format. Use it with --ca\n" +
			"and in clients of an API that runs with --api-tls auto. If you cannot trust the API yet, copy\n" +
			"tls/ca.pem from any node's data directory instead.",
		Example: "  belfry cluster ca > belfry-ca.pem",
		Args:    cmdutil.NoArgs,
		RunE: r.WithClient(o, func(ctx context.Context, c *client.Client, _ []string) error {
			pem, err := c.Authority(ctx)
			if err != nil {
				return err
			}
			return r.Print(o, map[string]string{"certificate": pem}, func(w *tabwriter.Writer) { fmt.Fprint(w, pem) })
		}),
	}
}

package objects

import (
	"errors"
	"fmt"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// ConnectionTestCommand returns the command "belfry test".
func ConnectionTestCommand(o *cmdutil.Options) *cobra.Command {
	r := &cmdutil.Remote{}
	cmd := cmdutil.Group(&cobra.Command{
		Use: "test", Short: "Test a profile's webhook, or a client certificate",
		Example: cmdutil.Examples("belfry test profile shop", "belfry test certificate shop-client --profile shop"),
	})
	r.Register(cmd.PersistentFlags())
	cmdutil.Add(cmd, testProfileCommand(o, r), testCertificateCommand(o, r))
	return cmd
}

func testCertificateCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	k := kindByName("certificate")
	cmd := &cobra.Command{
		Use: "certificate ID", Aliases: k.aliases, Short: "Test whether an endpoint accepts a client certificate",
		Long: "The node connects as it would for a delivery and sends an OPTIONS request without credentials. No\n" +
			"event is sent.\n\n" +
			"Exits with 1 if the test fails.",
		Example:           "  belfry test certificate shop-client --profile shop\n  belfry test certificate shop-client --webhook https://hooks.shop.example/belfry",
		Args:              cmdutil.ExactArgs(1, "one certificate ID"),
		ValidArgsFunction: completeIDs(o, r, k),
	}
	webhook := cmd.Flags().String("webhook", "", "webhook `URL` to test (default: the URL of --profile)")
	profile := cmd.Flags().String("profile", "", "`ID` of the profile whose CA certificates, TLS versions and timeouts to use (default: the profiles with this URL)")
	_ = cmd.RegisterFlagCompletionFunc("profile", completeIDs(o, r, kindByName("profile"))) // the flag exists
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *webhook == "" && *profile == "" {
			return cmdutil.Usagef("--profile or --webhook is required")
		}
		c, err := r.Client(o)
		if err != nil {
			return err
		}
		if *webhook == "" {
			p, err := c.Profile(cmd.Context(), *profile, client.Read{})
			if err != nil {
				return err
			}
			if p.Pulls() || p.Webhook == nil {
				return cmdutil.Usagef("profile %s has no webhook URL: specify one with --webhook", *profile)
			}
			*webhook = p.Webhook.NotifyURL
		}
		res, err := c.TestConnectionFor(cmd.Context(), args[0], *webhook, *profile)
		if err != nil {
			return err
		}
		err = r.Print(o, res, func(w *tabwriter.Writer) {
			fmt.Fprintln(w, cmdutil.Escape(res.Result+": "+res.WebhookURL))
			for _, reason := range res.FailReasons {
				fmt.Fprintln(w, "  "+cmdutil.Escape(reason))
			}
			if res.Hint != "" {
				fmt.Fprintln(w, cmdutil.Escape(res.Hint))
			}
		})
		if err == nil && res.Result != "SUCCESS" {
			return errors.New("the connection test failed")
		}
		return err
	}
	return cmd
}

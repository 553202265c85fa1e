package objects

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// renewNames is how many profiles the row of a test names.
const renewNames = 3

// renewal is one run of "renew certificate".
type renewal struct {
	*objects
	files            certificateFiles
	force, deleteOld bool
	oldID, newID     string
}

// renewalAnswer is what --output json shows.
type renewalAnswer struct {
	client.Renewal
	Certificate client.Certificate `json:"newCertificate"`
	OldDeleted  bool               `json:"oldDeleted"`
}

// RenewCommand returns the command "belfry renew".
func RenewCommand(o *cmdutil.Options) *cobra.Command {
	return kindCommand(o, "renew", "Replace a client certificate in all profiles",
		"Replace a client certificate in all profiles that use it, without interrupting deliveries.",
		func(x *objects) *cobra.Command {
			if x.k.name != "certificate" {
				return nil
			}
			n := &renewal{objects: x}
			cmd := &cobra.Command{
				Use: "certificate OLD NEW", Short: "Replace a client certificate in all profiles",
				Long: "Upload a certificate with the ID NEW, test it against the endpoint of every profile that uses OLD,\n" +
					"and move all those profiles to it in one change. Without files, NEW must already be uploaded. If a\n" +
					"test fails, nothing changes and the upload is deleted. In a terminal, you are asked whether to\n" +
					"delete OLD.",
				Example: "  belfry renew certificate shop-2026 shop-2027 --cert shop.crt --private-key shop.key --delete-old",
				Args: func(cmd *cobra.Command, args []string) error {
					if len(args) != 2 || args[0] == args[1] {
						return cmdutil.Usagef("%q takes two different IDs: the old certificate and the new one", cmd.CommandPath())
					}
					return nil
				},
				ValidArgsFunction: completeIDs(x.o, x.r, x.k),
				RunE: func(cmd *cobra.Command, args []string) error {
					n.oldID, n.newID = args[0], args[1]
					return n.run(cmd.Context())
				},
			}
			n.files.register(cmd)
			cmd.Flags().BoolVar(&n.force, "force", false, "move the profiles even if a test fails")
			cmd.Flags().BoolVar(&n.deleteOld, "delete-old", false, "delete OLD afterwards without a confirmation prompt")
			return cmd
		})
}

func (n *renewal) run(ctx context.Context) (err error) {
	if err := n.open(); err != nil {
		return err
	}
	if _, err := n.client.Certificate(ctx, n.oldID, client.Read{}); err != nil {
		return err
	}
	if n.files.given() {
		upload, err := n.files.read(ctx, n.o, n.newID)
		if err != nil {
			return err
		}
		if _, err := n.client.CreateCertificate(ctx, upload); err != nil {
			return n.files.refusal(err)
		}
	}
	var out renewalAnswer
	if out.Certificate, err = n.client.Certificate(ctx, n.newID, client.Read{}); err != nil {
		return n.takeBack(ctx, err)
	}
	n.o.Progress("testing the endpoints")
	out.Renewal, err = n.client.Renew(ctx, n.oldID, n.newID, func(client.RenewalTest) bool { return n.force })
	n.o.Progress("")
	if err != nil {
		return n.takeBack(ctx, err)
	}
	if n.r.Output == cmdutil.OutputTable { // before the question
		err = n.r.Print(n.o, out, func(w *tabwriter.Writer) { n.write(w, out) })
	}
	switch {
	case out.Moved == nil:
		err = errors.Join(err, n.takeBack(ctx, errors.New("the new certificate did not pass every test, so no profile was moved; --force moves them anyway")))
	case out.Moved.Remaining > 0:
		err = errors.Join(err, fmt.Errorf("%s is still used by profiles that switched to it during the renewal: run \"belfry renew certificate %[1]s %s\"", cmdutil.Escape(n.oldID), cmdutil.Escape(n.newID)))
	case err == nil:
		out.OldDeleted, err = n.offerDeletion(ctx)
	}
	if n.r.Output != cmdutil.OutputTable {
		err = errors.Join(err, n.r.Print(n.o, out, nil))
	}
	return err
}

// takeBack deletes what was uploaded for a renewal that has failed, so that the same command can
// be given again, and adds to the reason what came of that. The node keeps one that is in use.
func (n *renewal) takeBack(ctx context.Context, reason error) error {
	if !n.files.given() {
		return reason
	}
	if err := n.client.DeleteCertificate(context.WithoutCancel(ctx), n.newID); err != nil {
		return fmt.Errorf("%w; could not delete the uploaded certificate %s: %s", cmdutil.WithFields(reason), cmdutil.Escape(n.newID), err.Error())
	}
	return fmt.Errorf("%w; the uploaded certificate %s was deleted", cmdutil.WithFields(reason), cmdutil.Escape(n.newID))
}

func (n *renewal) offerDeletion(ctx context.Context) (deleted bool, err error) {
	id := cmdutil.Escape(n.oldID)
	if !n.deleteOld && (!n.o.Terminal || n.confirm(ctx, []string{n.oldID}) != nil) {
		return false, n.o.Note("no profile uses %s; to delete it, run \"belfry delete certificate %s\"", id, id)
	}
	if err := n.client.DeleteCertificate(ctx, n.oldID); err != nil {
		return false, fmt.Errorf("the profiles were moved, but %s was not deleted: %w", id, err)
	}
	return true, n.o.Note("certificate %s was deleted", id)
}

func (n *renewal) write(w *tabwriter.Writer, a renewalAnswer) {
	c := a.Certificate
	fmt.Fprintf(w, "New certificate: %s, issued to %s\nSHA-256 fingerprint: %s\n", cmdutil.Escape(c.CertificateID), cmdutil.Escape(c.IssuedTo), cmdutil.Escape(c.SHA256Fingerprint))
	if len(a.Test.Tests) > 0 {
		fmt.Fprintln(w, "\nRESULT\tWEBHOOK\tPROFILES")
	}
	for _, t := range a.Test.Tests {
		names := strings.Join(t.ProfileIDs[:min(len(t.ProfileIDs), renewNames)], ", ")
		if more := len(t.ProfileIDs) - renewNames; more > 0 {
			names += fmt.Sprintf(" and %d more", more)
		}
		fmt.Fprintf(w, "%s\t%s\t%s\n", cmdutil.Escape(t.Result), cmdutil.Escape(t.WebhookURL), cmdutil.Escape(names))
	}
	for _, t := range a.Test.Tests {
		if len(t.FailReasons) > 0 {
			fmt.Fprintf(w, "\n%s: %s\n  %s\n", cmdutil.Escape(t.WebhookURL), cmdutil.Escape(strings.Join(t.FailReasons, "; ")), cmdutil.Escape(t.Hint))
		}
	}
	if a.Moved != nil {
		fmt.Fprintf(w, "\nProfiles moved from %s to %s: %d\n", cmdutil.Escape(n.oldID), cmdutil.Escape(n.newID), len(a.Moved.ProfileIDs))
	}
}

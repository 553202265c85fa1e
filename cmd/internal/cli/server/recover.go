package server

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// maxAnswer is how long the answer to a question may be.
const maxAnswer = 100

func recoverCommand(o *cmdutil.Options) *cobra.Command {
	var r cmdutil.RecoverOptions
	var yes bool
	cmd := &cobra.Command{
		Use:   "recover",
		Short: "Turn the last remaining node into a new single-node cluster",
		Long: "Recover a cluster that has permanently lost a majority of its nodes. Run this on a surviving node\n" +
			"while it is stopped. The new cluster has everything this node has: configuration, pending\n" +
			"deliveries, dead letters and event IDs. Data that only the lost nodes had is missing: possibly the\n" +
			"most recent changes and events, and their attempt records.\n\n" +
			"First stop all other nodes and move their data directories aside. Old nodes that reach the new cluster\n" +
			"stop, but a majority that cannot reach it would keep running as the old cluster.\n\n" +
			"The command works on copies and keeps the old files in the data directory. If it is interrupted, run\n" +
			"it again to continue.\n\n" +
			"To send a profile the events that it has missed, use \"belfry recover-events\" instead.",
		Example: "  belfry cluster recover --node-id n3 --data-dir /var/lib/belfry --peer-addr 10.0.0.3:8700",
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			for _, f := range []struct{ name, value string }{{"node-id", r.NodeID}, {"data-dir", r.DataDir}, {"peer-addr", r.PeerAddress}} {
				if f.value == "" {
					return cmdutil.Usagef("--%s is required", f.name)
				}
			}
			if !yes && !o.Terminal {
				return cmdutil.Usagef("cannot prompt for confirmation without a terminal: stop the other nodes and move their data directories aside, then use --yes")
			}
			r.Agree = func(c backup.Contents) error {
				if err := tellContents(o, r.NodeID, c); err != nil || yes {
					return err
				}
				return agree(cmd.Context(), o)
			}
			kept, err := o.Recover(cmd.Context(), r)
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(o.Stdout, "%s is the only member of a new cluster. Start it as before, and let other nodes join it with a new data\n"+
				"directory and a token from \"belfry cluster token\" or, without --auto-tls, --join %s. The old files are in %s: delete them when the new cluster works.\n", r.NodeID, r.PeerAddress, kept)
			return err
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.StringVar(&r.NodeID, "node-id", "", "`ID` of the node")
	f.StringVar(&r.DataDir, "data-dir", "", "data `DIR` of the node")
	f.StringVar(&r.PeerAddress, "peer-addr", "", "`HOST:PORT` at which other nodes will reach the node")
	f.BoolVar(&yes, "yes", false, "skip the prompt: confirm that the data of all other nodes is moved aside or lost")
	return cmd
}

func tellContents(o *cmdutil.Options, id string, c backup.Contents) error {
	_, err := fmt.Fprintf(o.Stdout, "%s has %s.\n", id, c)
	if err == nil && c.RefersTo > c.ConfigIndex {
		_, err = fmt.Fprintln(o.Stdout, "Pending deliveries to webhooks created by the missing changes are dropped.")
	}
	if err == nil && c.MissingGroups > 0 {
		_, err = fmt.Fprintf(o.Stdout, "It has no data for %d of the event groups. Events that those groups accepted are lost.\n", c.MissingGroups)
	}
	return err
}

// agree asks whether the old cluster is over.
func agree(ctx context.Context, o *cmdutil.Options) error {
	if _, err := fmt.Fprint(o.Stdout, "Data that only the lost nodes had may be missing: the most recent changes and events, and their attempt records.\n"+
		"A majority of the old nodes that cannot reach the new cluster would keep running as the old cluster.\n"+
		"Are all other nodes stopped, and their data directories moved aside or permanently lost? (yes/no) "); err != nil {
		return err
	}
	short := *o // reads no more than maxAnswer
	short.Stdin = io.LimitReader(o.Stdin, maxAnswer)
	if answer, _ := short.Ask(ctx, "", false); strings.TrimSpace(answer) != "yes" { // without an answer it is no
		return cmdutil.ErrNotConfirmed
	}
	return nil
}

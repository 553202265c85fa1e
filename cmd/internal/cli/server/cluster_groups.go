package server

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

func groupsCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	var wait time.Duration
	var count int
	cmd := &cobra.Command{
		Use: "groups [N]", Short: "List the event groups, or increase their number to N",
		Long: fmt.Sprintf("Event groups are the Raft groups that store events. Each account's new events go to one group, and\n"+
			"the groups' leaders are spread across the nodes. N can be at most %d and cannot be decreased later.\n"+
			"The command returns when the new groups are in use.", model.MaxEventGroups),
		Example: "  belfry cluster groups 4",
		Args: func(cmd *cobra.Command, args []string) (err error) {
			if len(args) > 0 {
				count, err = strconv.Atoi(args[0])
			}
			if err != nil || len(args) > 1 {
				return cmdutil.Usagef("%q takes an optional number of event groups, got %q", cmd.CommandPath(), strings.Join(args, " "))
			}
			return nil
		},
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: r.WithClient(o, func(ctx context.Context, c *client.Client, args []string) (err error) {
			var groups client.EventGroups
			if len(args) == 0 {
				groups, err = c.EventGroups(ctx)
			} else if groups, err = c.SetEventGroups(ctx, count); err == nil && wait > 0 {
				groups, err = awaitGroups(ctx, o, c, count, wait)
			}
			if err != nil {
				return err
			}
			return r.Print(o, groups, func(w *tabwriter.Writer) { groupsTable(w, groups) })
		}),
	}
	cmd.Flags().DurationVar(&wait, "wait", time.Minute, "`DURATION` to wait for the new groups; 0 to return immediately")
	return cmd
}

func groupsTable(w *tabwriter.Writer, groups client.EventGroups) {
	fmt.Fprintln(w, "GROUP\tSTATE\tLEADER\tPENDING\tDEAD LETTERS")
	for _, g := range groups.Groups {
		state := "active"
		if g.Changing {
			state = "changing"
		} else if g.Leader == "" {
			state = "no leader"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%d\n", g.Group, state, cmp.Or(g.Leader, "-"), g.Pending, g.DeadLetters)
	}
}

// awaitGroups waits until count event groups are in use.
func awaitGroups(ctx context.Context, o *cmdutil.Options, c *client.Client, count int, limit time.Duration) (client.EventGroups, error) {
	defer o.Progress("")
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		groups, err := c.EventGroups(ctx)
		if err == nil && groups.Count >= count && !groups.Changing() {
			return groups, nil
		}
		o.Progress("waiting for the new groups")
		if !job.Sleep(ctx, cmdutil.PollInterval) {
			return groups, fmt.Errorf("the cluster has %d event groups, but not all are in use after %s: the change continues once a majority of the nodes is up; see \"belfry cluster nodes\"", count, limit)
		}
	}
}

// stateNames lists the states that have a digest.
func stateNames(ctx context.Context, c *client.Client) ([]string, error) {
	groups, err := c.EventGroups(ctx)
	if err != nil {
		return nil, err
	}
	names := []string{client.GroupConfig, client.GroupEvents}
	for _, g := range groups.Added() {
		names = append(names, g.Group)
	}
	return names, nil
}

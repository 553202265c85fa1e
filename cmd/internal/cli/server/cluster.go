package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/job"
)

// ClusterCommand returns the command "belfry cluster".
func ClusterCommand(o *cmdutil.Options) *cobra.Command {
	cmd := cmdutil.Group(&cobra.Command{
		Use:   "cluster",
		Short: "Manage nodes and master keys, and recover a cluster",
		Long: "Inspect or change the cluster through any of its nodes.\n\n" +
			"Commands that call a node require an API key with the admin:cluster scope, from " + cmdutil.EnvAPIKey + " or\n" +
			"--key-file.",
		Example: cmdutil.Examples("belfry cluster nodes", "belfry cluster drain n2", "belfry cluster master-keys status"),
	})
	// The flags may stand before a command's name. They are not inherited, because a command that works on
	// this machine's files must refuse --url and --context.
	r := &cmdutil.Remote{}
	r.Register(cmd.Flags())
	remote := []*cobra.Command{
		nodesCommand(o, r), tokenCommand(o, r), caCommand(o, r), drainCommand(o, r), undrainCommand(o, r), copiesCommand(o, r),
		removeCommand(o, r), transferCommand(o, r), groupsCommand(o, r), digestsCommand(o, r),
	}
	for _, sub := range remote {
		r.Register(sub.Flags())
		for _, below := range sub.Commands() {
			r.Register(below.Flags())
		}
	}
	cmdutil.Add(cmd, remote...)
	cmdutil.Add(cmd, masterKeysCommand(o), recoverAdminCommand(o), recoverCommand(o))
	return cmd
}

func nodesCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	return &cobra.Command{
		Use: "nodes", Short: "List the nodes with role, state, lag, partitions and disk", Args: cmdutil.NoArgs,
		Example: "  belfry cluster nodes --url http://n1.internal:8600",
		RunE: r.WithClient(o, func(ctx context.Context, c *client.Client, _ []string) error {
			nodes, err := c.Nodes(ctx)
			if err != nil {
				return err
			}
			h, err := c.ClusterHealth(ctx)
			if err != nil {
				return err
			}
			all := map[string]any{"nodes": nodes, "health": h.Nodes, "history": h.History}
			if h.Backups.IntervalSeconds > 0 {
				all["backups"] = h.Backups
			}
			return r.Print(o, all, func(w *tabwriter.Writer) { nodesTable(w, nodes, h) })
		}),
	}
}

func nodesTable(w *tabwriter.Writer, nodes []client.Node, h client.ClusterHealth) {
	fmt.Fprintln(w, "NODE\tROLE\tSTATE\tVERSION\tUP\tPARTITIONS\tBEHIND\tDISK FREE\tAPI")
	of := map[string]client.NodeHealth{}
	for _, n := range h.Nodes {
		of[n.NodeID] = n
	}
	for _, n := range nodes {
		version, up, partitions, behind, free := "-", "-", "-", "-", "-"
		x, known := of[n.NodeID]
		if known {
			version, up = x.Version, (time.Duration(x.UptimeSeconds) * time.Second).String()
			partitions, free = fmt.Sprint(x.Partitions), fmt.Sprintf("%d MiB", x.Disk.FreeBytes>>20)
			var lag uint64
			for _, g := range x.Groups {
				if g.Lag != nil {
					lag, behind = max(lag, *g.Lag), ""
				}
			}
			behind = cmp.Or(behind, fmt.Sprint(lag))
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n", n.NodeID, n.Role, stateOf(n, x, known), version, up, partitions, behind, free, n.APIAddress)
	}
	cmdutil.WriteNodeWarnings(w, h)
	if h.History.State != "" && len(nodes) > 1 {
		fmt.Fprintf(w, "History: %s.\n", copiesState(h.History))
	}
	if h.Backups.IntervalSeconds > 0 {
		fmt.Fprintf(w, "Backups: %s.\n", describeBackupHealth(h.Backups, h.At))
	}
}

// describeBackupHealth says when a scheduled backup last succeeded, and whether the next is overdue.
func describeBackupHealth(h client.BackupHealth, now time.Time) string {
	state := "none has succeeded yet"
	if !h.LastAt.IsZero() {
		state = "the last good one is from " + timeAndAge(h.LastAt, now)
	}
	if h.Overdue {
		return "overdue, " + state
	}
	return state
}

func copiesCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	var wait time.Duration
	cmd := &cobra.Command{
		Use: "copies", Short: "Check that all history is on two nodes",
		Long: "Succeeds if any one node can be replaced without losing history. Run it before you move a node's\n" +
			"data directory aside, and between replacements.",
		Example: "  belfry cluster copies --wait 30m && ./replace.sh n2",
		Args:    cmdutil.NoArgs,
		RunE: r.WithClient(o, func(ctx context.Context, c *client.Client, _ []string) error {
			h, err := c.ClusterHealth(ctx)
			for end := time.Now().Add(wait); err == nil && h.History.State != client.HistoryCopied && time.Now().Before(end); {
				o.Progress("%s", copiesState(h.History))
				if job.Sleep(ctx, min(time.Second, time.Until(end))) {
					h, err = c.ClusterHealth(ctx)
				} else {
					err = ctx.Err()
				}
			}
			o.Progress("")
			if err != nil {
				return err
			}
			if h.History.State != client.HistoryCopied {
				return fmt.Errorf("replacing a node may lose history: %s", copiesState(h.History))
			}
			return r.Print(o, h.History, func(w *tabwriter.Writer) { fmt.Fprintf(w, "History: %s.\n", copiesState(h.History)) })
		}),
	}
	cmd.Flags().DurationVar(&wait, "wait", 0, "`DURATION` to wait for the copies")
	return cmd
}

// copiesState is the state of the history's copies in words.
func copiesState(h client.HistoryHealth) string {
	switch h.State {
	case client.HistoryCopied:
		return "all of it is on two nodes, so any one node can be replaced"
	case client.HistoryCopying:
		if h.UncopiedBytes == 0 {
			return "copies are still being made"
		}
		return fmt.Sprintf("copies are still being made, %d MiB left", (h.UncopiedBytes+1<<20-1)>>20)
	case client.HistoryWaiting:
		return "waiting for " + cmdutil.Escape(strings.Join(h.WaitingFor, ", "))
	case client.HistoryNoCopies:
	}
	return "copies need at least two nodes"
}

// stateOf is the state of a node in a word or two.
func stateOf(n client.Node, h client.NodeHealth, known bool) string {
	switch {
	case !n.Live:
		return "silent"
	case n.Draining:
		return "drained"
	case known && !h.Ready:
		return "not ready"
	case !n.Voter:
		return "no vote"
	}
	return "live"
}

func digestsCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	return &cobra.Command{
		Use: "digests", Short: "Check that all nodes have the same state",
		Long: "Compare checksums of each node's entire state. Nodes at the same log index must have the same\n" +
			"digest. Fails if they differ, or if no two nodes could be compared.",
		Example: "  belfry cluster digests",
		Args:    cmdutil.NoArgs,
		RunE: r.WithClient(o, func(ctx context.Context, c *client.Client, _ []string) error {
			groups, err := stateNames(ctx, c)
			if err != nil {
				return err
			}
			found := map[string]client.Digests{}
			for _, group := range groups {
				if found[group], err = c.Digests(ctx, group, ""); err != nil {
					return err
				}
			}
			errs := []error{r.Print(o, found, func(w *tabwriter.Writer) {
				for _, group := range groups {
					digestsTable(w, group, found[group])
				}
			})}
			for _, group := range groups {
				errs = append(errs, compareDigests(group, found[group]))
			}
			return errors.Join(errs...)
		}),
	}
}

func digestsTable(w *tabwriter.Writer, group string, d client.Digests) {
	for _, x := range d.Digests {
		fmt.Fprintf(w, "%s\t%s\t%d\t%s\n", group, x.NodeID, x.Index, cmp.Or(x.SHA256, x.Error))
	}
	for _, id := range d.Unreachable {
		fmt.Fprintf(w, "%s\t%s\t-\tno response\n", group, id)
	}
	_ = w.Flush() // print has the error too
}

func compareDigests(group string, d client.Digests) error {
	sums, compared := map[uint64]string{}, 0
	differ := false
	for _, x := range d.Digests {
		if x.SHA256 == "" {
			continue
		}
		if other, ok := sums[x.Index]; ok {
			compared++
			differ = differ || other != x.SHA256
		}
		sums[x.Index] = x.SHA256
	}
	switch {
	case differ:
		return fmt.Errorf("nodes at the same index have different states of %s: one of them is damaged", group)
	case compared == 0 && len(d.Digests)+len(d.Unreachable) > 1:
		return fmt.Errorf("no two nodes were at the same index of %s: try again", group)
	}
	return nil
}

func drainCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	var wait time.Duration
	cmd := &cobra.Command{
		Use: "drain NODE", Short: "Move a node's deliveries to the other nodes, for maintenance",
		Long: "The node finishes its requests in flight, then its partitions move to the other nodes. It remains a\n" +
			"member, and stays drained across restarts until you run \"belfry cluster undrain\". The command\n" +
			"returns when the node has no partitions left.",
		Example: "  belfry cluster drain n2 && ssh n2 reboot",
		Args:    cmdutil.ExactArgs(1, "one node ID"), ValidArgsFunction: completeNodes(o, r),
		RunE: r.WithClient(o, func(ctx context.Context, c *client.Client, args []string) error {
			if err := c.DrainNode(ctx, args[0]); err != nil {
				return err
			}
			if wait > 0 {
				if err := awaitEmpty(ctx, o, c, args[0], wait); err != nil {
					return err
				}
			}
			return r.PrintMessage(o, "%s is drained", args[0])
		}),
	}
	cmd.Flags().DurationVar(&wait, "wait", time.Minute, "`DURATION` to wait for the partitions to move; 0 to return immediately")
	return cmd
}

// awaitEmpty waits until the node owns no partition.
func awaitEmpty(ctx context.Context, o *cmdutil.Options, c *client.Client, id string, limit time.Duration) error {
	defer o.Progress("")
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	owned, known := 0, false
	for {
		ps, err := c.Partitions(ctx)
		if err == nil {
			owned, known = len(slices.DeleteFunc(ps, func(p client.Partition) bool { return p.Owner != id })), true
			if owned == 0 {
				return nil
			}
			o.Progress("%d partitions left", owned)
		}
		if !job.Sleep(ctx, cmdutil.PollInterval) {
			if !known {
				return fmt.Errorf("%s is draining, but it is not known whether its partitions have moved: %w", id, err)
			}
			return fmt.Errorf("%s is draining, but still owns %d of its partitions after %s", id, owned, limit)
		}
	}
}

func undrainCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	cmd := nodeCommand(o, r, "undrain NODE", "Let a drained node deliver again", "%s is no longer drained", (*client.Client).UndrainNode)
	cmd.Example = "  belfry cluster undrain n2"
	return cmd
}

func removeCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	cmd := nodeCommand(o, r, "remove NODE", "Permanently remove a node from the cluster", "%s was removed", (*client.Client).RemoveNode)
	cmd.Long = "A running node finishes its requests in flight and then stops. It cannot rejoin with its old data\n" +
		"directory. The command fails while the node has history that no other node has. See\n" +
		"\"belfry cluster copies\"."
	cmd.Example = "  belfry cluster copies --wait 30m && belfry cluster remove n3"
	return cmd
}

// nodeCommand makes a command that does one thing to one node.
func nodeCommand(o *cmdutil.Options, r *cmdutil.Remote, use, short, done string, do func(*client.Client, context.Context, string) error) *cobra.Command {
	return &cobra.Command{
		Use: use, Short: short, Args: cmdutil.ExactArgs(1, "one node ID"), ValidArgsFunction: completeNodes(o, r),
		RunE: r.WithClient(o, func(ctx context.Context, c *client.Client, args []string) error {
			if err := do(c, ctx, args[0]); err != nil {
				return err
			}
			return r.PrintMessage(o, done, args[0])
		}),
	}
}

func transferCommand(o *cmdutil.Options, r *cmdutil.Remote) *cobra.Command {
	return &cobra.Command{
		Use: "transfer", Short: "Transfer leadership to another node", Args: cmdutil.NoArgs,
		Example: "  belfry cluster transfer",
		RunE: r.WithClient(o, func(ctx context.Context, c *client.Client, _ []string) error {
			if err := c.TransferLeadership(ctx); err != nil {
				return err
			}
			return r.PrintMessage(o, "leadership was transferred")
		}),
	}
}

// completeNodes offers the members of the cluster, and prints no errors: a message would end up in the command line.
func completeNodes(o *cmdutil.Options, r *cmdutil.Remote) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(cmd.Context(), cmdutil.CompletionTimeout)
		defer cancel()
		var ids []string
		if c, err := r.Client(o); err == nil && len(args) == 0 {
			nodes, _ := c.Nodes(ctx) // without a response there are no IDs
			for _, n := range nodes {
				ids = append(ids, n.NodeID)
			}
		}
		return ids, cobra.ShellCompDirectiveNoFileComp
	}
}

package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/seal"
)

func addKeyCommand(o *cmdutil.Options) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "add",
		Short: "Add a new master key to a master key file",
		Long: "Append a new key to the file and keep the existing ones. Do this once, on one machine, then copy the\n" +
			"file to all nodes. They load it automatically. The new key is used after you run\n" +
			"\"belfry cluster master-keys rotate\".",
		Example: "  belfry cluster master-keys add --file /etc/belfry/master.keys",
		Args:    cmdutil.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if file == "" {
				return cmdutil.Usagef("--file is required: specify the master key file")
			}
			number, err := seal.AddKey(file)
			if errors.Is(err, fs.ErrNotExist) {
				return cmdutil.Usagef("--file: %w; use \"belfry cluster master-keys create\" to create one", err)
			}
			if err != nil {
				return fmt.Errorf("--file: %w", err)
			}
			_, err = fmt.Fprintf(o.Stdout, "added master key %d to %s; copy the file to every node and to your backup of it, then run \"belfry cluster master-keys rotate\"\n", number, file)
			return err
		},
	}
	cmd.Flags().StringVar(&file, "file", "", "master key `FILE` to change")
	return cmd
}

func keyStatusCommand(o *cmdutil.Options) *cobra.Command {
	r := &cmdutil.Remote{}
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show which master keys the nodes have and which are needed",
		Long: "List each node's master keys by number, and how many accounts need each key.\n\n" +
			"Requires an API key with the admin:cluster scope, from " + cmdutil.EnvAPIKey + " or --key-file.",
		Example: "  belfry cluster master-keys status",
		Args:    cmdutil.NoArgs,
		RunE: r.WithClient(o, func(ctx context.Context, c *client.Client, _ []string) error {
			st, err := c.MasterKeys(ctx)
			if err != nil {
				return err
			}
			if err := r.Print(o, st, func(w *tabwriter.Writer) { masterKeysTable(w, st) }); err != nil {
				return err
			}
			if len(st.Damaged) > 0 {
				return fmt.Errorf("cannot decrypt the data keys of these accounts: %s", strings.Join(st.Damaged, ", "))
			}
			return nil
		}),
	}
	r.Register(cmd.Flags())
	return cmd
}

func masterKeysTable(w *tabwriter.Writer, st client.MasterKeys) {
	fmt.Fprintln(w, "NODE\tMASTER KEYS\tPROBLEM")
	checks := map[uint32]string{}
	var all []uint32
	for _, n := range st.Nodes {
		var keys []string
		for _, k := range n.Keys {
			text := fmt.Sprint(k.Number)
			if other, ok := checks[k.Number]; ok && other != k.Check {
				text += " (differs from the key on " + st.Nodes[0].NodeID + ")"
			} else if !ok {
				checks[k.Number] = k.Check
				all = append(all, k.Number)
			}
			keys = append(keys, text)
		}
		fmt.Fprintf(w, "%s\t%s\t%s\n", n.NodeID, strings.Join(keys, ", "), n.Problem)
	}
	for _, id := range st.Unreachable {
		fmt.Fprintf(w, "%s\t-\tno response\n", id)
	}
	_ = w.Flush() // print has the error too
	fmt.Fprintln(w, "\nKEY\tACCOUNTS\tSTATE")
	accounts := map[uint32]int{}
	for _, u := range st.Accounts {
		accounts[u.Number] = u.Accounts
		if _, known := checks[u.Number]; !known {
			all = append(all, u.Number)
		}
	}
	slices.Sort(all)
	for _, number := range all {
		state := "not needed: can be removed from the files"
		switch {
		case number == st.InUse:
			state = "in use"
		case accounts[number] > 0:
			state = "needed"
		case number > st.InUse:
			state = "new: run \"belfry cluster master-keys rotate\" when every node has it"
		}
		fmt.Fprintf(w, "%d\t%d\t%s\n", number, accounts[number], state)
	}
}

func rotateKeysCommand(o *cmdutil.Options) *cobra.Command {
	var wait time.Duration
	r := &cmdutil.Remote{}
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Switch the cluster to the newest master key",
		Long: "Re-encrypt the data keys of all accounts with the newest master key, without downtime. Every node\n" +
			"must have that key in its file; otherwise nothing changes and the error names the node. Stored\n" +
			"secrets, API keys and sessions stay valid. Afterwards you can remove the old key from the files.\n\n" +
			"Requires an API key with the admin:cluster scope, from " + cmdutil.EnvAPIKey + " or --key-file.",
		Example: "  belfry cluster master-keys add --file /etc/belfry/master.keys    # then copy the file to the other nodes\n  belfry cluster master-keys rotate",
		Args:    cmdutil.NoArgs,
		RunE: r.WithClient(o, func(ctx context.Context, c *client.Client, _ []string) error {
			before, err := c.MasterKeys(ctx)
			if err != nil {
				return err
			}
			if err := c.RotateMasterKey(ctx); err != nil {
				return err
			}
			st, err := awaitRewrapped(ctx, c, wait)
			if err != nil {
				return err
			}
			if st.InUse == before.InUse {
				return r.PrintMessage(o, "master key %d is the newest and already in use; \"belfry cluster master-keys add\" creates a new one", st.InUse)
			}
			return r.PrintMessage(o, "master key %d is in use and no account needs an older one: you can remove older keys from the file on every node", st.InUse)
		}),
	}
	r.Register(cmd.Flags())
	cmd.Flags().DurationVar(&wait, "wait", time.Minute, "`DURATION` to wait for all accounts to switch")
	return cmd
}

// awaitRewrapped waits until no account needs an older key than the one in use.
func awaitRewrapped(ctx context.Context, c *client.Client, limit time.Duration) (client.MasterKeys, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		st, err := c.MasterKeys(ctx)
		left := 0
		for _, u := range st.Accounts {
			if u.Number < st.InUse {
				left += u.Accounts
			}
		}
		if err == nil && left <= len(st.Damaged) {
			return st, nil
		}
		if !job.Sleep(ctx, cmdutil.PollInterval) {
			if err != nil {
				return st, fmt.Errorf("the new master key is in use, but it is not known whether all accounts use it yet: %w", err)
			}
			return st, fmt.Errorf("master key %d is in use, but %d accounts still need an older one after %s; they switch automatically, see \"belfry cluster master-keys status\"", st.InUse, left, limit)
		}
	}
}

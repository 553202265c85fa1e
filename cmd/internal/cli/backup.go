package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"
)

// backupTime is how long a backup may take to arrive.
const backupTime = 15 * time.Minute

// RestoreOptions say what becomes of a backup: the first node of a new cluster.
type RestoreOptions struct {
	Backup, NodeID, DataDir, PeerAddress string
	// MasterKeyFile, unless it is empty, must open the secrets of the backup.
	MasterKeyFile string
}

func backupCommand(o *Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "backup",
		Short: "Save, check and restore the configuration of a cluster, and its events",
		Long: "A backup has all accounts, keys, users, subscriptions, profiles, security settings, certificates and audit logs\n" +
			"as of one moment. Secrets are in it as they are stored, sealed: to use them takes the master key file, which is\n" +
			"not in it. Pending events, dead letters and event ids are in it only with \"save --events\".",
		Args: noCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(saveCommand(o), checkCommand(o), restoreCommand(o))
	return cmd
}

func saveCommand(o *Options) *cobra.Command {
	var out string
	var stale, events bool
	r := &remote{}
	cmd := &cobra.Command{
		Use:   "save",
		Short: "Download a backup from a running cluster, and check it",
		Long: "Download a backup through any node. The API key needs the scope admin:cluster; it comes from " + envAPIKey + "\n" +
			"or --key-file. The file is there when it is whole and checked, or not at all.",
		Example: "  belfry backup save --out belfry-$(date +%F).backup",
		Args:    noCommand,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if out == "" {
				return usage("--out is required: name the file to write")
			}
			c, err := r.client(o)
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), backupTime)
			defer cancel()
			download := c.Backup
			if events {
				download = c.BackupEvents
			}
			return save(o, r, out, func(f *os.File) error {
				defer o.progress("")
				return download(ctx, stale, &progressWriter{o: o, to: f})
			})
		},
	}
	r.register(cmd.Flags())
	cmd.Flags().StringVar(&out, "out", "", "`FILE` to write; it must not exist")
	cmd.Flags().BoolVar(&events, "events", false, "include pending deliveries, dead letters and event ids; requires the scopes events:read and admin:accounts")
	cmd.Flags().BoolVar(&stale, "stale", false, "accept the state of this node even without a quorum")
	return cmd
}

// save downloads beside the file, checks what came, and gives it its name.
func save(o *Options, r *remote, out string, download func(*os.File) error) (err error) {
	if _, err := os.Lstat(out); err == nil {
		return usage("--out %s exists already and is not overwritten: choose another name", out)
	}
	part := out + ".part"
	f, err := os.OpenFile(part, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) //nolint:gosec // the path is the caller's own argument
	if err != nil {
		return fmt.Errorf("--out: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.Remove(part))
		}
	}()
	err = download(f)
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	c, err := o.CheckBackup(part)
	if err != nil {
		return fmt.Errorf("the backup is incomplete: %w", err)
	}
	if err := os.Rename(part, out); err != nil {
		return fmt.Errorf("--out: %w", err)
	}
	return r.done(o, "wrote %s: %s; keep it separate from the master key file", out, c)
}

func checkCommand(o *Options) *cobra.Command {
	return &cobra.Command{
		Use: "verify FILE", Short: "Check that a backup is complete",
		Args: takes(1, "one file name"),
		RunE: func(_ *cobra.Command, args []string) error {
			c, err := o.CheckBackup(args[0])
			if err != nil {
				return fmt.Errorf("%s: %w", args[0], err)
			}
			_, err = fmt.Fprintf(o.Stdout, "%s is complete: %s\n", args[0], c)
			return err
		},
	}
}

func restoreCommand(o *Options) *cobra.Command {
	var r RestoreOptions
	cmd := &cobra.Command{
		Use:   "restore",
		Short: "Create the first node of a new cluster from a backup",
		Long: "Check a backup and make an empty data directory that of a node which has its configuration. Then start that node\n" +
			"with the same --node-id and --data-dir, with --bootstrap and the master key file of the old cluster, and let\n" +
			"further nodes join it. Without events in the backup nothing is owed then; with them, what was delivered since is\n" +
			"delivered again.",
		Example: "  belfry backup restore --file belfry.backup --node-id n1 --data-dir /var/lib/belfry --peer-addr 10.0.0.1:8700 --master-key-file /etc/belfry/master.keys",
		Args:    noCommand,
		RunE: func(*cobra.Command, []string) error {
			for _, f := range []struct{ name, value string }{{"file", r.Backup}, {"node-id", r.NodeID}, {"data-dir", r.DataDir}, {"peer-addr", r.PeerAddress}} {
				if f.value == "" {
					return usage("--%s is required", f.name)
				}
			}
			c, err := o.Restore(r)
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(o.Stdout, "%s has %s; start %s with --bootstrap and the master key file of the old cluster\n", r.DataDir, c, r.NodeID)
			return err
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.StringVar(&r.Backup, "file", "", "`FILE` of the backup")
	f.StringVar(&r.NodeID, "node-id", "", "`ID` that the node will be started with")
	f.StringVar(&r.DataDir, "data-dir", "", "`DIR`ectory to make; empty or not there")
	f.StringVar(&r.PeerAddress, "peer-addr", "", "`HOST:PORT` at which other nodes will reach the node")
	f.StringVar(&r.MasterKeyFile, "master-key-file", "", "`FILE` that the node will be started with: refuse a backup whose secrets it does not open")
	return cmd
}

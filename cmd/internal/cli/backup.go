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
	return group(&cobra.Command{
		Use:   "backup",
		Short: "Save, verify and restore backups",
		Long: "A backup is a snapshot of all accounts, API keys, users, subscriptions, profiles, authentication\n" +
			"settings, certificates and audit logs. Secrets stay encrypted. To read them you need the master key\n" +
			"file, which is not part of the backup.\n\n" +
			"Pending deliveries, dead letters and event IDs are included only with \"save --events\".",
	}, saveCommand(o), checkCommand(o), restoreCommand(o))
}

func saveCommand(o *Options) *cobra.Command {
	var out string
	var stale, events bool
	r := &remote{}
	cmd := &cobra.Command{
		Use:   "save",
		Short: "Download and verify a backup",
		Long: "Download a backup from any node. The file is created only if the backup is complete and verified.\n\n" +
			"Requires an API key with the admin:cluster scope, from " + envAPIKey + " or --key-file.",
		Example: "  belfry backup save --out belfry-$(date +%F).backup",
		Args:    noCommand,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if out == "" {
				return usage("--out is required: specify the file to write")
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
	cmd.Flags().BoolVar(&events, "events", false, "include pending deliveries, dead letters and event IDs; requires the events:read and admin:accounts scopes")
	cmd.Flags().BoolVar(&stale, "stale", false, "back up this node's state even without a quorum")
	return cmd
}

// save downloads beside the file, checks what came, and gives it its name.
func save(o *Options, r *remote, out string, download func(*os.File) error) (err error) {
	if _, err := os.Lstat(out); err == nil {
		return usage("--out %s already exists: choose another name", out)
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
		Long: "Verify a backup and restore it into an empty data directory. Then start the node with the same\n" +
			"--node-id and --data-dir, with --bootstrap, and with the master key file of the old cluster. Other\n" +
			"nodes can then join it.\n\n" +
			"If the backup has no events, the new cluster starts with no pending deliveries. If it has events,\n" +
			"those delivered after the backup was taken are delivered again.",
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
	f.StringVar(&r.Backup, "file", "", "backup `FILE` to restore")
	f.StringVar(&r.NodeID, "node-id", "", "`ID` of the new node")
	f.StringVar(&r.DataDir, "data-dir", "", "data `DIR` to create; must be empty or not exist")
	f.StringVar(&r.PeerAddress, "peer-addr", "", "`HOST:PORT` at which other nodes will reach the node")
	f.StringVar(&r.MasterKeyFile, "master-key-file", "", "master key `FILE` of the new node; the restore fails if it cannot decrypt the backup's secrets")
	return cmd
}

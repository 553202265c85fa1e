package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// backupTime is how long a backup may take to arrive.
const backupTime = 15 * time.Minute

// BackupCommand returns the command "belfry backup".
func BackupCommand(o *cmdutil.Options) *cobra.Command {
	return cmdutil.Group(&cobra.Command{
		Use:   "backup",
		Short: "Save, verify and restore backups",
		Long: "A backup is a snapshot of all accounts, API keys, users, subscriptions, profiles, authentication\n" +
			"settings, certificates and audit logs. Secrets stay encrypted. To read them you need the master key\n" +
			"file, which is not part of the backup.\n\n" +
			"It also has the pending deliveries, dead letters and event IDs, unless you use \"save --events=false\".\n\n" +
			"For scheduled backups, start the nodes with --backup-to.",
		Example: cmdutil.Examples("belfry backup save --out backups/", "belfry backup verify backups/"),
	}, saveCommand(o), checkCommand(o), restoreCommand(o))
}

func saveCommand(o *cmdutil.Options) *cobra.Command {
	var out string
	var stale, events bool
	r := &cmdutil.Remote{}
	cmd := &cobra.Command{
		Use:   "save",
		Short: "Download and verify a backup",
		Long: "Download a backup from any node. The file is created only if the backup is complete and verified.\n" +
			"In a directory, or below a prefix that ends in a slash, it gets a name with date and time.\n" +
			"A bucket's credentials, region and endpoint come from the AWS variables, files or role.\n\n" +
			"Requires an API key with the admin:cluster scope, from " + cmdutil.EnvAPIKey + " or --key-file. The events\n" +
			"also require events:read and admin:accounts.",
		Example: "  belfry backup save --out belfry-$(date +%F).backup\n  belfry backup save --out s3://my-bucket/belfry/",
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if out == "" {
				return cmdutil.Usagef("--out is required: specify the file to write")
			}
			c, err := r.Client(o)
			if err != nil {
				return err
			}
			place, err := backup.Open("--out", out)
			if err != nil {
				return cmdutil.Usagef("%v", err)
			}
			defer place.Close()
			download := c.Backup
			if !events {
				download = c.BackupWithoutEvents
			}
			var contents backup.Contents
			where, err := place.Save(cmd.Context(), backup.Source{
				Write: func(w io.Writer) error {
					ctx, cancel := context.WithTimeout(cmd.Context(), backupTime)
					defer cancel()
					defer o.Progress("")
					return download(ctx, stale, &progressWriter{o: o, to: w})
				},
				Check: func(path string) (founded time.Time, err error) {
					contents, err = o.CheckBackup(path)
					return contents.Founded, err
				},
			})
			if errors.Is(err, fs.ErrExist) {
				return cmdutil.Usagef("%v", err)
			} else if err != nil {
				return err
			}
			return r.PrintMessage(o, "wrote %s: %s; keep it separate from the master key file", where, contents)
		},
	}
	r.Register(cmd.Flags())
	cmd.Flags().StringVar(&out, "out", "", "`FILE` or s3://BUCKET/KEY to write, which must not exist; or a directory or s3://BUCKET/PREFIX/")
	cmd.Flags().BoolVar(&events, "events", true, "include pending deliveries, dead letters and event IDs; --events=false leaves them out")
	cmd.Flags().BoolVar(&stale, "stale", false, "back up this node's state even without a quorum")
	return cmd
}

// readBackup calls use with the path of a local file that holds the backup at location. It returns which
// backup was found there, and the contents that use has read.
func readBackup(ctx context.Context, o *cmdutil.Options, setting, location string, use func(path string) (backup.Contents, error)) (found backup.Found, c backup.Contents, err error) {
	place, err := backup.Open(setting, location)
	if err != nil {
		return found, c, cmdutil.Usagef("%v", err)
	}
	defer place.Close()
	check := func(path string) error {
		_, err := o.CheckBackup(path)
		return err
	}
	found, err = place.Read(ctx, check, func(path string) (err error) {
		c, err = use(path)
		return err
	})
	if err == nil && strings.HasPrefix(found.Where, "s3://") && filepath.Ext(found.Where) == "" {
		// A prefix without a pointer file can be hidden by a file of its name, without a trace.
		fmt.Fprintf(o.Stderr, "warning: %s was read as one file, not as a prefix: check the backup's time. If --backup-to has this URL, the file may hide newer backups: move it to another key and try again\n", found.Where)
	}
	return found, c, err
}

// describeBackup returns lines that say when a backup was taken and whether it is of a drill, so that the
// operator can tell whether it is the right one.
func describeBackup(found backup.Found, c backup.Contents, now time.Time) string {
	text := "the backup does not say when it was taken"
	if !c.Taken.IsZero() {
		text = "the backup was taken at " + timeAndAge(c.Taken, now)
	} else if !found.Stored.IsZero() {
		text += "; its file is from " + timeAndAge(found.Stored, now)
	}
	if c.Drill {
		text += "\nit is the backup of a drill, and can only become a drill again"
	}
	return text
}

func timeAndAge(at, now time.Time) string {
	const day = 24 * time.Hour
	age := now.Sub(at).Round(time.Second)
	words := age.String() + " ago"
	if age < 0 {
		words = age.Abs().String() + " in the future"
	} else if age >= 2*day {
		words = fmt.Sprintf("%d days ago", age/day)
	}
	return fmt.Sprintf("%s (%s)", at.UTC().Format(time.RFC3339), words)
}

func checkCommand(o *cmdutil.Options) *cobra.Command {
	return &cobra.Command{
		Use: "verify FILE", Short: "Check that a backup is complete",
		Long: "Check that a backup is complete. FILE may be s3://BUCKET/KEY. A directory or a prefix in a bucket\n" +
			"stands for its newest backup. The output includes the backup's time and age.",
		Example: cmdutil.Examples("belfry backup verify belfry.backup", "belfry backup verify s3://my-bucket/belfry/"),
		Args:    cmdutil.ExactArgs(1, "one file name"),
		RunE: func(cmd *cobra.Command, args []string) error {
			found, c, err := readBackup(cmd.Context(), o, "the backup", args[0], func(path string) (backup.Contents, error) {
				c, err := o.CheckBackup(path)
				if err != nil {
					return c, fmt.Errorf("%s: %w", path, err)
				}
				return c, nil
			})
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(o.Stdout, "%s is complete: %s\n%s\n", found.Where, c, describeBackup(found, c, time.Now()))
			return err
		},
	}
}

func restoreCommand(o *cmdutil.Options) *cobra.Command {
	var r backup.RestoreOptions
	var yes bool
	cmd := &cobra.Command{
		Use:   "restore",
		Short: "Create the first node of a new cluster from a backup",
		Long: "Verify a backup and restore it into an empty data directory. Then start the node with the same\n" +
			"--node-id and --data-dir, with --bootstrap, and with the master key file of the old cluster. Remove\n" +
			"--bootstrap again when other nodes join it.\n\n" +
			"If the backup has no events, the new cluster starts with no pending deliveries. If it has events,\n" +
			"those delivered after the backup was taken are delivered again.\n\n" +
			"To practise, add --drill. Without it, the new cluster sends events to your customers and uses up\n" +
			"their refresh tokens, so on a terminal the command asks whether the old one is stopped for good.",
		Example: "  belfry backup restore --file belfry.backup --node-id n1 --data-dir /var/lib/belfry --peer-addr 10.0.0.1:8700 --master-key-file /etc/belfry/master.keys",
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			for _, f := range []struct{ name, value string }{{"file", r.Backup}, {"node-id", r.NodeID}, {"data-dir", r.DataDir}, {"peer-addr", r.PeerAddress}} {
				if f.value == "" {
					return cmdutil.Usagef("--%s is required", f.name)
				}
			}
			if o.Terminal && !r.Drill && !yes {
				if err := confirmStopped(cmd.Context(), o); err != nil {
					return err
				}
			}
			found, c, err := readBackup(cmd.Context(), o, "--file", r.Backup, func(path string) (backup.Contents, error) {
				local := r
				local.Backup = path
				return o.Restore(local)
			})
			if err != nil {
				return err
			}
			if found.Where != r.Backup {
				fmt.Fprintln(o.Stdout, "restored "+found.Where)
			}
			fmt.Fprintln(o.Stdout, describeBackup(found, c, time.Now()))
			if r.Drill || c.Drill {
				fmt.Fprintln(o.Stdout, "the new cluster is a drill for good: it sends nothing to webhooks, token endpoints, the archive or the backup store")
			}
			flags := "--bootstrap"
			if c.AutoTLS {
				flags += " --auto-tls"
			}
			_, err = fmt.Fprintf(o.Stdout, "%s has %s; start %s with %s and the master key file of the old cluster\n", r.DataDir, c, r.NodeID, flags)
			return err
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.StringVar(&r.Backup, "file", "", "backup `FILE` or s3://BUCKET/KEY to restore; a directory or a prefix stands for its newest backup")
	f.StringVar(&r.NodeID, "node-id", "", "`ID` of the new node")
	f.StringVar(&r.DataDir, "data-dir", "", "data `DIR` to create; must be empty or not exist")
	f.StringVar(&r.PeerAddress, "peer-addr", "", "`HOST:PORT` at which other nodes will reach the node")
	f.StringVar(&r.MasterKeyFile, "master-key-file", "", "master key `FILE` of the new node; the restore fails if it cannot decrypt the backup's secrets")
	f.BoolVar(&r.Drill, "drill", false, "create a practice cluster that never connects to webhooks, token endpoints, the archive or the backup store; cannot be undone")
	f.BoolVar(&yes, "yes", false, "confirm that the old cluster is stopped for good, without a prompt")
	return cmd
}

// confirmStopped asks before a restore creates a cluster that delivers.
func confirmStopped(ctx context.Context, o *cmdutil.Options) error {
	if !o.Confirm(ctx, "The new cluster will send events to your customers and use up their refresh tokens.\nIs the old cluster stopped for good?") {
		return errors.New("nothing was restored: stop the old cluster first, or practise with --drill")
	}
	return nil
}

// progressWriter shows how much was written.
type progressWriter struct {
	o    *cmdutil.Options
	to   io.Writer
	n    int64
	told time.Time
}

func (w *progressWriter) Write(b []byte) (int, error) {
	n, err := w.to.Write(b)
	w.n += int64(n)
	if time.Since(w.told) > cmdutil.ProgressInterval {
		w.told = time.Now()
		w.o.Progress("%d MiB", w.n>>20)
	}
	return n, err
}

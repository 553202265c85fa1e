package node

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/cmd/internal/node/autobackup"
	"example.com/belfry/cmd/internal/node/datadir"
)

// backupFile stores the time of the last scheduled backup. backupScratch is the directory of the backup in
// progress.
const backupFile, backupScratch = "backup.json", "backup.tmp"

// openBackups starts the schedule of backups, if there is one.
func (n *Node) openBackups() error {
	scratch := filepath.Join(n.cfg.DataDir, backupScratch)
	_, absent := os.Lstat(scratch)
	if err := os.RemoveAll(scratch); err != nil || n.cfg.BackupTo == "" || n.identity.Drill() {
		return err
	}
	place, err := backup.OpenFolder("--backup-to", n.cfg.BackupTo)
	if err != nil {
		return err
	}
	n.closers.add("backup connections", func(context.Context) error { place.Close(); return nil })
	log := n.log.Named("backup")
	job := autobackup.Job{
		Place: place, Keep: n.cfg.BackupKeep, Scratch: scratch, Spare: n.dataDir().Spare, Write: n.writeBackup, Now: n.cluster.Now, Logger: log,
		Check: func(ctx context.Context, path, dir string) (time.Time, error) {
			c, err := datadir.CheckBackup(ctx, path, dir)
			return c.Founded, err
		},
	}
	n.backups = autobackup.New(autobackup.Options{
		NodeID: n.cfg.NodeID, Path: filepath.Join(n.cfg.DataDir, backupFile), To: place.String(), Events: n.cfg.BackupEvents, Interval: n.cfg.BackupInterval,
		Crashed: absent == nil,
		Now:     n.cluster.Now,
		Ready:   func(ctx context.Context) error { return errors.Join(n.bootstrapped(ctx), n.cluster.Ready(ctx)) },
		Take:    job.Take, Caller: n.cluster.Caller(), Peers: n.members.others, Logger: log, Registerer: n.identity.MetricsUnlessDrill(n.reg),
	})
	n.handle(n.backups.Handlers())
	log.Info("backups are scheduled", "to", place.String(), "interval", n.cfg.BackupInterval.String(), "events", n.cfg.BackupEvents)
	n.run("scheduled backups", n.identity.UnlessDrill(n.backups.Run))
	return nil
}

// writeBackup writes a backup that includes every acknowledged change.
func (n *Node) writeBackup(ctx context.Context, w io.Writer) error {
	if err := n.members.Linearize(ctx); err != nil {
		return err
	}
	backups := datadir.Backups{Store: n.store, Outbox: n.outboxes, Now: n.cluster.Now}
	if !n.cfg.BackupEvents {
		_, err := backups.Backup(ctx, w)
		return err
	}
	if err := autobackup.CheckMemory(Memory()); err != nil {
		return err
	}
	for group := range n.outboxes.Stores() {
		if err := n.members.catchUpEvents(ctx, group); err != nil {
			return err
		}
	}
	_, err := backups.BackupEvents(ctx, n.members.Linearize, w)
	return err
}

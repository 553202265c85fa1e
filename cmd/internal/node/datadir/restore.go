package datadir

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// lostAndFound is the directory that a new file system has in its root.
const lostAndFound = "lost+found"

// Restore makes an empty data directory one of the first node of a new cluster
// that has what is in a backup. The backup is checked first, and the directory is
// left as it was when that fails. Without events in it, the node must be started
// with --bootstrap, which makes their raft group.
func Restore(o backup.RestoreOptions) (c backup.Contents, err error) {
	var keys *seal.Ring
	if o.MasterKeyFile != "" {
		if keys, err = seal.LoadRing(o.MasterKeyFile); err != nil {
			return c, fmt.Errorf("--master-key-file: %w", err)
		}
	}
	several := false
	if c, err = readBackup(context.Background(), o.Backup, os.TempDir(), func(v model.View) error {
		several = v.EventGroups().Count() > 1
		if keys == nil {
			return nil
		}
		if err := keys.Fit(dataKeys(v)).Err(); err != nil {
			return fmt.Errorf("--master-key-file %s does not match the backup: %w; use the master key file of the cluster that made the backup", o.MasterKeyFile, err)
		}
		return nil
	}); err != nil {
		return backup.Contents{}, fmt.Errorf("%s: %w", o.Backup, err)
	}
	switch entries, err := os.ReadDir(o.DataDir); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return backup.Contents{}, fmt.Errorf("--data-dir: %w", err)
	default:
		for _, e := range entries {
			if e.Name() != seal.RingFile && e.Name() != lostAndFound {
				return backup.Contents{}, fmt.Errorf("--data-dir %s is not empty: a backup is restored to a new node only", o.DataDir)
			}
		}
	}
	if err := os.MkdirAll(o.DataDir, 0o700); err != nil {
		return backup.Contents{}, fmt.Errorf("--data-dir: %w", err)
	}
	seed := cluster.SeedOptions{NodeID: o.NodeID, DataDir: o.DataDir, PeerAddress: o.PeerAddress}
	if err := errors.Join(fillRestored(o, seed, c, several), noteNoHistory(o)); err != nil {
		err = fmt.Errorf("%w; before the next try, delete what this one has written to %s, which is all but %s", backupError{err}, o.DataDir, seal.RingFile)
		return backup.Contents{}, withRemedy(err, "--data-dir", o.DataDir, "try again")
	}
	return c, nil
}

// noteNoHistory has answers about the time before the restore say that they are incomplete.
func noteNoHistory(o backup.RestoreOptions) error {
	for _, file := range []string{AttemptsFile, UnmatchedFile} {
		l, err := history.Open(history.Options{Path: filepath.Join(o.DataDir, file)})
		if err != nil {
			return err
		}
		l.AddLosses(history.Loss{Gap: event.Gap{Reason: event.GapRestored, To: time.Now().UTC()}})
		if err := l.Close(); err != nil {
			return err
		}
	}
	return nil
}

// dataKeys are those of all accounts of a view.
func dataKeys(v model.View) iter.Seq2[string, model.Sealed] {
	return func(yield func(string, model.Sealed) bool) {
		for a := range v.Accounts() {
			if !yield(a.ID, a.DataKey) {
				return
			}
		}
	}
}

// fillRestored makes the raft groups that the backup has. If its configuration has several
// event groups, it makes them in any case: their founders were of the old cluster.
func fillRestored(o backup.RestoreOptions, seed cluster.SeedOptions, c backup.Contents, several bool) (err error) {
	f, groups, err := openBackup(o.Backup)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	id := fsm.Identity{ID: rand.Text(), RestoredAt: time.Now(), Drill: o.Drill}
	if groups > 0 || several {
		s, err := restoreStates(f, groups, o.DataDir)
		if err != nil {
			return err
		}
		if err := fsm.MarkRestored(s.config, id); err != nil {
			return errors.Join(err, s.close())
		}
		return s.found(founding{seed: seed, now: id.RestoredAt})
	}
	store, err := fsm.Open(fsm.Options{Path: filepath.Join(o.DataDir, ConfigFile), Offline: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	if err := store.Restore(io.NopCloser(f)); err != nil {
		return err
	}
	if err := fsm.MarkRestored(store, id); err != nil {
		return err
	}
	return cluster.Seed(seed, GroupConfig, c.ConfigIndex, func(w io.Writer) error {
		_, err := store.Backup(context.Background(), w)
		return err
	})
}

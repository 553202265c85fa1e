package datadir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cluster"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/job"
)

// StatsFile holds the statistics of the whole cluster. A recovery keeps it; no backup has it.
const StatsFile = "stats.log"

// HoldersSuffix ends the name of the file that says which members have which segments of a
// history log. A recovery keeps it, to tell what is lost with them.
const HoldersSuffix = ".holders"

// readyPause is the time between two checks whether the node is a ready member.
const readyPause = 100 * time.Millisecond

// RejoinUnless is the file of --rejoin-unless, or empty. It distinguishes a process
// manager's restart of a node that was just removed, which must stay out, from a start
// in a new place, such as the pod of a set that was scaled up again.
type RejoinUnless string

// Prepare turns a removed node into a new one, unless the file exists.
func (file RejoinUnless) Prepare(dataDir string, log hclog.Logger) error {
	if file == "" {
		return nil
	}
	switch there, err := exists(string(file)); {
	case err != nil:
		return fmt.Errorf("--rejoin-unless: %w", err)
	case there:
		return nil
	}
	forgot, err := forgetRemoved(dataDir)
	if forgot {
		log.Info("this node was removed from the cluster; it has deleted its old data and joins as a new one")
	}
	return err
}

// Run creates the file as soon as the node is a ready member, and returns when ctx ends.
// A node that was removed while it was down never becomes ready.
func (file RejoinUnless) Run(ctx context.Context, ready func(context.Context) error) error {
	if job.Retry(ctx, readyPause, ready) == nil {
		if err := datafile.Write(string(file), nil); err != nil {
			return fmt.Errorf("create the file: %w; choose a path in a directory that the node can write to", err)
		}
	}
	<-ctx.Done()
	return nil
}

// forgetRemoved deletes what a removed node has of its cluster, so that it starts like a
// new one, and reports whether it did. It leaves every other directory as it is. The mark of the
// removal goes last, so no node starts on what an interruption leaves.
func forgetRemoved(dir string) (bool, error) {
	mark, removed := cluster.RemovalMark(dir)
	if !removed {
		return false, nil
	}
	var err error
	for _, pattern := range append([]string{"raft", StatsFile + "*", "*" + HoldersSuffix}, exchanged...) {
		names, globErr := fs.Glob(os.DirFS(dir), pattern)
		err = errors.Join(err, globErr)
		for _, name := range names {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, name)))
		}
	}
	if err = errors.Join(err, datafile.SyncDir(dir)); err == nil {
		err = errors.Join(os.Remove(mark), datafile.SyncDir(dir))
	}
	if err != nil {
		return false, fmt.Errorf("--data-dir: delete the data of the removed node: %w", err)
	}
	return true, nil
}

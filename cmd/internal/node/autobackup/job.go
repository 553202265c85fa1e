package autobackup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/metrics"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cmd/internal/backup"
)

const (
	// spaceStep is how many bytes are written between two checks of the free disk space.
	spaceStep = 1 << 20
	// checkFactor is the disk space that verifying a backup needs, as a multiple of the backup's size.
	checkFactor = 2
	// checkMemory is the memory that verifying a backup needs beside the backlog, for transactions and garbage.
	checkMemory = 64 << 20
)

// Job takes one scheduled backup.
type Job struct {
	Place *backup.Place
	// Keep is how many scheduled backups stay in a folder.
	Keep int
	// Scratch is a directory that exists only while a backup is taken. Spare returns how many
	// bytes may still be written to its file system.
	Scratch string
	Spare   func() int64
	// Write writes a backup, and Check verifies its file with temporary files in dir.
	Write  func(context.Context, io.Writer) error
	Check  func(ctx context.Context, path, dir string) (founded time.Time, err error)
	Logger hclog.Logger
	// Now is the cluster's time; nil: time.Now.
	Now func() time.Time
}

// Take writes, verifies and stores a backup, deletes old ones, and returns the new backup's location. It
// implements Options.Take.
func (j Job) Take(ctx context.Context) (string, error) {
	if j.Now == nil {
		j.Now = time.Now
	}
	if err := os.MkdirAll(j.Scratch, 0o700); err != nil {
		return "", err
	}
	where, err := j.Place.Save(ctx, backup.Source{
		Scratch: j.Scratch, Scheduled: true, At: j.Now(),
		Write: func(w io.Writer) error { return j.Write(ctx, &diskLimitWriter{to: w, spare: j.Spare}) },
		Check: func(path string) (time.Time, error) { return j.Check(ctx, path, j.Scratch) },
	})
	left := os.RemoveAll(j.Scratch)
	if err == nil {
		left = errors.Join(left, j.Place.Prune(ctx, where, j.Keep))
	}
	if left != nil && ctx.Err() == nil {
		j.Logger.Warn("cannot delete old backups or temporary files", "error", left)
	}
	return where, err
}

// CheckMemory returns an error unless this process can verify a backup with events within limit bytes of memory.
// Verifying loads the backlog a second time, which takes at most the size of the live heap.
func CheckMemory(limit uint64) error {
	s := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}, {Name: "/gc/heap/live:bytes"}}
	metrics.Read(s)
	if need := s[0].Value.Uint64() - s[1].Value.Uint64() + s[2].Value.Uint64() + checkMemory; need > limit {
		return fmt.Errorf("verifying the events may take this node to %d MiB of memory, and it has %d MiB: add memory, or set --backup-events=false", need>>20, limit>>20)
	}
	return nil
}

// diskLimitWriter is a writer that fails before the backup and its verification would use the disk space reserved
// for events.
type diskLimitWriter struct {
	to                 io.Writer
	spare              func() int64
	written, nextCheck int64
}

// Write implements io.Writer.
func (w *diskLimitWriter) Write(b []byte) (int, error) {
	if w.written += int64(len(b)); w.written > w.nextCheck {
		if w.spare() < checkFactor*w.written {
			return 0, fmt.Errorf("the file system of --data-dir needs room for %d times the backup above --min-free-disk: free some space or make it larger", checkFactor+1)
		}
		w.nextCheck = w.written + spaceStep
	}
	return w.to.Write(b)
}

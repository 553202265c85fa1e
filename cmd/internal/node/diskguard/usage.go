package diskguard

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/node/datadir"
)

const (
	// usageInterval is how long the measured usage is cached.
	usageInterval = time.Second
	// maxUsageFiles is how many files of the data directory are looked at. A
	// node has some twenty.
	maxUsageFiles = 10_000
	// statBlock is the unit of Stat_t.Blocks, in bytes.
	statBlock = 512
)

// Usage measures how much of its disk a node uses.
type Usage struct {
	dir Dir
	now func() time.Time

	mu   sync.Mutex
	at   time.Time
	last client.DiskHealth
}

// NewUsage returns the Usage of dir.
func NewUsage(dir Dir) *Usage { return &Usage{dir: dir, now: time.Now} }

// Health returns a recent measurement. It may be called often.
func (u *Usage) Health(ctx context.Context) client.DiskHealth {
	u.mu.Lock()
	defer u.mu.Unlock()
	if t := u.now(); u.at.IsZero() || t.Sub(u.at) >= usageInterval {
		d := u.measure(ctx)
		if ctx.Err() != nil { // incomplete, so not cached
			return d
		}
		u.last, u.at = d, t
	}
	return u.last
}

// measure counts blocks and not sizes: a log is allocated before it is written.
func (u *Usage) measure(ctx context.Context) client.DiskHealth {
	d := client.DiskHealth{MinFreeBytes: int64(u.dir.Reserve)}
	v, err := u.dir.stat()
	d.TotalBytes, d.FreeBytes = v.total, v.free
	files := 0
	err = errors.Join(err, filepath.WalkDir(u.dir.Path, func(path string, e fs.DirEntry, err error) error {
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, fs.ErrNotExist): // gone meanwhile
			return nil
		case err != nil || e.IsDir():
			return err
		}
		if files++; files > maxUsageFiles {
			return fmt.Errorf("the data directory has more than %d files, and not all were counted", maxUsageFiles)
		}
		info, err := e.Info()
		if err != nil {
			return nil //nolint:nilerr // gone meanwhile
		}
		size := info.Size()
		if st, ok := info.Sys().(*syscall.Stat_t); ok {
			size = st.Blocks * statBlock
		}
		*u.part(&d, path) += size
		return nil
	}))
	if err != nil {
		d.Error = strings.ReplaceAll(err.Error(), "\n", "; ")
	}
	return d
}

// part is where a file counts.
func (u *Usage) part(d *client.DiskHealth, path string) *int64 {
	rel, err := filepath.Rel(u.dir.Path, path)
	if err != nil {
		return &d.OtherBytes
	}
	first, _, _ := strings.Cut(filepath.ToSlash(rel), "/")
	switch {
	case first == "raft":
		return &d.RaftBytes
	case strings.HasPrefix(first, "config.db"): // with its .restore
		return &d.ConfigBytes
	case strings.HasPrefix(first, "outbox.db"), strings.HasPrefix(first, "outbox-"):
		return &d.OutboxBytes
	case strings.HasPrefix(first, datadir.AttemptsFile), strings.HasPrefix(first, datadir.UnmatchedFile):
		return &d.AttemptsBytes
	}
	return &d.OtherBytes
}

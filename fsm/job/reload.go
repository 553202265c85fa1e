package job

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

const (
	// pollInterval is how often files are checked for changes. A change counts when
	// the next poll finds the same content, because a certificate and its key are
	// rarely replaced at the same moment.
	pollInterval = 2 * time.Second
	// reloadTimeout bounds the reload of one part.
	reloadTimeout = 30 * time.Second
	// pollTimeout is how long a poll may take before that is logged.
	pollTimeout = time.Minute
	// maxWatched is how much of a file is compared, in bytes.
	maxWatched = 1 << 20
)

// Reloader reloads the parts of a node that read files. The zero value is ready for use.
type Reloader struct {
	once sync.Once
	turn chan struct{} // full while a reload runs

	mu    sync.Mutex
	parts []*reloadable
}

// reloadable is one part. Reloader.turn guards its checksums.
type reloadable struct {
	name  string
	run   func(ctx context.Context) error
	files []string
	// seen is what the last poll found, loaded what run was last called for.
	seen, loaded [sha256.Size]byte
}

// Add has run called at every Reload, and when one of the files has changed. If the
// new files cannot be used, run keeps the old state and returns the reason without
// logging it. Add a part before it first reads its files, so that no change is missed.
func (r *Reloader) Add(name string, run func(ctx context.Context) error, files ...string) {
	files = slices.DeleteFunc(slices.Clone(files), func(f string) bool { return f == "" })
	r.AddSince(Checksum(files...), name, run, files...)
}

// AddSince is Add for files that were read earlier, when their Checksum was seen.
func (r *Reloader) AddSince(seen [sha256.Size]byte, name string, run func(ctx context.Context) error, files ...string) {
	p := &reloadable{name: name, run: run, files: files, seen: seen, loaded: seen}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.parts = append(r.parts, p)
}

func (r *Reloader) list() []*reloadable {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.parts)
}

// inTurn runs f once the previous reload has finished. It returns when ctx ends, even if f hangs in a file system.
// A hanging f blocks later reloads, so that only one thread is stuck.
func (r *Reloader) inTurn(ctx context.Context, f func() error) error {
	r.once.Do(func() { r.turn = make(chan struct{}, 1) })
	done := make(chan error, 1)
	select {
	case r.turn <- struct{}{}:
		go func() {
			done <- f()
			<-r.turn
		}()
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return fmt.Errorf("a file with settings, keys or certificates is still being read; check its mount: %w", ctx.Err())
	}
}

// Reload reloads every part, even if one fails.
func (r *Reloader) Reload(ctx context.Context) error {
	return r.inTurn(ctx, func() error {
		var errs []error
		for _, p := range r.list() {
			p.seen = Checksum(p.files...)
			errs = append(errs, p.reload(ctx))
		}
		return errors.Join(errs...)
	})
}

func (p *reloadable) reload(ctx context.Context) error {
	p.loaded = p.seen
	if err := p.run(ctx); err != nil {
		return fmt.Errorf("%s: %w", p.name, err)
	}
	return nil
}

// Watch reloads the parts whose files change, until ctx ends. It logs an unusable
// change once.
func (r *Reloader) Watch(ctx context.Context, log hclog.Logger) error {
	return Every(ctx, pollInterval, func() error {
		limited, cancel := context.WithTimeout(ctx, pollTimeout)
		defer cancel()
		if err := r.inTurn(limited, func() error { r.poll(ctx, log); return nil }); err != nil && ctx.Err() == nil {
			log.Error("cannot look for changed files; the node continues with the previous ones", "error", err)
		}
		return nil
	})
}

func (r *Reloader) poll(ctx context.Context, log hclog.Logger) {
	for _, p := range r.list() {
		now := Checksum(p.files...)
		settled := now == p.seen
		p.seen = now
		if !settled || now == p.loaded {
			continue
		}
		partCtx, cancel := context.WithTimeout(ctx, reloadTimeout)
		err := p.reload(partCtx)
		cancel()
		if err != nil {
			log.Error("cannot use changed files; the node continues with the previous ones", "error", err)
			continue
		}
		log.Info("loaded changed files", "part", p.name)
	}
}

// Checksum hashes the contents of files, or the reason why they cannot be read. It
// ignores times and inodes: a file may be replaced by an equal one, and a new owner may
// be what makes it readable. It skips pipes, which only the part itself may read.
func Checksum(files ...string) (sum [sha256.Size]byte) {
	h := sha256.New()
	for _, path := range files {
		if st, err := os.Stat(path); err == nil && !st.Mode().IsRegular() {
			continue
		}
		f, err := os.Open(path) //nolint:gosec // the operator's own setting
		if err != nil {
			fmt.Fprintf(h, "%q: %v\n", path, err)
			continue
		}
		n, err := io.Copy(h, io.LimitReader(f, maxWatched))
		fmt.Fprintf(h, "%q: %d, %v\n", path, n, err)
		_ = f.Close()
	}
	h.Sum(sum[:0])
	return sum
}

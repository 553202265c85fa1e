package boltfile

import (
	"context"
	"errors"
	"io"
	"os"
	"time"

	"example.com/belfry/fsm/job"
)

// wipeBytes is how much is wiped between two looks at the clock.
const wipeBytes = 4 << 20

// Wipe returns when the open bbolt file at path holds nothing that was deleted before the call,
// and that is on disk. It needs no free space.
//
// It works in steps of about MaxSweep, with pauses as long. idle runs a step while the last commit
// is on disk, nobody writes the file and nobody reads an older state of it. If that is not
// possible now, idle returns nil without running it.
//
// One pass is enough: bbolt never changes a page in place, and writes a page whole from a zeroed
// buffer. So deleted bytes are only in free pages, and behind the last page if a commit was cut off.
func Wipe(ctx context.Context, path string, idle func(step func() error) error) error {
	return (&wiper{path: path, punch: punchHole}).run(ctx, idle)
}

// wiper is one Wipe under way.
type wiper struct {
	path  string
	punch func(f *os.File, at, n int64) error
	next  int64 // offset
	done  bool
}

func (w *wiper) run(ctx context.Context, idle func(step func() error) error) error {
	for {
		if err := idle(func() error { return w.open(w.step) }); err != nil {
			return err
		}
		if err := w.open((*os.File).Sync); err != nil || w.done {
			return err
		}
		if !job.Sleep(ctx, MaxSweep) {
			return context.Cause(ctx)
		}
	}
}

// open opens the file anew for each use, because a restore may replace it.
func (w *wiper) open(use func(*os.File) error) error {
	f, err := os.OpenFile(w.path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(use(f), f.Close())
}

func (w *wiper) step(f *os.File) error {
	m, ok := ReadMeta(f)
	if !ok {
		return errNoMeta
	}
	free, err := m.free(f)
	if m.Freelist == NoFreelist {
		free, err = m.unused(f, 0)
	}
	if err != nil {
		return err
	}
	st, err := f.Stat()
	if err != nil {
		return err
	}
	free = append(free, span{m.Pages, uint64(st.Size()/m.PageSize) + 1}) //nolint:gosec // not negative
	until := time.Now().Add(MaxSweep)
	for _, sp := range free {
		end := min(st.Size(), int64(sp.first+sp.pages)*m.PageSize)                 //nolint:gosec // within twice the file
		for at := max(w.next, int64(sp.first)*m.PageSize); at < end; at = w.next { //nolint:gosec // within the file
			n := min(wipeBytes, end-at)
			if err = w.punch(f, at, n); errors.Is(err, errors.ErrUnsupported) {
				err = overwrite(f, at, n)
			}
			w.next = at + n
			if err != nil || time.Now().After(until) {
				return err
			}
		}
	}
	w.done = true
	return nil
}

// overwrite writes zeros over the blocks that have anything else, and so allocates none.
func overwrite(f *os.File, at, n int64) error {
	buf := make([]byte, n)
	if _, err := f.ReadAt(buf, at); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	return replaceBlocks(f, buf, make([]byte, n), at)
}

package archive

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
)

const (
	// maxFile is the size of a file's lines from which the next line begins a new file. The file
	// waits in memory, compressed.
	maxFile = 16 << 20
	// maxProbe replaces maxFile after a failure, so that retries cost little.
	maxProbe = 64 << 10
	// putTimeout bounds the storing of one file.
	putTimeout = time.Minute
	// maxBatch and maxBatchBytes bound the records, and their payloads, that are read at a time.
	maxBatch, maxBatchBytes = 1024, 4 << 20
)

// errUnreadable marks the errors of one segment, which do not hold up the others.
var errUnreadable = errors.New("cannot read the history")

var errNotReady = errors.New("this node may not know of all erasures")

// writer makes the files of one round.
type writer struct {
	*Archive
	peers []string // those that have answered every question of this round
	files int

	// The file that is being made.
	body        *bytes.Buffer
	zip         *gzip.Writer
	first       time.Time // when its first record finished, in UTC
	lines, size int
}

// round archives the work of this node, or its sealed segments, and returns the number of files.
func (a *Archive) round(ctx context.Context, onlySealed bool) (files int, err error) {
	w := &writer{Archive: a, peers: a.o.Peers()}
	var unreadable error
	for _, s := range a.progress.work() {
		if onlySealed && !s.Sealed {
			continue
		}
		if a.o.Ready(ctx) != nil {
			return w.files, errNotReady
		}
		if err := w.segment(ctx, &s); errors.Is(err, errUnreadable) {
			unreadable, w.lines, w.size = err, 0, 0
		} else if err != nil {
			return w.files, err
		}
	}
	return w.files, unreadable
}

// segment archives s from its mark up to the last record that progress.look has seen.
func (w *writer) segment(ctx context.Context, s *segment) error {
	for s.pending() {
		if err := ctx.Err(); err != nil {
			return err
		}
		batch, err := w.read(s)
		if errors.Is(err, history.ErrGone) { // the next look tells what has become of it
			break
		} else if err != nil {
			return fmt.Errorf("%w: %w", errUnreadable, err)
		}
		if len(batch) == 0 { // fair shares or damage have removed its last records
			s.Upto = s.To
			break
		}
		attempts, err := w.attempts(ctx, batch)
		if err != nil {
			return fmt.Errorf("%w: %w", errUnreadable, err)
		}
		for i := range batch {
			r := &batch[i]
			if s.kind == kindUnmatched || r.Entry.Status.Final() {
				at, line := lineOf(s.kind, r, attempts[i], w.o.Payloads)
				if err := w.add(ctx, s, at, line); err != nil {
					return err
				}
			}
			s.mark = mark{Upto: r.Made, Read: s.Read + 1}
		}
	}
	return w.store(ctx, s)
}

// read returns the next records of s. Nothing waits for the sink or a peer while the log is read.
func (w *writer) read(s *segment) (batch []history.Stored, err error) {
	size := 0
	err = w.logs[s.kind].Read(s.id, s.Upto, func(r *history.Stored) bool {
		if r.Made.After(s.To) {
			return false
		}
		batch, size = append(batch, *r), size+len(r.Event.Payload)
		return len(batch) < maxBatch && size < maxBatchBytes
	})
	if err == nil && !w.complete(s) {
		return nil, history.ErrGone
	}
	return batch, err
}

// complete reports whether the log still has all of s. Read skips damaged records, which the mark
// must not pass while a copy may mend them.
func (w *writer) complete(s *segment) bool {
	givenUp, found := !s.damagedAt.IsZero() && w.o.Now().Sub(s.damagedAt) >= takeOver, false
	for _, v := range w.logs[s.kind].Segments() {
		if v.ID == s.id && v.Damaged && !givenUp {
			return false
		}
		found = found || v.ID == s.id && (v.Damaged || !v.To.Before(s.To))
	}
	return found
}

// add appends the line of a record that finished at that time. s is marked up to the record before.
func (w *writer) add(ctx context.Context, s *segment, at time.Time, line any) error {
	const day = 24 * time.Hour
	full := w.size >= maxFile || w.size >= maxProbe && w.files == 0 && w.failing.Load()
	if w.lines > 0 && (full || !at.Truncate(day).Equal(w.first.Truncate(day))) {
		if err := w.store(ctx, s); err != nil {
			return err
		}
	}
	if w.lines == 0 {
		w.body, w.first = &bytes.Buffer{}, at.UTC()
		if w.zip == nil {
			w.zip = gzip.NewWriter(nil)
		}
		w.zip.Reset(w.body)
	}
	b, err := event.Marshal(line)
	if err != nil {
		return err
	}
	w.lines, w.size = w.lines+1, w.size+len(b)+1
	_, err = w.zip.Write(append(b, '\n'))
	return err
}

// store puts the file, if it has lines, and then advances the mark.
//
// INV archive-mark-after-file: no record before a mark is missing from the archive.
func (w *writer) store(ctx context.Context, s *segment) error {
	if w.lines > 0 {
		if err := w.zip.Close(); err != nil {
			return err
		}
		if err := w.put(ctx, s.kind); err != nil {
			return err
		}
		w.records.WithLabelValues(s.kind).Add(float64(w.lines))
		w.files, w.lines, w.size = w.files+1, 0, 0
	}
	w.progress.advance(s.key, s.mark)
	return nil
}

// put stores the buffered lines in a file named by their hash, so that a retry adds no duplicate and replaces no
// other lines. A sink that forbids overwriting may refuse that name forever, because an earlier try has arrived.
// That looks like missing permission, so put tries an unused name to tell the two apart.
func (w *writer) put(ctx context.Context, kind string) error {
	ctx, cancel := context.WithTimeout(ctx, putTimeout)
	defer cancel()
	putAs := func(id []byte) error {
		name := fmt.Sprintf("%s/date=%s/%s-%s-%x.jsonl.gz", kind, w.first.Format(time.DateOnly), w.first.Format("150405"), w.o.NodeID, id[:12])
		return w.o.Sink.Put(ctx, name, w.body.Bytes())
	}
	id := sha256.Sum256(w.body.Bytes())
	if err := putAs(id[:]); !errors.Is(err, fs.ErrPermission) {
		return err
	}
	_, _ = rand.Read(id[:]) // it never fails
	return putAs(id[:])
}

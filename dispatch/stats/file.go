package stats

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/job"
)

const (
	// frameMagic begins each frame of the file. Its length and CRC-32 follow, and then a Page.
	frameMagic = "belfsta1"
	frameHead  = len(frameMagic) + 8
	// maxFrame is well above a Page, whose last pair may have cells of all runs.
	maxFrame = 8 * pageBytes
	// sector is the smallest unit that a disk writes atomically.
	sector = 512

	// writeEvery is the time between two writes, and so the most that a killed process or a power failure loses.
	writeEvery = 2 * time.Second
	// retryEvery is the pause after a write has failed.
	retryEvery = 30 * time.Second
	// The file is rewritten when it is rewriteFactor times the figures' memory and minRewrite more.
	rewriteFactor = 2
	minRewrite    = 4 << 20

	// newSuffix names a rewrite under way, and behindSuffix an empty file that says that
	// writes have failed. Even a full disk has room for that.
	newSuffix    = ".new"
	behindSuffix = ".behind"
	// unreadSuffix names a file that could not be opened, and so may be whole.
	unreadSuffix = ".corrupt-unread"
)

// File keeps the figures of a Recorder through restarts. It follows the Recorder as a peer
// would, and appends the pages that it gets.
//
// INV stats-file-harmless: a file that is damaged or cannot be written stops nothing.
type File struct {
	// Spare returns the free bytes of the disk that deliveries do not need. If it is set,
	// before Run, no large rewrite takes more.
	Spare func() int64

	r      *Recorder
	path   string
	log    hclog.Logger
	failed prometheus.Counter
	loaded chan struct{}

	out     *os.File // nil: the next write is a rewrite
	size    int64
	at      Position
	known   Versions
	gaps    Gaps
	retryAt time.Time // zero: the last write has succeeded
}

// NewFile returns the File of r at path. Until Run has read it, all that was before is missing.
func NewFile(r *Recorder, path string, log hclog.Logger) *File {
	r.t.mu.Lock()
	defer r.t.mu.Unlock()
	r.t.gaps.Began = r.opts.Now().UnixMicro()
	return &File{
		r: r, path: path, log: log, loaded: make(chan struct{}), known: Versions{},
		failed: promauto.With(r.opts.Registerer).NewCounter(prometheus.CounterOpts{
			Name: "belfry_stats_file_errors_total", Help: "Times that the statistics file was found damaged or could not be written.",
		}),
	}
}

// Loaded is closed when Run has read the file.
func (f *File) Loaded() <-chan struct{} { return f.loaded }

// Run reads the file, while the Recorder counts, and then writes to it until ctx ends.
func (f *File) Run(ctx context.Context) error {
	if err := f.load(ctx); ctx.Err() != nil && err != nil {
		close(f.loaded)
		return nil //nolint:nilerr // the node stops, and a rewrite would lose what was not read
	} else if err != nil {
		f.failed.Inc()
		f.log.Warn("some statistics could not be read; other nodes supply what they have", "path", f.path, "error", err)
	}
	close(f.loaded)
	for ctx.Err() == nil {
		f.save(false)
		job.Sleep(ctx, writeEvery)
	}
	f.save(true)
	f.close()
	return nil
}

func (f *File) close() {
	if f.out != nil {
		_ = f.out.Close() // it was synced, or is given up
		f.out = nil
	}
}

// load takes all whole frames. Only if none is missing do their versions and gaps hold:
// otherwise everything is fetched from the other nodes again.
func (f *File) load(ctx context.Context) error {
	_ = os.Remove(f.path + newSuffix) // if it stays, the rewrite says why
	in, err := os.Open(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return errors.Join(err, os.Rename(f.path, f.path+unreadSuffix))
	}
	defer func() { _ = in.Close() }() // only read
	var last Page
	frames := frameReader{in: bufio.NewReaderSize(in, 1<<16)}
	for {
		p, err := frames.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			err = errors.Join(f.r.t.take(p), ctx.Err())
		}
		if err != nil {
			return err
		}
		if p.Next == 0 {
			maps.Copy(f.known, p.Versions)
			last = Page{Versions: f.known, Gaps: p.Gaps}
		}
	}
	if frames.damaged || last.Versions == nil || !interrupted(in, frames.end) {
		return errors.New("the file is damaged")
	}
	if _, err := os.Lstat(f.path + behindSuffix); err == nil {
		return errors.New("the file could not be written before the node stopped")
	}
	f.r.t.know(last)
	// Without the sync, the next frame would not be the only one that is not on disk.
	if f.out, err = os.OpenFile(f.path, os.O_WRONLY|os.O_APPEND, 0); err == nil && errors.Join(f.out.Truncate(frames.end), f.out.Sync()) != nil {
		f.close()
	}
	f.size, f.gaps = frames.end, last.Gaps
	return nil
}

// interrupted reports whether all that follows the last whole frame is what one interrupted write
// can leave: nothing, the beginning of a frame, or a frame with zeros for a sector that a power
// failure kept from the disk.
func interrupted(file io.ReaderAt, end int64) bool {
	tail, err := io.ReadAll(io.NewSectionReader(file, end, int64(frameHead+maxFrame+1)))
	if err != nil || len(tail) > frameHead+maxFrame || bytes.LastIndex(tail, []byte(frameMagic)) > 0 {
		return false
	}
	written := beforeHole(tail, end)
	if written < frameHead {
		return true
	}
	size, _, ok := readHead(tail)
	return ok && written < frameHead+size && len(tail) <= frameHead+size
}

// beforeHole returns the number of bytes in b before the first sector that has only zeros. offset is the position
// of b in its file.
func beforeHole(b []byte, offset int64) int {
	for from, to := 0, sector-int(offset%sector); from < len(b); from, to = to, to+sector {
		if len(bytes.TrimLeft(b[from:min(to, len(b))], "\x00")) == 0 {
			return from
		}
	}
	return len(b)
}

// readHead returns the length and checksum of the frame at the start of b. ok is false if b does not start with a
// frame.
func readHead(b []byte) (size int, sum uint32, ok bool) {
	length, sum := binary.BigEndian.Uint32(b[len(frameMagic):]), binary.BigEndian.Uint32(b[len(frameMagic)+4:])
	return int(length), sum, string(b[:len(frameMagic)]) == frameMagic && length <= maxFrame
}

// frameReader reads the frames of a file, and skips what is between them.
type frameReader struct {
	in      *bufio.Reader
	body    bytes.Buffer
	end     int64 // of the last frame, unless damaged
	skipped bool
	damaged bool // a valid frame has followed invalid bytes
}

func (fr *frameReader) next() (p Page, err error) {
	for {
		head, err := fr.in.Peek(frameHead)
		if err != nil {
			return p, err
		}
		size, sum, ok := readHead(head)
		if !ok {
			fr.skipped = true
			_, _ = fr.in.Discard(1) // it was peeked at
			continue
		}
		_, _ = fr.in.Discard(frameHead) // as above
		fr.body.Reset()
		if _, err := io.CopyN(&fr.body, fr.in, int64(size)); err != nil {
			return p, err
		}
		body := codec.NewReader(fr.body.Bytes())
		if crc32.ChecksumIEEE(fr.body.Bytes()) != sum || json.Unmarshal(body.View(maxFrame), &p) != nil {
			fr.skipped = true
			continue
		}
		p.Pairs = body.View(maxFrame)
		fr.end, fr.damaged = fr.end+int64(frameHead+size), fr.skipped
		return p, nil
	}
}

// save writes what has changed. After a failure it begins a new file, in a while or at the end.
func (f *File) save(last bool) {
	now := f.r.opts.Now()
	f.r.t.fold()
	if !last && now.Before(f.retryAt) {
		return
	}
	f.r.t.mu.Lock()
	bytes := int64(f.r.t.bytes)
	f.r.t.mu.Unlock()
	var err error
	if f.out == nil || f.size > rewriteFactor*bytes+minRewrite && !last {
		err = f.rewrite(bytes)
	} else {
		err = f.pass(true)
	}
	switch {
	case err != nil:
		f.close()
		f.failed.Inc()
		if f.retryAt.IsZero() {
			f.log.Warn("cannot save statistics; they stay in memory, and the node keeps trying", "path", f.path, "error", err)
		}
		f.retryAt = now.Add(retryEvery)
		_ = os.WriteFile(f.path+behindSuffix, nil, 0o600) // the failure is reported above
	case !f.retryAt.IsZero():
		f.retryAt = time.Time{}
		f.log.Info("statistics are saved again", "path", f.path)
	}
}

// rewrite replaces the file by one without outdated cells, which has at most that many bytes.
func (f *File) rewrite(bytes int64) (err error) {
	f.close()
	if bytes > pageBytes && f.Spare != nil && f.Spare() < bytes {
		return errors.New("the disk is nearly full")
	}
	fresh := f.path + newSuffix
	if f.out, err = os.OpenFile(fresh, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600); err != nil { //nolint:gosec // the data directory is the operator's
		return err
	}
	f.size, f.at, f.known = 0, Position{}, Versions{}
	if err = f.pass(false); err == nil {
		err = os.Rename(fresh, f.path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(fresh))
	}
	if err := os.Remove(f.path + behindSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return datafile.SyncDir(filepath.Dir(f.path))
}

// pass appends the changes that the file lacks. The last frame has the versions and gaps that are valid once it is
// written. In a live file each frame is synced before the next is written, so that a power failure can tear only
// the last. A rewrite is not read before its rename, and is synced once.
func (f *File) pass(live bool) error {
	for done, first := false, true; !done; first = false {
		ask := f.at.ask
		ask.Known = f.known
		p := f.r.Page(ask)
		frame := Page{Runs: p.Runs, Next: p.Next}
		if done = f.at.advance(p); done {
			frame.Versions, frame.Gaps = f.at.first.Versions, f.at.first.Gaps
			if first && f.size > 0 && len(p.Pairs)+len(frame.Versions) == 0 && frame.Gaps == f.gaps {
				return nil
			}
		}
		head, err := json.Marshal(frame)
		if err != nil {
			return fmt.Errorf("encode statistics: %w", err)
		}
		b := append(make([]byte, 0, 2*frameHead+len(head)+len(p.Pairs)), frameMagic...)[:frameHead]
		b = codec.AppendBytes(codec.AppendBytes(b, head), p.Pairs)
		binary.BigEndian.PutUint32(b[len(frameMagic):], uint32(len(b)-frameHead)) //nolint:gosec // below maxFrame
		binary.BigEndian.PutUint32(b[len(frameMagic)+4:], crc32.ChecksumIEEE(b[frameHead:]))
		if _, err := f.out.Write(b); err != nil {
			return err
		}
		if live || done {
			if err := f.out.Sync(); err != nil {
				return err
			}
		}
		f.size += int64(len(b))
	}
	maps.Copy(f.known, f.at.first.Versions)
	f.gaps = f.at.first.Gaps
	return nil
}

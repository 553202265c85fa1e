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
)

const (
	// frameMagic begins each frame of the file. Its length and CRC-32 follow, and then a Page.
	frameMagic = "belfsta1"
	frameHead  = len(frameMagic) + 8
	// maxFrame is well above a Page, whose last pair may have cells of all runs.
	maxFrame = 8 * pageBytes

	// writeEvery is what a killed process loses at most, and syncEvery a machine without power.
	writeEvery = 2 * time.Second
	syncEvery  = 10 * time.Second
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
	dirty   bool
	synced  time.Time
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
		select {
		case <-ctx.Done():
		case <-time.After(writeEvery):
		}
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
	if frames.damaged || last.Versions == nil {
		return errors.New("the file is damaged")
	}
	if _, err := os.Lstat(f.path + behindSuffix); err == nil {
		return errors.New("the file could not be written before the node stopped")
	}
	f.r.t.know(last)
	// What follows the last frame is a write that was cut short.
	if f.out, err = os.OpenFile(f.path, os.O_WRONLY|os.O_APPEND, 0); err == nil && f.out.Truncate(frames.end) != nil {
		f.close()
	}
	f.size, f.gaps = frames.end, last.Gaps
	return nil
}

// frameReader reads the frames of a file, and skips what is between them.
type frameReader struct {
	in      *bufio.Reader
	body    bytes.Buffer
	end     int64 // of the last frame, unless damaged
	skipped bool
	damaged bool // a frame is wrong, or has followed bytes that are none
}

func (fr *frameReader) next() (p Page, err error) {
	for {
		head, err := fr.in.Peek(frameHead)
		if err != nil {
			return p, err
		}
		size, sum := binary.BigEndian.Uint32(head[len(frameMagic):]), binary.BigEndian.Uint32(head[len(frameMagic)+4:])
		if string(head[:len(frameMagic)]) != frameMagic || size > maxFrame {
			// A power failure may leave zeros at the end.
			fr.skipped, fr.damaged = true, fr.damaged || head[0] != 0
			_, _ = fr.in.Discard(1) // it was peeked at
			continue
		}
		_, _ = fr.in.Discard(frameHead) // as above
		fr.body.Reset()
		if _, err := io.CopyN(&fr.body, fr.in, int64(size)); err != nil {
			fr.damaged = fr.damaged || bytes.Contains(fr.body.Bytes(), []byte(frameMagic)) // then its length is wrong
			return p, err
		}
		body := codec.NewReader(fr.body.Bytes())
		if crc32.ChecksumIEEE(fr.body.Bytes()) != sum || json.Unmarshal(body.View(maxFrame), &p) != nil {
			fr.damaged = true
			continue
		}
		p.Pairs = body.View(maxFrame)
		fr.end, fr.damaged = fr.end+int64(frameHead)+int64(size), fr.damaged || fr.skipped
		return p, nil
	}
}

// save writes what has changed. After a failure it begins a new file, in a while or at the end.
func (f *File) save(last bool) {
	now := f.r.opts.Now()
	if f.r.t.fold(); !last && now.Before(f.retryAt) {
		return
	}
	f.r.t.mu.Lock()
	bytes := int64(f.r.t.bytes)
	f.r.t.mu.Unlock()
	var err error
	if f.out == nil || f.size > rewriteFactor*bytes+minRewrite && !last {
		err = f.rewrite(bytes)
	} else if err = f.pass(); err == nil && f.dirty && (last || now.Sub(f.synced).Abs() >= syncEvery) {
		f.dirty, f.synced, err = false, now, f.out.Sync()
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
	if f.close(); bytes > pageBytes && f.Spare != nil && f.Spare() < bytes {
		return errors.New("the disk is nearly full")
	}
	fresh := f.path + newSuffix
	if f.out, err = os.OpenFile(fresh, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600); err != nil { //nolint:gosec // the data directory is the operator's
		return err
	}
	f.size, f.at, f.known = 0, Position{}, Versions{}
	if err = f.pass(); err == nil {
		err = f.out.Sync()
	}
	if err == nil {
		err = os.Rename(fresh, f.path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(fresh))
	}
	if err := os.Remove(f.path + behindSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f.dirty = false
	return datafile.SyncDir(filepath.Dir(f.path))
}

// pass appends what the file lacks. The last frame has the versions and gaps that hold with it.
func (f *File) pass() error {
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
		f.size, f.dirty = f.size+int64(len(b)), true
	}
	maps.Copy(f.known, f.at.first.Versions)
	f.gaps = f.at.first.Gaps
	return nil
}

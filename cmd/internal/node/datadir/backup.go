package datadir

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
)

// backupFormat is the format of backups with events. Those without have that of the
// configuration, which must never use the same number.
const backupFormat = 2

// backupHead begins a backup with events: the mark of a backup of the
// configuration, and the format. A version of belfry that knows only those
// refuses it and names both formats. Then come two parts, the configuration and the
// events as their state machines write them. A part is a sequence of pieces, each
// behind its length in 4 bytes; one of length 0 ends it.
const backupHead = "BELFRYS1" + string(rune(backupFormat))

// groupsFormat is the format of backups of several event groups. Their number follows
// groupsHead in one byte; then come the configuration and a part for each.
const groupsFormat = 3

const groupsHead = "BELFRYS1" + string(rune(groupsFormat))

// maxPiece is how long a piece of a backup may be.
const maxPiece = 64 << 10

// Backups writes backups of a running node.
type Backups struct {
	Store  *fsm.Store
	Outbox *outbox.Set
	// Now is the cluster's time.
	Now func() time.Time
}

// Backup writes a backup of the configuration to w.
func (b Backups) Backup(ctx context.Context, w io.Writer) (index uint64, err error) {
	return fsm.DatedBackup(ctx, b.Store, b.Now(), w)
}

// BackupEvents writes the configuration and the pending events. The events are of an
// earlier moment, and current waits in between until this node has all that they
// may refer to.
func (b Backups) BackupEvents(ctx context.Context, current func(context.Context) error, w io.Writer) (index uint64, err error) {
	stores := b.Outbox.Stores()
	events := make([]raft.FSMSnapshot, len(stores))
	for g, store := range slices.Backward(stores) { // an account's newer events must not be there without its older ones
		if events[g], err = store.Snapshot(); err != nil {
			return 0, err
		}
		defer events[g].Release()
	}
	head := []byte(backupHead)
	if len(stores) > 1 {
		head = append([]byte(groupsHead), byte(len(stores))) //nolint:gosec // model.MaxEventGroups bounds it
	}
	if err := current(ctx); err != nil {
		return 0, err
	}
	if _, err := w.Write(head); err != nil {
		return 0, err
	}
	part := &partWriter{ctx: ctx, w: w}
	if index, err = b.Backup(ctx, part); err != nil {
		return 0, err
	}
	if err := part.Close(); err != nil {
		return 0, err
	}
	for _, snapshot := range events {
		if err := snapshot.Persist(part); err != nil {
			return 0, err
		}
	}
	return index, nil
}

// partWriter writes one part of a backup. It is what a snapshot is written to, too.
type partWriter struct {
	ctx context.Context //nolint:containedctx // io.Writer takes none
	w   io.Writer
}

var _ raft.SnapshotSink = (*partWriter)(nil)

// Write implements io.Writer.
func (p *partWriter) Write(b []byte) (n int, err error) {
	for piece := range slices.Chunk(b, maxPiece) {
		if p.ctx.Err() != nil {
			return n, context.Cause(p.ctx)
		}
		if err := p.piece(piece); err != nil {
			return n, err
		}
		n += len(piece)
	}
	return n, nil
}

func (p *partWriter) piece(b []byte) error {
	_, err := p.w.Write(binary.BigEndian.AppendUint32(nil, uint32(len(b)))) //nolint:gosec // maxPiece bounds it
	if err == nil && len(b) > 0 {
		_, err = p.w.Write(b)
	}
	return err
}

// Close ends the part.
func (p *partWriter) Close() error { return p.piece(nil) }

// ID implements raft.SnapshotSink.
func (*partWriter) ID() string { return "backup" }

// Cancel leaves out the end mark, so that the part does not count as complete.
func (*partWriter) Cancel() error { return nil }

// partReader reads one part.
type partReader struct {
	r    io.Reader
	left int // of the piece
	over bool
}

var errPart = errors.New("the backup is damaged or truncated")

// Read implements io.Reader.
func (p *partReader) Read(b []byte) (int, error) {
	if p.left == 0 && !p.over {
		var size [4]byte
		_, err := io.ReadFull(p.r, size[:])
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || binary.BigEndian.Uint32(size[:]) > maxPiece {
			return 0, errPart // and no EOF, which would be a good end
		} else if err != nil {
			return 0, err
		}
		p.left = int(binary.BigEndian.Uint32(size[:]))
		p.over = p.left == 0
	}
	if p.over {
		return 0, io.EOF
	}
	n, err := p.r.Read(b[:min(len(b), p.left)])
	p.left -= n
	if errors.Is(err, io.EOF) {
		err = errPart
		if p.left == 0 && n > 0 {
			err = nil // the next piece tells
		}
	}
	return n, err
}

// Close implements io.Closer.
func (*partReader) Close() error { return nil }

// openBackup opens a backup and tells of how many groups it has the events. If of any, it
// is read from behind its head.
func openBackup(path string) (f *os.File, groups int, err error) {
	if f, err = os.Open(path); err != nil { //nolint:gosec // the path is the operator's
		return nil, 0, err
	}
	head := make([]byte, len(backupHead))
	switch _, err = io.ReadFull(f, head); {
	case string(head) == backupHead:
		groups = 1
	case string(head) == groupsHead:
		_, err = io.ReadFull(f, head[:1])
		if groups = int(head[0]); errors.Is(err, io.EOF) || groups < 2 {
			err = errPart
		}
	case err == nil, errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		_, err = f.Seek(0, io.SeekStart)
	}
	if err != nil {
		return nil, 0, errors.Join(err, f.Close())
	}
	return f, groups, nil
}

// restoreStates makes the state files in dir, which has none, of a backup with
// the events of so many groups. r is behind its head.
func restoreStates(r io.Reader, groups int, dir string) (s states, err error) {
	if s, err = openStates(dir); err != nil {
		return s, err
	}
	if groups == 0 {
		err = s.config.Restore(io.NopCloser(r))
	} else {
		err = s.config.Restore(&partReader{r: r})
	}
	if err == nil {
		err = s.addOutboxes()
	}
	if err == nil && groups > len(s.outboxes.Stores()) {
		err = errPart
	}
	for g := 0; g < groups && err == nil; g++ {
		err = s.outboxes.Store(g).Restore(&partReader{r: r})
	}
	if err == nil {
		err = s.addOutboxes() // for the fences
	}
	if err == nil {
		err = atEnd(r)
	}
	if err != nil {
		return s, errors.Join(err, s.close())
	}
	return s, nil
}

// atEnd fails unless r has been read to its end.
func atEnd(r io.Reader) error {
	if n, rest := r.Read(make([]byte, 1)); n > 0 || !errors.Is(rest, io.EOF) {
		return errors.Join(errPart, errors.New("it has trailing data"))
	}
	return nil
}

// CheckBackup verifies a whole backup and describes its contents. It needs as much disk space for temporary files
// in dir as the backup has, and ends when ctx does.
func CheckBackup(ctx context.Context, path, dir string) (backup.Contents, error) {
	return readBackup(ctx, path, dir, nil)
}

// contextReader reads from r until ctx ends.
type contextReader struct {
	ctx context.Context //nolint:containedctx // io.Reader takes none
	r   io.Reader
}

// Read implements io.Reader.
func (c contextReader) Read(b []byte) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, err
	}
	return c.r.Read(b)
}

// readBackup implements CheckBackup. If the backup is intact and see is not nil, it calls see with the backup's
// configuration.
func readBackup(ctx context.Context, path, dir string, see func(model.View) error) (c backup.Contents, err error) {
	f, groups, err := openBackup(path)
	if err != nil {
		return c, err
	}
	look := func(v fsm.BackupView) error {
		c.Level = v.FeatureLevel()
		if groups > v.EventGroups().Count() {
			return errPart
		}
		first, _ := v.Account(model.DefaultAccount) // as old as the cluster
		c.Founded, c.Taken, c.AutoTLS = first.CreatedAt, v.Taken(), v.HasAuthority()
		if id := v.Identity(); id.Drill { // its backups must not pass for the newest of the original
			c.Founded, c.Drill = id.RestoredAt, true
		}
		if see == nil {
			return nil
		}
		return see(v)
	}
	again := "try again"
	if dir == os.TempDir() {
		again += ", or set TMPDIR to another directory"
	}
	defer func() {
		if err != nil && ctx.Err() != nil {
			err = context.Cause(ctx) // the stores take it for a truncated backup
		} else if err != nil {
			err = withRemedy(backupError{err}, "the temporary directory", dir, again)
		}
		err = errors.Join(err, f.Close())
	}()
	r := contextReader{ctx, f}
	if groups == 0 {
		c.ConfigIndex, err = fsm.ReadBackup(r, dir, look)
		return c, err
	}
	c.ConfigIndex, err = fsm.ReadBackup(&partReader{r: r}, dir, look)
	for g := 0; g < groups && err == nil; g++ {
		err = checkEvents(&partReader{r: r}, dir, g, &c)
	}
	if err == nil {
		err = atEnd(r)
	}
	return c, err
}

// checkEvents restores the events of a group below dir, adds them to c and deletes them again.
// So only one group is in memory at a time.
func checkEvents(r io.ReadCloser, dir string, group int, c *backup.Contents) (err error) {
	tmp, err := os.MkdirTemp(dir, "backup-*")
	if err != nil {
		return fmt.Errorf("check the backup: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(tmp)) }()
	store, err := outbox.Open(outbox.Options{Path: filepath.Join(tmp, OutboxFile), NoSync: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	if err := store.Restore(r); err != nil {
		return err
	}
	return count(c, group, store)
}

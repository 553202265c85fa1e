package datadir

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/fsm"
)

// eventsBackup is one of a random past, with its file.
func eventsBackup(tb testing.TB, h *pastNode) (path string, content []byte) {
	tb.Helper()
	for range 100 {
		h.step()
	}
	var b bytes.Buffer
	asked := false
	index, err := Backups{h.s.config, h.s.outboxes, time.Now}.BackupEvents(tb.Context(), func(context.Context) error {
		asked = true
		// What is taken now is not in it, and what is changed is.
		for range 10 {
			h.step()
		}
		return nil
	}, &b)
	if err != nil || !asked || index != h.s.config.AppliedIndex() {
		tb.Fatalf("the backup is of index %d, %v", index, err)
	}
	path = filepath.Join(tb.TempDir(), "events.backup")
	if err := os.WriteFile(path, b.Bytes(), 0o600); err != nil {
		tb.Fatal(err)
	}
	return path, b.Bytes()
}

// A backup with events is checked to its last byte, refused by what knows only
// those without, and becomes a cluster with the same content.
func TestBackupEvents(t *testing.T) {
	t.Parallel()
	h := openHistory(t, rand.New(rand.NewPCG(3, 3)), filepath.Join(t.TempDir(), "live"), raftstore.LogBolt)
	defer h.close()
	path, whole := eventsBackup(t, h)
	want, err := CheckBackup(t.Context(), path, t.TempDir())
	if err != nil || want.Owed == 0 || want.EventsIndex == 0 || want.EventsIndex >= h.s.outboxes.Store(0).AppliedIndex() || want.ConfigIndex != h.s.config.AppliedIndex() {
		t.Fatalf("it has %+v, %v", want, err)
	}
	if _, err := fsm.ReadBackup(bytes.NewReader(whole), t.TempDir(), nil); err == nil || !strings.Contains(err.Error(), "has format 2, this version of belfry reads 1") {
		t.Errorf("without knowing events: %v", err)
	}
	second := bytes.Index(whole, []byte("belfry-outbox"))
	for name, bad := range map[string][]byte{
		"only the head":     whole[:len(backupHead)],
		"without events":    whole[:second-4],
		"cut short":         whole[:len(whole)-1],
		"without its end":   whole[:len(whole)-4],
		"a tail":            append(bytes.Clone(whole), 0),
		"a bit of a length": flipped(whole, len(backupHead)+3),
		"a bit of config":   flipped(whole, second/2),
		"a bit of events":   flipped(whole, (second+len(whole))/2),
	} {
		file := filepath.Join(t.TempDir(), "bad")
		if err := os.WriteFile(file, bad, 0o600); err != nil {
			t.Fatal(err)
		}
		dir := filepath.Join(t.TempDir(), "data")
		if c, err := Restore(backup.RestoreOptions{Backup: file, NodeID: "n1", DataDir: dir, PeerAddress: "127.0.0.1:1"}); err == nil {
			t.Errorf("%s: restored %+v", name, c)
		}
		if _, err := os.Stat(dir); err == nil {
			t.Errorf("%s: the data directory was made", name)
		}
	}

	dir := filepath.Join(t.TempDir(), "data")
	if got, err := Restore(backup.RestoreOptions{Backup: path, NodeID: "n1", DataDir: dir, PeerAddress: "127.0.0.1:1"}); err != nil || got != want {
		t.Fatalf("restored %+v, %v, want %+v", got, err, want)
	}
	old, err := restoreStates(bytes.NewReader(whole[len(backupHead):]), 1, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = old.close() }()
	next := openHistory(t, h.r, dir, raftstore.LogWAL)
	defer next.close()
	id, err := fsm.Shared{Store: next.s.config}.Identity() // all that may differ
	if err := errors.Join(err, fsm.MarkRestored(old.config, id)); err != nil {
		t.Fatal(err)
	}
	sameStates(t, old, next.s)
	for range 20 {
		next.step()
	}
}

func flipped(b []byte, at int) []byte {
	b = bytes.Clone(b)
	b[at] ^= 1
	return b
}

// A backup that cannot go on leaves nothing that looks whole.
func TestBackupEvents_breaks(t *testing.T) {
	t.Parallel()
	s, err := openStates(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.close() }()
	b, none := Backups{s.config, s.outboxes, time.Now}, func(context.Context) error { return nil }
	cause := errors.New("there is no quorum")
	var out bytes.Buffer
	if _, err := b.BackupEvents(t.Context(), func(context.Context) error { return cause }, &out); !errors.Is(err, cause) || out.Len() > 0 {
		t.Errorf("%d bytes, %v", out.Len(), err)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(cause)
	if _, err := b.BackupEvents(ctx, none, io.Discard); !errors.Is(err, cause) {
		t.Errorf("without time: %v", err)
	}
	if _, err := b.BackupEvents(t.Context(), none, iotestWriter{}); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("nobody reads: %v", err)
	}
}

type iotestWriter struct{}

func (iotestWriter) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }

// Parts are read as they were written, however they are cut.
func TestPart(t *testing.T) {
	t.Parallel()
	for _, size := range []int{0, 1, maxPiece, maxPiece + 1, 3*maxPiece - 1} {
		var b bytes.Buffer
		w := &partWriter{ctx: t.Context(), w: &b}
		content := bytes.Repeat([]byte{7}, size)
		n, err := w.Write(content)
		if err = errors.Join(err, w.Close()); err != nil || n != size {
			t.Fatal(n, err)
		}
		b.WriteString("next")
		for name, r := range map[string]io.Reader{"at once": bytes.NewReader(b.Bytes()), "by bytes": iotest.OneByteReader(bytes.NewReader(b.Bytes())), "with its end": iotest.DataErrReader(bytes.NewReader(b.Bytes()))} {
			got, err := io.ReadAll(&partReader{r: r})
			if err != nil || !bytes.Equal(got, content) {
				t.Errorf("%d %s: %d bytes, %v", size, name, len(got), err)
			}
			if rest, err := io.ReadAll(r); err != nil || string(rest) != "next" {
				t.Errorf("%d %s: then %q, %v", size, name, rest, err)
			}
		}
		if _, err := io.ReadAll(&partReader{r: bytes.NewReader(b.Bytes()[:b.Len()-5])}); !errors.Is(err, errPart) {
			t.Errorf("%d cut short: %v", size, err)
		}
	}
	if _, err := io.ReadAll(&partReader{r: strings.NewReader("\x00\x01\x00\x01")}); !errors.Is(err, errPart) {
		t.Errorf("a piece above the limit: %v", err)
	}
}

// What is no backup leaves the data directory alone.
func TestRestore_refused(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	file := filepath.Join(t.TempDir(), "file")
	replace(t, "", file, strings.Repeat("x", 1000))
	for name, o := range map[string]backup.RestoreOptions{
		"no backup": {Backup: file, NodeID: "n1", DataDir: dir, PeerAddress: "127.0.0.1:1"},
		"no file":   {Backup: file + "x", NodeID: "n1", DataDir: dir, PeerAddress: "127.0.0.1:1"},
	} {
		if had, err := Restore(o); err == nil || had != (backup.Contents{}) {
			t.Errorf("%s: restored %+v", name, had)
		}
		if _, err := os.Stat(dir); err == nil {
			t.Errorf("%s: the data directory was made", name)
		}
	}
}

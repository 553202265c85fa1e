package diskguard

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
	"go.etcd.io/bbolt"
	"golang.org/x/sys/unix"

	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/boltfile"
)

func tempDir(t *testing.T, reserve config.Bytes) Dir {
	t.Helper()
	return Dir{Path: t.TempDir(), Reserve: reserve, Logger: hclog.NewNullLogger()}
}

// On a full disk the history goes, but not that of a process that runs.
func TestDropHistoryIfFull(t *testing.T) {
	t.Parallel()
	d := tempDir(t, 0)
	path := filepath.Join(d.Path, datadir.AttemptsFile)
	full, room := (&fakeVolume{volume: volume{free: startBytes - 1}}).dir(0), (&fakeVolume{volume: volume{free: startBytes}}).dir(0)
	full.Path, room.Path = d.Path, d.Path
	full.DropHistoryIfFull() // there is no log
	if err := os.WriteFile(path, []byte("history"), 0o600); err != nil {
		t.Fatal(err)
	}
	room.DropHistoryIfFull()
	if info, err := os.Stat(path); err != nil || info.Size() == 0 {
		t.Errorf("with room: %v", err)
	}
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX); err != nil {
		t.Fatal(err)
	}
	full.DropHistoryIfFull()
	if info, err := os.Stat(path); err != nil || info.Size() == 0 {
		t.Errorf("in use: %v", err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	full.DropHistoryIfFull()
	if info, err := os.Stat(path); err != nil || info.Size() > 0 {
		t.Errorf("on a full disk: %v", err)
	}
}

// A start on a disk that is nearly full gives back what is free in all databases.
func TestReleaseFreePages(t *testing.T) {
	t.Parallel()
	d := tempDir(t, 1<<40) // more than there is
	path := filepath.Join(d.Path, "raft", "config", "raft.db")
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	db, err := bbolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	key, value := []byte("large"), bytes.Repeat([]byte("x"), 4<<20)
	for _, v := range [][]byte{value, nil, []byte("small")} {
		if err := db.Update(func(tx *bbolt.Tx) error {
			b, err := tx.CreateBucketIfNotExists([]byte("b"))
			return errors.Join(err, b.Put(key, v))
		}); err != nil {
			t.Fatal(err)
		}
	}
	before, err := boltfile.UsageOf(db)
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	if before.Spare < 4<<20 {
		t.Fatalf("the file takes %+v", before)
	}
	if err := d.ReleaseFreePages(); err != nil {
		t.Fatal(err)
	}
	if err := boltfile.Check(path); err != nil {
		t.Errorf("after it: %v", err)
	}
	if db, err = bbolt.Open(path, 0o600, nil); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	if u, err := boltfile.UsageOf(db); err != nil || u.Allocated > before.Allocated-4<<20 {
		t.Errorf("the file takes %+v, %v; before %+v", u, err, before)
	}
}

// Snapshots and states that a killed process had begun are removed, but not those
// of one that runs.
func TestDropUnfinished(t *testing.T) {
	t.Parallel()
	d := tempDir(t, 0)
	in := func(path string) string { return filepath.Join(d.Path, path) }
	group, other := in("raft/events-0/raft.db"), in("raft/config/raft.db")
	for _, path := range []string{
		in("outbox.db"), in("outbox.db.restore"), group, other,
		in("raft/events-0/snapshots/1-2-3.tmp/state.bin"), in("raft/events-0/snapshots/1-2-2/state.bin"), in("raft/config/snapshots/1-2-3.tmp/state.bin"),
	} {
		write(t, 10, path)
	}
	busy, err := os.Open(other)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = busy.Close() }()
	if err := unix.Flock(int(busy.Fd()), unix.LOCK_EX); err != nil {
		t.Fatal(err)
	}
	if err := d.DropUnfinished(); err != nil {
		t.Fatal(err)
	}
	for path, stays := range map[string]bool{
		"outbox.db": true, "outbox.db.restore": false, "raft/events-0/snapshots/1-2-3.tmp": false, "raft/events-0/snapshots/1-2-2": true, "raft/config/snapshots/1-2-3.tmp": true,
	} {
		if _, err := os.Stat(in(path)); (err == nil) != stays {
			t.Errorf("%s: %v, want it to stay: %v", path, err, stays)
		}
	}
}

package datadir

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/fsm"
)

// Each backup is of the cluster that the one before has become, on a new volume.
func TestRestore_identity(t *testing.T) {
	t.Parallel()
	h := openHistory(t, rand.New(rand.NewPCG(3, 3)), filepath.Join(t.TempDir(), "live"), raftstore.LogBolt)
	defer h.close()
	path, _ := eventsBackup(t, h)
	taken := time.Unix(1_800_000_000, 0)
	seen := map[string]bool{"": true}
	for _, step := range []struct{ asked, drill bool }{{false, false}, {true, true}, {false, true}} {
		dir := t.TempDir()
		if err := os.Mkdir(filepath.Join(dir, lostAndFound), 0o700); err != nil {
			t.Fatal(err)
		}
		before, err := Restore(backup.RestoreOptions{Backup: path, NodeID: "n1", DataDir: dir, PeerAddress: "127.0.0.1:1", Drill: step.asked})
		if err != nil {
			t.Fatal(err)
		}
		s, err := openStates(dir)
		if err != nil {
			t.Fatal(err)
		}
		id, err := fsm.Shared{Store: s.config}.Identity()
		if err != nil || seen[id.ID] || id.Drill != step.drill {
			t.Errorf("%+v: the cluster is %+v, %v", step, id, err)
		}
		seen[id.ID] = true
		f, err := os.Create(path)
		if err != nil {
			t.Fatal(err)
		}
		_, err = Backups{Store: s.config, Now: func() time.Time { return taken }}.Backup(t.Context(), f)
		if err := errors.Join(err, f.Close(), s.close()); err != nil {
			t.Fatal(err)
		}
		founded := before.Founded
		if step.drill {
			founded = id.RestoredAt
		}
		if c, err := CheckBackup(t.Context(), path, t.TempDir()); err != nil || c.Drill != step.drill || !c.Taken.Equal(taken) || !c.Founded.Equal(founded) {
			t.Errorf("%+v: its backup has %+v, %v", step, c, err)
		}
	}
}

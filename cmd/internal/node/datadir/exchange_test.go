package datadir

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/fsm/seal"
)

// pastOfNode is the data directory of a node that was killed, with a master key and
// the note of a drain.
func pastOfNode(tb testing.TB, log string) string {
	tb.Helper()
	h := openHistory(tb, rand.New(rand.NewPCG(7, 7)), filepath.Join(tb.TempDir(), "live"), log)
	defer h.close()
	for range 60 {
		h.step()
	}
	replace(tb, h.dir, seal.RingFile, "keys")
	replace(tb, h.dir, "drained", "now")
	return copyDir(tb, h.dir)
}

func copyDir(tb testing.TB, dir string) string {
	tb.Helper()
	to := filepath.Join(tb.TempDir(), "data")
	if err := os.CopyFS(to, os.DirFS(dir)); err != nil {
		tb.Fatal(err)
	}
	return to
}

var errAsked = errors.New("only asked")

// look tells what a data directory has, without a change.
func look(ctx context.Context, dir string) (c backup.Contents, err error) {
	_, err = Recover(ctx, RecoverOptions{NodeID: "n1", DataDir: dir, PeerAddress: "127.0.0.1:1", Agree: func(have backup.Contents) error {
		c = have
		return errAsked
	}})
	if errors.Is(err, errAsked) {
		err = nil
	}
	return c, err
}

// TestRecover_interrupted: INV datadir-recovery-restartable. It ends after each of its steps, and the next
// one brings it to the same end.
//
//test:long
func TestRecover_interrupted(t *testing.T) {
	t.Parallel()
	past := pastOfNode(t, raftstore.LogBolt)
	want, err := look(t.Context(), past)
	if err != nil {
		t.Fatal(err)
	}
	ended := false
	for step := 0; !ended; step++ {
		dir := copyDir(t, past)
		stop, n := errors.New("the power fails"), 0
		o := RecoverOptions{NodeID: "n1", DataDir: dir, PeerAddress: "127.0.0.1:1", moved: func() error {
			if n++; n > step {
				return stop
			}
			return nil
		}}
		_, err := Recover(t.Context(), o)
		if ended = err == nil; !ended && !errors.Is(err, stop) {
			t.Fatal(err)
		}
		if !ended {
			if err := CheckRecovery(dir); err == nil {
				t.Errorf("step %d: a node would start", step)
			}
			if _, err := os.Stat(filepath.Join(dir, incarnationName)); err == nil && n > 1 && step < 10 {
				t.Errorf("step %d: a node that knows no recoveries would start", step)
			}
			o.moved = nil
			r, err := Recover(t.Context(), o)
			if err != nil || r.Contents != want {
				t.Fatalf("step %d: %+v, %v, want %+v", step, r, err, want)
			}
		}
		got, err := look(t.Context(), dir)
		if err != nil || got.Owed != want.Owed || got.DeadLetters != want.DeadLetters || got.ConfigIndex <= want.ConfigIndex {
			t.Fatalf("step %d: the new node has %+v, %v, want %+v", step, got, err, want)
		}
		left, err := filepath.Glob(filepath.Join(dir, "*"))
		// The setting of the clock belongs to the machine, and only Linux has it.
		left = slices.DeleteFunc(left, func(path string) bool { return filepath.Base(path) == "clock" })
		if err != nil || len(left) != 7 { // with the master key, without the drain
			t.Errorf("step %d: there are %v", step, left)
		}
		kept, err := filepath.Glob(filepath.Join(dir, KeptPrefix+"*"))
		if err != nil || len(kept) != 1 {
			t.Fatalf("step %d: kept %v, %v", step, kept, err)
		}
		if got, err := look(t.Context(), kept[0]); err != nil || got != want {
			t.Errorf("step %d: the old node has %+v, %v, want %+v", step, got, err, want)
		}
	}
}

// What cannot be recovered stays as it is.
func TestRecover_refused(t *testing.T) {
	t.Parallel()
	past := pastOfNode(t, raftstore.LogWAL)
	for name, c := range map[string]struct {
		change func(o *RecoverOptions)
		want   string
	}{
		"another node":  {func(o *RecoverOptions) { o.NodeID = "n2" }, "the data directory belongs to node n1, not to n2"},
		"no directory":  {func(o *RecoverOptions) { o.DataDir += "x" }, "is not the data directory of a node"},
		"no host":       {func(o *RecoverOptions) { o.PeerAddress = ":8700" }, "is not an address that other nodes can dial"},
		"any host":      {func(o *RecoverOptions) { o.PeerAddress = "0.0.0.0:8700" }, "is not an address that other nodes can dial"},
		"no port":       {func(o *RecoverOptions) { o.PeerAddress = "n1" }, "must be HOST:PORT"},
		"port 0":        {func(o *RecoverOptions) { o.PeerAddress = "n1:0" }, "is not an address that other nodes can dial"},
		"not agreed":    {func(o *RecoverOptions) { o.Agree = func(backup.Contents) error { return errAsked } }, errAsked.Error()},
		"removed":       {func(o *RecoverOptions) { replace(t, o.DataDir, "removed", "") }, "was removed from the cluster"},
		"no member":     {func(o *RecoverOptions) { replace(t, o.DataDir, incarnationName, "0123456789abcdef 2de12d44\n") }, "incarnation is damaged"},
		"no raft group": {func(o *RecoverOptions) { remove(t, o.DataDir, "raft") }, "does not belong to a cluster"},
		"no log":        {func(o *RecoverOptions) { remove(t, o.DataDir, "raft/"+GroupEvents+"/wal") }, "recover another remaining node, or restore a backup"},
		"a damaged file": {func(o *RecoverOptions) {
			replace(t, o.DataDir, OutboxFile, strings.Repeat("x", 1<<16))
		}, "recover another remaining node, or restore a backup"},
		"in use": {func(o *RecoverOptions) {
			s, err := openStates(o.DataDir)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = s.close() }) // it changes nothing
		}, "is in use: stop the node first"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := RecoverOptions{NodeID: "n1", DataDir: copyDir(t, past), PeerAddress: "127.0.0.1:1"}
			c.change(&o)
			if _, err := Recover(t.Context(), o); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "replace the node") {
				t.Errorf("%v, want %q", err, c.want)
			}
			for _, made := range []string{recoveryDir, KeptPrefix + "*"} {
				if left, err := filepath.Glob(filepath.Join(o.DataDir, made)); err != nil || len(left) > 0 {
					t.Errorf("%v are left, %v", left, err)
				}
			}
		})
	}
}

// A recovery begins only when its copies have room.
func TestRoomFor(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	replace(t, dir, ConfigFile, strings.Repeat("x", 3000))
	replace(t, dir, OutboxFile, strings.Repeat("x", 500))
	replace(t, dir, filepath.Join(OutboxFile+".ids", "1.ids"), strings.Repeat("x", 70))
	replace(t, dir, OutboxFile+".restore", strings.Repeat("x", 9000))
	const need = recoverRoom + 2*3000 + 500 + 70
	if err := roomFor(dir, need); err != nil {
		t.Errorf("just enough: %v", err)
	}
	if err := roomFor(dir, need-1); err == nil || !strings.Contains(err.Error(), "make room first") {
		t.Errorf("a byte too few: %v", err)
	}
}

func replace(tb testing.TB, dir, name, content string) {
	tb.Helper()
	path := filepath.Join(dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600)); err != nil {
		tb.Fatal(err)
	}
}

func remove(tb testing.TB, dir, name string) {
	tb.Helper()
	if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
		tb.Fatal(err)
	}
}

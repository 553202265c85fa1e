package watermark

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
)

func openStore(tb testing.TB, path string) *Store {
	tb.Helper()
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = f.Close() })
	n, err := Open(f)
	if err != nil {
		tb.Fatal(err)
	}
	return n
}

// TestStore: marks only advance, are there after the end of the process, and one
// that a power failure has torn is as if it had not been made.
func TestStore(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "peers")
	n := openStore(t, path)
	for _, p := range []Position{{2, 7}, {2, 6}, {1, 90}, {3, 1}, {2, 99}} {
		if err := n.Raise(Log, "n1.0", p, nil); err != nil {
			t.Fatal(err)
		}
	}
	if err := n.Raise(Generation, "n1.0", Position{5, 6}, nil); err != nil {
		t.Fatal(err)
	}
	again := openStore(t, path)
	if got := again.Get(Log, "n1.0"); got != (Position{3, 1}) {
		t.Errorf("the log was at %v", got)
	}
	if got := again.Get(Generation, "n1.0"); got != (Position{5, 6}) {
		t.Errorf("the generation was %v", got)
	}
	if _, err := n.file.WriteAt([]byte{1}, int64(len(magic)+recordBytes-10)); err != nil {
		t.Fatal(err)
	}
	torn := openStore(t, path)
	if torn.Get(Log, "n1.0") != (Position{}) || torn.Get(Generation, "n1.0") != (Position{5, 6}) {
		t.Errorf("with a torn mark there is %v", torn.all)
	}
}

// TestStore_limit: there is room for maxRecords, and for more only in the place of
// servers that are no members.
func TestStore_limit(t *testing.T) {
	t.Parallel()
	n := openStore(t, filepath.Join(t.TempDir(), "peers"))
	var members []raft.Server
	raise := func(i int) error {
		id := raft.ServerID(fmt.Sprintf("n%d.0", i))
		members = append(members, raft.Server{ID: id})
		return n.Raise(Log, id, Position{1, 1}, func() []raft.Server { return members })
	}
	for i := range maxRecords {
		if err := raise(i); err != nil {
			t.Fatalf("mark %d: %v", i, err)
		}
	}
	if err := raise(maxRecords); err == nil {
		t.Error("there was room for one more")
	}
	members = members[1:]
	if err := raise(maxRecords + 1); err != nil || n.Get(Log, "n0.0") != (Position{}) {
		t.Errorf("no room was made for a member: %v", err)
	}
}

// BenchmarkStore_Raise is what a leader adds to each acknowledgement.
func BenchmarkStore_Raise(b *testing.B) {
	n := openStore(b, filepath.Join(b.TempDir(), "peers"))
	for i := range b.N {
		if err := n.Raise(Log, "n1.0123456789abcdef", Position{1, uint64(i + 1)}, nil); err != nil {
			b.Fatal(err)
		}
	}
}

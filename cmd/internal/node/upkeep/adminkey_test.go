package upkeep

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// A request that others could have written, or of long ago, makes no key.
func TestWatcher_rejects(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, requestFile)
	r := AdminKeyRequests{DataDir: dir}
	put := func(at time.Time, mode os.FileMode) {
		t.Helper()
		b, err := json.Marshal(request{ID: "k", Hash: make([]byte, 32), At: at})
		if err == nil {
			err = os.WriteFile(path, b, mode)
		}
		if err == nil {
			err = os.Chmod(path, mode)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	refused := func(want string, stays bool) {
		t.Helper()
		if err := r.poll(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		if _, err := os.Lstat(path); (err == nil) != stays {
			t.Errorf("%s: the request is there: %t", want, err == nil)
		}
	}
	if err := r.poll(t.Context()); err != nil {
		t.Errorf("without a request: %v", err)
	}
	put(time.Now(), 0o620)
	refused("only its owner can access", true)
	put(time.Now().Add(-requestLifetime-time.Minute), 0o600)
	refused("expired after 1h0m0s and was deleted", false)
	if err := os.WriteFile(path, []byte(strings.Repeat("x", maxRequestBytes+1)), 0o600); err != nil {
		t.Fatal(err)
	}
	refused("it cannot be read", true)
	if err := os.Rename(path, path+".real"); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(path+".real", path); err != nil {
		t.Fatal(err)
	}
	refused("too many levels of symbolic links", true)
}

package lifecycle

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.etcd.io/bbolt"

	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/config"
)

// What a start would stumble over is found, and nothing is written.
func TestCheck(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() }) // after the parallel tests below
	taken := l.Addr().String()
	free := func(c *config.Config) {
		c.DataDir, c.APIAddr, c.PeerAddr, c.AdminAddr = filepath.Join(t.TempDir(), "new", "data"), "127.0.0.1:0", "127.0.0.1:0", ""
	}
	for name, tt := range map[string]struct {
		change func(c *config.Config)
		want   []string
	}{
		"nothing":      {func(*config.Config) {}, nil},
		"taken":        {func(c *config.Config) { c.APIAddr, c.PeerAddr = taken, taken }, []string{taken + " is already in use", "--api-addr", "--peer-addr"}},
		"another's":    {func(c *config.Config) { c.AdminAddr = "192.0.2.1:8602" }, []string{"--admin-addr: 192.0.2.1:8602 is not an address of this machine"}},
		"below a file": {func(c *config.Config) { c.DataDir = filepath.Join(fileIn(t, t.TempDir(), "file"), "data") }, []string{"--data-dir: this user cannot write to "}},
		"half restored": {func(c *config.Config) {
			c.DataDir = t.TempDir()
			fileIn(t, filepath.Join(c.DataDir, "recovery"), "ready")
		}, []string{"a recovery is in progress"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := config.Default()
			free(&c)
			tt.change(&c)
			warnings, err := Check(t.Context(), c)
			if len(warnings) > 0 || (err == nil) != (tt.want == nil) {
				t.Errorf("%v, %v", warnings, err)
			}
			for _, s := range tt.want {
				if err != nil && !strings.Contains(err.Error(), s) {
					t.Errorf("%v, want %s", err, s)
				}
			}
			if _, err := os.Stat(c.DataDir); name == "nothing" && !os.IsNotExist(err) {
				t.Errorf("the data directory was made: %v", err)
			}
		})
	}
}

// The addresses of the node that runs with this configuration are no mistake.
func TestCheck_running(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	c := config.Default()
	c.DataDir, c.APIAddr, c.PeerAddr, c.AdminAddr = t.TempDir(), l.Addr().String(), "127.0.0.1:0", ""
	state, err := bbolt.Open(filepath.Join(c.DataDir, datadir.ConfigFile), 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	warnings, err := Check(t.Context(), c)
	if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0], "a node is running") {
		t.Errorf("%v, %v", warnings, err)
	}
	if err := state.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := Check(t.Context(), c); err == nil || !strings.Contains(err.Error(), "is already in use") {
		t.Errorf("after its end: %v", err)
	}
}

// fileIn makes a file in a directory, and that if it is not there.
func fileIn(t *testing.T, dir, name string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

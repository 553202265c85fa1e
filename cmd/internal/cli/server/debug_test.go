package server_test

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// readBundle returns the files of a bundle by their name below its folder.
func readBundle(t *testing.T, file string) map[string]string {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		_, name, _ := strings.Cut(h.Name, "/")
		files[name] = string(content)
	}
}

// INV cli-bundle-no-keys.
func TestDebugBundle(t *testing.T) {
	t.Parallel()
	n := clitest.NewSequenceNode(t, map[string][]string{
		"GET /cluster/1/health": {`{"nodes":[{"nodeId":"n1","version":"v1"}]}`},
		"GET /readyz?verbose":   {`{"status":"ok"}`},
		"GET /metrics":          {"belfry_raft_term 3\n# a-key-of-sixteen\n"},
	})
	n.Answers["GET /cluster/1/nodes"] = []string{`{"nodes":[{"nodeId":"n1","apiAddress":"` + strings.TrimPrefix(n.URL, "http://") + `"},{"nodeId":"n2"}]}`}
	dir := t.TempDir()
	out, log := filepath.Join(dir, "x.tar.gz"), filepath.Join(dir, "n1.log")
	if err := os.WriteFile(log, []byte("\x00a line with a-key-of-sixteen\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	bundle := func(args ...string) clitest.Result {
		return clitest.Run(t, "", []string{cmdutil.EnvAPIKey + "=a-key-of-sixteen", cmdutil.EnvURL + "=" + n.URL}, append([]string{"debug", "bundle", "--out", out}, args...)...)
	}
	got := bundle("--add", log)
	got.Expect(t, cli.ExitOK, "")
	files := readBundle(t, out)
	for name, want := range map[string]string{
		"about.txt": "v1.2.3", "nodes.json": `"n2"`, "health.json": `"v1"`, "nodes/n1/metrics.txt": "belfry_raft_term 3",
		"errors.txt": "partitions.json: ", // that was refused
	} {
		if !strings.Contains(files[name], want) {
			t.Errorf("%s is %q, want %q in it", name, files[name], want)
		}
	}
	if !strings.Contains(files["errors.txt"], "nodes/n2: its address is unknown") {
		t.Errorf("errors: %q", files["errors.txt"])
	}
	added := ""
	for name, text := range files {
		if strings.Contains(text, "a-key-of-sixteen") {
			t.Errorf("%s holds the key", name)
		}
		if path.Dir(name) == "added" {
			added += text
		}
	}
	if added != "a line with ********\n" {
		t.Errorf("added is %q", added)
	}
	bundle().Expect(t, cli.ExitUsage, "already exists")
	if err := os.Remove(out); err != nil {
		t.Fatal(err)
	}
	bundle("--add", clitest.WriteFile(t, "n1.log.gz", "\x1f\x8b\x08")).Expect(t, cli.ExitFailed, "unpack it first")
	bundle("--add", dir).Expect(t, cli.ExitFailed, "is not a file")
	if _, err := os.Stat(out); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("half a bundle stayed: %v", err)
	}
}

package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/belfry/chaos/process"
	"example.com/belfry/fsm/seal"
)

var update = flag.Bool("update", false, "write the table of docs/reference/metrics.md")

// binary is the path of belfry, built once for all tests.
var binary string

func TestMain(m *testing.M) {
	var belfry process.Builder
	var err error
	if binary, err = belfry.Path(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	environ := process.Environ() // also for the nodes that scripts start
	os.Clearenv()
	for _, v := range environ {
		name, value, _ := strings.Cut(v, "=")
		_ = os.Setenv(name, value)
	}
	m.Run() // its code becomes the exit code
	if err := belfry.Close(); err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
}

// running is a belfry that ends with its test.
type running struct {
	*process.Program
	out *process.Output
}

func start(tb testing.TB, dir string, environ []string, args ...string) running {
	tb.Helper()
	cmd := exec.Command(binary, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), environ...)
	return begin(tb, cmd)
}

func begin(tb testing.TB, cmd *exec.Cmd) running {
	tb.Helper()
	out := &process.Output{}
	p, err := process.Run(cmd, out)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(p.Kill)
	return running{p, out}
}

// waitFor returns when the output holds text.
func (p running) waitFor(tb testing.TB, text string) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), time.Minute)
	defer cancel()
	if err := p.WaitFor(ctx, text); err != nil {
		tb.Fatalf("%v:\n%s", err, p.out)
	}
}

// exit waits for the end and returns the exit code.
func (p running) exit(tb testing.TB) int {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), time.Minute)
	defer cancel()
	code, err := p.ExitCode(ctx)
	if err != nil {
		tb.Fatalf("%v:\n%s", err, p.out)
	}
	return code
}

// freeBase finds an API port with n free neighbours and free peer ports above.
func freeBase(tb testing.TB, n int) int {
	tb.Helper()
	var offsets []int
	for i := range n {
		offsets = append(offsets, i, i+100)
	}
	base, err := process.FreePorts(offsets...)
	if err != nil {
		tb.Fatal(err)
	}
	return base
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func get(tb testing.TB, url, key string) (int, string) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), 10*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		tb.Fatal(err)
	}
	if key != "" {
		req.Header.Set("Authorization", "App "+key)
	}
	resp, err := (&http.Client{}).Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer func() { _ = resp.Body.Close() }()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		tb.Fatal(err)
	}
	return resp.StatusCode, string(b)
}

// The command lines that tools depend on, with a graceful end by SIGTERM.
func TestServe_contract(t *testing.T) {
	t.Parallel()
	dir, base := t.TempDir(), freeBase(t, 2)
	addr := func(i int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(base+i)) }
	env := []string{"BELFRY_ADMIN_KEY=contract-test-key-0123"}
	n1 := start(t, dir, env, "serve", "--node-id", "n1", "--data-dir", "n1", "--api-addr", addr(0), "--peer-addr", addr(100), "--bootstrap", "--dev")
	n1.waitFor(t, "node n1 is serving")
	n2 := start(t, dir, env, "serve", "--node-id", "n2", "--data-dir", "n2", "--api-addr", addr(1), "--peer-addr", addr(101), "--join", addr(100), "--dev")
	n2.waitFor(t, "node n2 is serving")
	if code, body := get(t, "http://"+addr(1)+"/cluster/1/nodes", "contract-test-key-0123"); code != http.StatusOK || !strings.Contains(body, `"nodeId":"n1"`) {
		t.Errorf("nodes: %d %s", code, body)
	}
	for _, page := range []string{"/livez", "/openapi.yaml", "/docs", "/metrics"} {
		if code, body := get(t, "http://"+addr(0)+page, "contract-test-key-0123"); code != http.StatusOK || body == "" {
			t.Errorf("%s: %d %.100s", page, code, body)
		}
	}
	for _, p := range []running{n2, n1} {
		p.Signal(syscall.SIGTERM)
		begin := time.Now()
		if code := p.exit(t); code != 0 {
			t.Errorf("exit %d after SIGTERM:\n%s", code, p.out)
		}
		if d := time.Since(begin); d > 30*time.Second {
			t.Errorf("the graceful stop took %s", d)
		}
	}
	if strings.Contains(n1.out.String()+n2.out.String(), "contract-test-key") {
		t.Error("the admin key is printed")
	}
}

// Without BELFRY_ADMIN_KEY a key is made, goes to a file and not to the log, and works.
//
//test:long
func TestServe_bootstrapKey(t *testing.T) {
	t.Parallel()
	dir, base := t.TempDir(), freeBase(t, 1)
	api := fmt.Sprintf("127.0.0.1:%d", base)
	args := []string{"serve", "--node-id", "n1", "--data-dir", "n1", "--api-addr", api, "--peer-addr", fmt.Sprintf("127.0.0.1:%d", base+100), "--bootstrap", "--dev"}
	p := start(t, dir, []string{"BELFRY_ADMIN_KEY="}, args...)
	p.waitFor(t, "is in n1/admin.key")
	file := filepath.Join(dir, "n1", "admin.key")
	text, err := os.ReadFile(file)
	if st, statErr := os.Stat(file); err != nil || statErr != nil || st.Mode().Perm() != 0o600 {
		t.Fatalf("%s: %v, %v, %v", file, st, err, statErr)
	}
	key := strings.TrimSpace(string(text))
	if code, body := get(t, "http://"+api+"/subscriptions/1/profiles", key); code != http.StatusOK {
		t.Errorf("with the key of the file: %d %s", code, body)
	}
	p.Signal(syscall.SIGINT)
	if code := p.exit(t); code != 0 {
		t.Fatalf("exit %d after SIGINT:\n%s", code, p.out)
	}
	again := start(t, dir, []string{"BELFRY_ADMIN_KEY="}, args...)
	again.waitFor(t, "is in n1/admin.key")
	if now, err := os.ReadFile(file); err != nil || string(now) != string(text) {
		t.Errorf("the second start changed the file: %v", err)
	}
	if strings.Contains(p.out.String()+again.out.String(), "blf_") {
		t.Error("the output has a key")
	}
	if code, body := get(t, "http://"+api+"/subscriptions/1/profiles", key); code != http.StatusOK {
		t.Errorf("after the restart: %d %s", code, body)
	}
	again.Signal(syscall.SIGTERM)
	_ = again.exit(t)
}

func TestServe_refuses(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	taken, free := l.Addr().String(), fmt.Sprintf("127.0.0.1:%d", freeBase(t, 1))
	tests := []struct {
		name string
		args []string
		want string
	}{
		{"api port", []string{"--api-addr", taken, "--peer-addr", free}, taken + " is already in use: stop the other program, or choose another address with --api-addr"},
		{"peer port", []string{"--api-addr", free, "--peer-addr", taken}, taken + " is already in use: stop the other program, or choose another address with --peer-addr"},
		{"public address", []string{"--api-addr", "0.0.0.0:8600"}, "--api-addr must be a loopback address"},
	}
	for _, tt := range tests {
		p := start(t, t.TempDir(), nil, append([]string{"serve", "--node-id", "n1", "--data-dir", "d", "--bootstrap", "--dev"}, tt.args...)...)
		if code := p.exit(t); code != 2 || !strings.Contains(p.out.String(), tt.want) {
			t.Errorf("%s: exit %d, want 2 and %q:\n%s", tt.name, code, tt.want, p.out)
		}
	}
}

// What "make run" and "make cluster" do, twice in the same directory.
//
//test:long
func TestDemo(t *testing.T) {
	t.Parallel()
	for _, nodes := range []string{"1", "3"} {
		dir, port := t.TempDir(), strconv.Itoa(freeBase(t, 3))
		for i := range 2 {
			begin := time.Now()
			p := start(t, dir, nil, "demo", "--nodes", nodes, "--port", port, "--exit-after-demo")
			if code := p.exit(t); code != 0 || !strings.Contains(p.out.String(), "every signature was verified") {
				t.Fatalf("%s nodes, run %d: exit %d\n%s", nodes, i+1, code, p.out)
			}
			if d := time.Since(begin); d > time.Minute {
				t.Errorf("%s nodes, run %d took %s", nodes, i+1, d)
			}
		}
	}
}

// The demo goes on with the data of the last time, and Ctrl-C ends it cleanly.
func TestDemo_keepAndInterrupt(t *testing.T) {
	t.Parallel()
	dir, port := t.TempDir(), strconv.Itoa(freeBase(t, 1))
	for _, keep := range []string{"--keep=false", "--keep=true"} {
		p := start(t, dir, nil, "demo", "--port", port, keep)
		p.waitFor(t, "Press Ctrl-C to stop.")
		for _, want := range []string{"documentation  http://127.0.0.1:" + port + "/docs", "console        http://127.0.0.1:" + port + "/console/", "API key        demo-", "curl -s"} {
			if !strings.Contains(p.out.String(), want) {
				t.Errorf("%q is not printed:\n%s", want, p.out)
			}
		}
		p.Signal(syscall.SIGINT)
		if code := p.exit(t); code != 0 || !strings.HasSuffix(p.out.String(), "stopped\n") {
			t.Errorf("exit %d after Ctrl-C:\n%s", code, p.out)
		}
	}
}

// masterKeys creates a master key file outside every data directory, which --backup-to needs.
func masterKeys(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "master.keys")
	if _, err := seal.CreateRing(path); err != nil {
		t.Fatal(err)
	}
	return path
}

// docs/reference/metrics.md lists exactly the metrics of a running node.
func TestDocs_metrics(t *testing.T) {
	t.Parallel()
	dir, base := t.TempDir(), freeBase(t, 1)
	api := fmt.Sprintf("127.0.0.1:%d", base)
	const key = "metrics-test-key-0123"
	p := start(t, dir, []string{"BELFRY_ADMIN_KEY=" + key}, "serve", "--node-id", "n1", "--data-dir", "n1", "--api-addr", api, "--peer-addr", fmt.Sprintf("127.0.0.1:%d", base+100), "--bootstrap", "--dev",
		"--history-archive", "archive", "--backup-to", "backups", "--master-key-file", masterKeys(t))
	p.waitFor(t, "is serving")
	get(t, "http://"+api+"/metrics", key) // makes the series of HTTP requests
	code, page := get(t, "http://"+api+"/metrics", key)
	if code != http.StatusOK {
		t.Fatalf("/metrics: %d %s", code, page)
	}
	const begin = "| metric | type | meaning |\n| --- | --- | --- |\n"
	want := begin + metricRows(page)
	const path = "../../docs/reference/metrics.md"
	doc, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text, got, _ := strings.Cut(string(doc), begin)
	if *update {
		if err := os.WriteFile(path, []byte(text+want), 0o600); err != nil {
			t.Fatal(err)
		}
		return
	}
	if begin+got != want {
		t.Errorf("docs/reference/metrics.md is not current: run \"go test ./cmd/belfry -run TestDocs_metrics -update\"; the node has\n%s", want)
	}
}

// metricRows makes table rows of the belfry_ metrics of a page.
func metricRows(page string) string {
	help, rows := map[string]string{}, []string{}
	for line := range strings.Lines(page) {
		f := strings.SplitN(strings.TrimSpace(line), " ", 4)
		if len(f) < 4 || f[0] != "#" || !strings.HasPrefix(f[2], "belfry_") {
			continue
		}
		switch f[1] {
		case "HELP":
			help[f[2]] = f[3]
		case "TYPE":
			rows = append(rows, fmt.Sprintf("| `%s` | %s | %s |\n", f[2], f[3], strings.ReplaceAll(help[f[2]], "|", `\|`)))
		}
	}
	slices.Sort(rows)
	return strings.Join(rows, "")
}

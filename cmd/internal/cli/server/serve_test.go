package server_test

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/cli/server"
)

// fakeNode is a node without sockets and disks.
type fakeNode struct {
	o        cmdutil.NodeOptions
	startErr error
	stopErr  error
	key      string
	done     chan error
	started  chan struct{} // closed by Start
	stopping chan struct{} // closed by Stop
	// block makes Start or Stop wait for its context; hang makes Stop wait
	// for release, whatever its context says.
	blockStart, blockStop bool
	hang                  chan struct{}
	// deadline is what Stop's context allowed.
	deadline time.Duration
}

func newFakeNode() *fakeNode {
	return &fakeNode{done: make(chan error, 1), started: make(chan struct{}), stopping: make(chan struct{})}
}

func (n *fakeNode) Start(ctx context.Context) error {
	close(n.started)
	if n.blockStart {
		<-ctx.Done()
		return ctx.Err()
	}
	return n.startErr
}

func (n *fakeNode) Stop(ctx context.Context) error {
	if d, ok := ctx.Deadline(); ok {
		n.deadline = time.Until(d)
	}
	close(n.stopping)
	if n.blockStop {
		<-ctx.Done()
		return ctx.Err()
	}
	if n.hang != nil {
		<-n.hang
	}
	return n.stopErr
}

func (n *fakeNode) APIAddr() string { return "127.0.0.1:8600" }

func (n *fakeNode) PeerAddr() string { return "127.0.0.1:8700" }

func (n *fakeNode) AdminAddr() string { return n.o.Config.AdminAddr }

func (n *fakeNode) BootstrapKey() (string, bool) { return n.key, n.key != "" }

func (n *fakeNode) Done() <-chan error { return n.done }

func (n *fakeNode) Alive() error { return nil }

func (n *fakeNode) OnReload(string, func(context.Context) error, ...string) {}

func (n *fakeNode) Reload(context.Context) error { return nil }

// serving is a serve command that runs in a goroutine.
type serving struct {
	node     *fakeNode
	out, err clitest.Buffer
	stop     context.CancelFunc
	fast     chan struct{}
	code     chan int
}

func startServe(tb testing.TB, n *fakeNode, args ...string) *serving {
	tb.Helper()
	s := &serving{node: n, fast: make(chan struct{}), code: make(chan int, 1)}
	ctx, cancel := context.WithCancel(tb.Context())
	s.stop = cancel
	tb.Cleanup(cancel)
	all := append([]string{"serve", "--node-id", "n1", "--data-dir", filepath.Join(tb.TempDir(), "d"), "--bootstrap", "--dev"}, args...)
	go func() {
		s.code <- cli.Run(ctx, cli.Options{
			NewNode: func(o cmdutil.NodeOptions) (cmdutil.Node, error) { n.o = o; return n, nil },
			Version: "v1.2.3", Stdout: &s.out, Stderr: &s.err, Fast: s.fast,
			Environ: []string{"BELFRY_LOG_LEVEL=warn", "BELFRY_NODE_IDD=x"},
		}, all)
	}()
	return s
}

func TestServe_graceful(t *testing.T) {
	t.Parallel()
	n := newFakeNode()
	n.key = "blf_made_at_bootstrap"
	s := startServe(t, n, "--drain-timeout", "7s", "--admin-addr", "127.0.0.1:8650")
	<-n.started
	s.stop()
	if code := <-s.code; code != cli.ExitOK {
		t.Fatalf("exit %d: %s", code, s.err.String())
	}
	for _, want := range []string{"node n1 is serving", "http://127.0.0.1:8600", "peers  127.0.0.1:8700", "admin  http://127.0.0.1:8650"} {
		if !strings.Contains(s.out.String(), want) {
			t.Errorf("%q is not announced:\n%s", want, s.out.String())
		}
	}
	if out := s.out.String() + s.err.String(); strings.Contains(out, n.key) || !strings.Contains(out, n.o.Config.FirstKeyFile()) {
		t.Errorf("without a terminal, the output must name the file and not the key:\n%s", out)
	}
	if n.deadline > 7*time.Second || n.deadline < 6*time.Second {
		t.Errorf("Stop had %s, want the drain timeout of 7s", n.deadline)
	}
	if n.o.Version != "v1.2.3" || n.o.Config.NodeID != "n1" || !n.o.Config.Dev || n.o.Logger == nil {
		t.Errorf("the node was made of %+v", n.o)
	}
	if !strings.Contains(s.err.String(), "BELFRY_NODE_IDD is not a setting") {
		t.Errorf("no warning of the unknown variable: %s", s.err.String())
	}
}

// The drain timeout bounds a stop that does not come to an end by itself.
func TestServe_drainTimeout(t *testing.T) {
	t.Parallel()
	n := newFakeNode()
	n.blockStop = true
	s := startServe(t, n, "--drain-timeout", "1s")
	<-n.started
	s.stop()
	if code := <-s.code; code != cli.ExitFailed || !strings.Contains(s.err.String(), "deadline exceeded") {
		t.Errorf("exit %d: %s", code, s.err.String())
	}
}

// INV cli-second-signal.
func TestServe_secondSignal(t *testing.T) {
	t.Parallel()
	for name, set := range map[string]func(*fakeNode){
		"a node that heeds its context": func(n *fakeNode) { n.blockStop = true },
		"a node that hangs":             func(n *fakeNode) { n.hang = make(chan struct{}); t.Cleanup(func() { close(n.hang) }) },
	} {
		n := newFakeNode()
		set(n)
		s := startServe(t, n)
		<-n.started
		s.stop()
		<-n.stopping
		begin := time.Now()
		close(s.fast)
		code := <-s.code
		if d := time.Since(begin); code != cli.ExitFailed || d > server.FastStop+time.Second || !strings.Contains(s.err.String(), "second signal") {
			t.Errorf("%s: exit %d after %s: %s", name, code, d, s.err.String())
		}
	}
}

// A signal during a start that does not come to an end stops it, as gracefully as any other stop.
func TestServe_stopDuringStart(t *testing.T) {
	t.Parallel()
	n := newFakeNode()
	n.blockStart = true
	s := startServe(t, n, "--log-level", "info")
	<-n.started
	s.stop()
	if code := <-s.code; code != 0 || !strings.Contains(s.err.String(), "stopped while starting") {
		t.Errorf("exit %d: %s", code, s.err.String())
	}
}

func TestServe_partEnds(t *testing.T) {
	t.Parallel()
	n := newFakeNode()
	s := startServe(t, n)
	n.done <- errors.New("cluster: the disk is gone")
	if code := <-s.code; code != cli.ExitFailed || !strings.Contains(s.err.String(), "the disk is gone") {
		t.Errorf("exit %d: %s", code, s.err.String())
	}
	select {
	case <-n.stopping:
	default:
		t.Error("the node was not stopped")
	}
}

func TestServe_portTaken(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	_, taken := net.Listen("tcp", l.Addr().String())
	if !errors.Is(taken, syscall.EADDRINUSE) {
		t.Fatal(taken)
	}
	for _, flagName := range []string{"--api-addr", "--peer-addr", "--admin-addr"} {
		n := newFakeNode()
		n.startErr = errors.Join(errors.New("open the cluster"), taken)
		s := startServe(t, n, flagName, l.Addr().String())
		code := <-s.code
		want := l.Addr().String() + " is already in use: stop the other program, or choose another address with " + flagName
		if code != cli.ExitUsage || !strings.Contains(s.err.String(), want) {
			t.Errorf("exit %d: %q, want %q", code, s.err.String(), want)
		}
	}
}

func TestServe_firstStart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	args := []string{"serve", "--node-id", "n1", "--data-dir", dir, "--dev"}
	clitest.Run(t, "", nil, args...).Expect(t, cli.ExitUsage, `use "belfry backup restore" with the old master key file. Use --bootstrap only for the first node of a new or restored cluster`)
	clitest.Run(t, "", nil, "serve", "--node-id", "n1", "--data-dir", filepath.Join(dir, "none"), "--dev").Expect(t, cli.ExitUsage, "is empty, so this is a first start")
	if err := os.WriteFile(filepath.Join(dir, "state"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	clitest.Run(t, "", nil, args...).Expect(t, cli.ExitFailed, "no node is expected here")
	clitest.Run(t, "", nil, "serve", "--node-id", "n1", "--data-dir", filepath.Join(dir, "state"), "--dev").Expect(t, cli.ExitUsage, "--data-dir")
}

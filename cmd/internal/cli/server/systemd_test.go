package server_test

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// livelyNode may hang.
type livelyNode struct {
	*reloadingNode
	hangs atomic.Bool
}

func (n *livelyNode) Alive() error {
	if n.hangs.Load() {
		return errors.New("the dispatcher has not answered")
	}
	return nil
}

// messages reads what is sent to a socket as the service manager does.
func messages(t *testing.T, path string) (next func() string) {
	t.Helper()
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return func() string {
		t.Helper()
		if err := conn.SetReadDeadline(time.Now().Add(10 * time.Second)); err != nil {
			t.Fatal(err)
		}
		b := make([]byte, 4096)
		n, err := conn.Read(b)
		if err != nil {
			t.Fatal(err)
		}
		return string(b[:n])
	}
}

// The service manager hears of start, readiness, reload and stop, and as often as
// its watchdog asks that the node works, but not while it hangs.
func TestServe_notifies(t *testing.T) {
	t.Parallel()
	dir, err := os.MkdirTemp("", "n") //nolint:usetesting // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	for name, path := range map[string]string{"file": filepath.Join(dir, "notify"), "abstract": "@belfry-test-" + strconv.Itoa(os.Getpid())} {
		next := messages(t, path)
		// other skips signs of life.
		other := func() string {
			for {
				if m := next(); m != "WATCHDOG=1" {
					return m
				}
			}
		}
		n := &livelyNode{reloadingNode: &reloadingNode{fakeNode: newFakeNode(), reloaded: make(chan struct{}, 1)}}
		requests := make(chan struct{})
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		code := make(chan int, 1)
		go func() {
			code <- cli.Run(ctx, cli.Options{
				NewNode: func(o cmdutil.NodeOptions) (cmdutil.Node, error) { n.o = o; return n, nil }, Reloads: func() <-chan struct{} { return requests },
				Environ: []string{"NOTIFY_SOCKET=" + path, "WATCHDOG_USEC=20000", "WATCHDOG_PID=" + strconv.Itoa(os.Getpid())},
			}, []string{"serve", "--node-id", "n1", "--data-dir", filepath.Join(dir, "d"), "--bootstrap", "--dev", "--drain-timeout", "7s"})
		}()
		expect := func(want ...string) {
			t.Helper()
			got := other()
			for _, w := range want {
				if !strings.Contains("\n"+got, "\n"+w) {
					t.Errorf("%s: got %q, want %q", name, got, w)
				}
			}
		}
		expect("STATUS=starting")
		expect("READY=1\n", "STATUS=serving on 127.0.0.1:8600")
		if m := next(); m != "WATCHDOG=1" {
			t.Errorf("%s: no sign of life but %q", name, m)
		}
		requests <- struct{}{}
		expect("RELOADING=1\n", "MONOTONIC_USEC=")
		expect("READY=1\n")
		n.hangs.Store(true)
		expect("STATUS=unresponsive: the dispatcher has not answered")
		n.hangs.Store(false)
		if m := next(); m != "WATCHDOG=1" { // nothing else has come, so there was none while it hung
			t.Errorf("%s: got %q", name, m)
		}
		stop()
		expect("STOPPING=1\n", "EXTEND_TIMEOUT_USEC=9000000\n")
		if c := <-code; c != cli.ExitOK {
			t.Errorf("%s: exit %d", name, c)
		}
	}
}

package server_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/config"
)

// reloadingNode records its reloads.
type reloadingNode struct {
	*fakeNode
	settings func(context.Context) error
	files    []string
	err      error
	reloaded chan struct{}
}

func (n *reloadingNode) OnReload(_ string, run func(context.Context) error, files ...string) {
	n.settings, n.files = run, files
}

func (n *reloadingNode) Reload(ctx context.Context) error {
	err := errors.Join(n.settings(ctx), n.err)
	n.reloaded <- struct{}{}
	return err
}

// A request to reload takes a new log level over, names what needs a restart,
// and says what cannot be used.
func TestServe_reload(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "belfry.yaml")
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("logLevel: warn\n")
	n := &reloadingNode{fakeNode: newFakeNode(), reloaded: make(chan struct{})}
	requests := make(chan struct{})
	var out, errOut clitest.Buffer
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	code := make(chan int, 1)
	go func() {
		code <- cli.Run(ctx, cli.Options{
			NewNode: func(o cmdutil.NodeOptions) (cmdutil.Node, error) { n.o = o; return n, nil }, Stdout: &out, Stderr: &errOut,
			Reloads: func() <-chan struct{} { return requests }, Environ: []string{"BELFRY_CONFIG=" + file},
		}, []string{"serve", "--node-id", "n1", "--data-dir", filepath.Join(t.TempDir(), "d"), "--bootstrap", "--dev"})
	}()
	reload := func() {
		requests <- struct{}{}
		<-n.reloaded
	}
	<-n.started
	write("logLevel: debug\nbootstrap: false\ndrainTimeout: 9s\nadminAddr: 127.0.0.1:8650\n")
	reload()
	if !n.o.Logger.IsDebug() {
		t.Error("the new log level is not in force")
	}
	write("logLevel: loud\n")
	n.err = errors.New("certificates: the key does not match")
	reload()
	stop()
	select {
	case c := <-code:
		if c != cli.ExitOK {
			t.Errorf("exit %d", c)
		}
	case <-time.After(10 * time.Second):
		t.Fatal("it did not end")
	}
	if len(n.files) != 1 || n.files[0] != file {
		t.Errorf("files to watch: %q", n.files)
	}
	for _, want := range []string{`"settings":"--admin-addr, --drain-timeout"`, `"@message":"reloaded"`, "--log-level must be one of", "the key does not match"} {
		if !strings.Contains(errOut.String(), want) {
			t.Errorf("%q is not told:\n%s", want, errOut.String())
		}
	}
	if n.o.Config.LogLevel != "warn" || !n.o.Logger.IsDebug() {
		t.Error("settings that cannot be used have changed something")
	}
}

// Every setting says what becomes of its change.
func TestConfig_needRestart(t *testing.T) {
	t.Parallel()
	a := config.Default()
	b := a
	b.LogLevel, b.Bootstrap, b.Join = "debug", true, []string{"a:1"}
	if names := a.NeedRestart(b); len(names) != 0 {
		t.Errorf("no restart is needed for %q", names)
	}
	b.EgressPorts, b.Dev = []uint16{443}, true
	if names := a.NeedRestart(b); len(names) != 2 || names[0] != "--dev" || names[1] != "--egress-ports" {
		t.Errorf("a restart is needed for %q", names)
	}
}

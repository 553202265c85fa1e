// Command belfry is the belfry server and its command-line tools in one binary. The commands
// are in package cli; this package adds signal handling, the real node, GC pacing and the exit
// code.
package main

import (
	"context"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"golang.org/x/term"

	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/node"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/upkeep"
)

func main() {
	role := os.Getenv(roleEnv)
	_ = os.Unsetenv(roleEnv) // it is not for processes of this one
	switch {
	case role == roleScribe:
		os.Exit(runScribe())
	case role == "" && os.Getpid() == 1 && len(os.Args) > 1 && os.Args[1] == "serve":
		os.Exit(runInit())
	default:
		os.Exit(run())
	}
}

func run() int {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	go paceHeap(ctx)
	asked := newSignals(stop)
	in := make(chan os.Signal, 2)
	signal.Notify(in, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	go asked.handle(in)
	return cli.Run(ctx, cli.Options{
		NewNode:             newNode,
		CheckBackup:         checkBackup,
		Restore:             datadir.Restore,
		RequestAdminKey:     upkeep.RequestAdminKey,
		CheckCertificates:   node.CheckCertificates,
		CheckMachine:        node.CheckMachine,
		ConfigurationSchema: node.ConfigurationSchema,
		Recover:             recoverNode,
		Version:             currentVersion(),
		Stdin:               os.Stdin,
		Terminal:            term.IsTerminal(int(os.Stdin.Fd())),
		Stdout:              os.Stdout,
		Stderr:              os.Stderr,
		Environ:             os.Environ(),
		ConfigDir:           configDir(),
		Fast:                asked.fast,
		OwnLog:              func() (io.Writer, error) { return catchStderr() },
		SurviveClosedPipes:  surviveClosedPipes,
		TakeStandardLog:     true,
		Reloads:             asked.reload,
	}, os.Args[1:])
}

// surviveClosedPipes makes a write to a closed standard output or error fail, instead of ending
// the process. Child processes would inherit signal.Ignore.
func surviveClosedPipes() { signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) }

// configDir is where the user's contexts are; empty: the system names no place.
func configDir() string {
	dir, err := os.UserConfigDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "belfry")
}

func newNode(o cmdutil.NodeOptions) (cmdutil.Node, error) {
	n, err := node.New(node.Options{Config: o.Config, Logger: o.Logger, Version: o.Version, DroppedLogLines: o.DroppedLogLines})
	if err != nil {
		return nil, err // a nil *node.Node in a cmdutil.Node would not be nil
	}
	return n, nil
}

func checkBackup(path string) (backup.Contents, error) {
	return datadir.CheckBackup(context.Background(), path, os.TempDir())
}

func recoverNode(ctx context.Context, o cmdutil.RecoverOptions) (kept string, err error) {
	r, err := datadir.Recover(ctx, datadir.RecoverOptions{NodeID: o.NodeID, DataDir: o.DataDir, PeerAddress: o.PeerAddress, Agree: o.Agree})
	return r.Kept, err
}

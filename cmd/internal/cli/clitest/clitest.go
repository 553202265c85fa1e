// Package clitest runs whole command lines against fake nodes, for tests. It imports the command tree, so
// only external test packages can use it.
package clitest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/config"
)

// Buffer collects output, and is safe for concurrent use.
type Buffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

// Write appends p.
func (b *Buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

// String returns what was written so far.
func (b *Buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// Result is what a command printed, and its exit code.
type Result struct {
	Code     int
	Out, Err string
}

// Run runs a command line with this standard input and environment. It cannot start a node. Backups,
// restores and certificate checks are fakes whose results depend on the names that they are given.
func Run(tb testing.TB, stdin string, environ []string, args ...string) Result {
	tb.Helper()
	var out, errOut Buffer
	code := cli.Run(tb.Context(), cli.Options{
		NewNode: func(cmdutil.NodeOptions) (cmdutil.Node, error) { return nil, errors.New("no node is expected here") },
		CheckBackup: func(path string) (backup.Contents, error) {
			b, err := os.ReadFile(path) //nolint:gosec // the test names the file
			if string(b) == "with events" {
				return backup.Contents{ConfigIndex: 7, EventsIndex: 50, Owed: 12, DeadLetters: 3}, nil
			}
			if err == nil && string(b) != "whole" {
				err = errors.New("it is truncated")
			}
			return backup.Contents{ConfigIndex: 7}, err
		},
		CheckCertificates: func(c config.Config) ([]string, error) {
			switch c.PeerTLSCert {
			case "soon":
				return []string{"--peer-tls-cert: it ends soon"}, nil
			case "wrong":
				return nil, errors.New("--peer-tls-cert: it has ended")
			}
			return nil, nil
		},
		CheckMachine: func(context.Context, config.Config) ([]string, error) { return nil, nil },
		Restore: func(r backup.RestoreOptions) (backup.Contents, error) {
			if r.DataDir == "tls" {
				return backup.Contents{AutoTLS: true}, nil
			}
			if r.DataDir == "full" {
				return backup.Contents{}, errors.New("--data-dir full is not empty")
			}
			if want := (backup.RestoreOptions{Backup: "b", NodeID: "n1", DataDir: "d", PeerAddress: "h:1"}); r != want {
				tb.Errorf("restore %+v, want %+v", r, want)
			}
			return backup.Contents{ConfigIndex: 7}, nil
		},
		RequestAdminKey: func(dir string) (string, func() bool, error) {
			if dir == "none" {
				return "", nil, errors.New("--data-dir none is not the data directory of a node")
			}
			return "blf_new", func() bool { return dir == "runs" }, nil
		},
		Version: "v1.2.3", Stdin: strings.NewReader(stdin), Stdout: &out, Stderr: &errOut, Environ: environ,
	}, args)
	return Result{Code: code, Out: out.String(), Err: errOut.String()}
}

// Expect checks the exit code, and that standard error contains message. An error must be one line, which
// for serve is a JSON log record.
func (o Result) Expect(tb testing.TB, code int, message string) {
	tb.Helper()
	var record map[string]any
	if json.Unmarshal([]byte(o.Err), &record) == nil {
		o.Err = fmt.Sprintf("belfry: %v\n", record["@message"])
	}
	if o.Code != code || !strings.Contains(o.Err, message) {
		tb.Errorf("exit %d, %q; want %d, %q", o.Code, o.Err, code, message)
	}
	if code != cli.ExitOK && (strings.Count(o.Err, "\n") != 1 || !strings.HasPrefix(o.Err, "belfry: ")) {
		tb.Errorf("an error must be one line: %q", o.Err)
	}
}

// RunIn runs a command line with the options o, for a user whose contexts are in dir.
func RunIn(tb testing.TB, dir string, o cli.Options, args ...string) Result {
	tb.Helper()
	var out, errOut Buffer
	o.ConfigDir, o.Stdout, o.Stderr = dir, &out, &errOut
	code := cli.Run(tb.Context(), o, args)
	return Result{Code: code, Out: out.String(), Err: errOut.String()}
}

// The API keys of [OptionsFor]: one for the source of an import, and one for the node.
const (
	SourceKey = "0123456789abcdef0123456789abcdef-01234567-89ab-cdef-0123-456789abcdef"
	NodeKey   = "a-key-of-belfry-0123"
)

// OptionsFor returns options whose environment has the address of a node and every key and secret that a
// command needs.
func OptionsFor(url string) cli.Options {
	return cli.Options{Environ: []string{cmdutil.EnvURL + "=" + url, cmdutil.EnvAPIKey + "=" + NodeKey, "BELFRY_FROM_API_KEY=" + SourceKey, "BELFRY_SECRET=a-long-secret"}}
}

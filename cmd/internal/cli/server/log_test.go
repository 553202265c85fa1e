package server_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// stalledReader takes nothing until reads is closed.
type stalledReader struct {
	clitest.Buffer
	reads chan struct{}
}

func (r *stalledReader) Write(p []byte) (int, error) {
	<-r.reads
	return r.Buffer.Write(p)
}

// INV cli-last-words, and the limits of all other waits for a reader.
func TestServe_stalledReader(t *testing.T) {
	t.Parallel()
	const soon = cmdutil.FlushTimeout - time.Millisecond
	for name, tt := range map[string]struct {
		fails        bool
		signals      int
		reads, exits time.Duration
		want         string
	}{
		"a stop":                     {signals: 1, reads: time.Hour, exits: cmdutil.FlushTimeout},
		"a reader just in time":      {signals: 1, reads: soon, exits: soon, want: "log lines were dropped"},
		"two signals":                {signals: 2, reads: time.Hour, exits: cmdutil.BriefFlush},
		"a fatal error":              {fails: true, reads: time.Hour, exits: time.Hour, want: "the disk is gone"},
		"a fatal error and a signal": {fails: true, signals: 1, reads: time.Hour, exits: cmdutil.FlushTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				n, out := newFakeNode(), &stalledReader{reads: make(chan struct{})}
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				fast, ended := make(chan struct{}), make(chan struct{})
				o := cli.Options{NewNode: func(o cmdutil.NodeOptions) (cmdutil.Node, error) { n.o = o; return n, nil }, Stdout: out, Stderr: out, Fast: fast}
				go func() {
					defer close(ended)
					cli.Run(ctx, o, []string{"serve", "--node-id", "n1", "--data-dir", t.TempDir(), "--bootstrap", "--dev"})
				}()
				synctest.Wait()
				for n.o.DroppedLogLines() < 200 {
					n.o.Logger.Info(strings.Repeat("x", 8<<10))
					synctest.Wait()
				}
				if tt.fails {
					n.done <- errors.New("the disk is gone")
				}
				for _, signal := range []func(){stop, func() { close(fast) }}[:tt.signals] {
					synctest.Wait()
					signal()
				}
				begin := time.Now()
				time.AfterFunc(tt.reads, func() { close(out.reads) })
				<-n.stopping
				if time.Since(begin) > 0 {
					t.Error("the stop has waited for the reader")
				}
				<-ended
				if time.Since(begin) != tt.exits || !strings.Contains(out.String(), tt.want) {
					t.Errorf("exit after %s; want it after %s, with %q", time.Since(begin), tt.exits, tt.want)
				}
				<-out.reads
			})
		})
	}
}

// What others in the process write to the standard library's log stays out of a node's log.
func TestServe_sharedProcess(t *testing.T) {
	t.Parallel()
	n := newFakeNode()
	s := startServe(t, n)
	<-n.started
	_ = (&http.Cookie{Name: "a", Value: ";"}).String() // net/http logs the invalid byte
	s.stop()
	if code := <-s.code; code != cli.ExitOK || strings.Contains(s.err.String(), "invalid byte") {
		t.Errorf("exit %d: %s", code, s.err.String())
	}
}

package cli

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// stalledReader takes nothing until reads is closed.
type stalledReader struct {
	lockedBuffer
	reads chan struct{}
}

func (r *stalledReader) Write(p []byte) (int, error) {
	<-r.reads
	return r.lockedBuffer.Write(p)
}

// INV cli-last-words, and the limits of all other waits for a reader.
func TestServe_stalledReader(t *testing.T) {
	t.Parallel()
	const soon = FlushTimeout - time.Millisecond
	for name, tt := range map[string]struct {
		key          string
		fails        bool
		signals      int
		reads, exits time.Duration
		want         string
	}{
		"a stop":                     {signals: 1, reads: time.Hour, exits: FlushTimeout},
		"a reader just in time":      {signals: 1, reads: soon, exits: soon, want: "log lines were dropped"},
		"the first key":              {key: "blf_first", signals: 1, reads: time.Hour, exits: time.Hour, want: "blf_first"},
		"the key and two signals":    {key: "blf_first", signals: 2, reads: time.Hour, exits: BriefFlush},
		"a fatal error":              {fails: true, reads: time.Hour, exits: time.Hour, want: "the disk is gone"},
		"a fatal error and a signal": {fails: true, signals: 1, reads: time.Hour, exits: FlushTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				n, out := newFakeNode(), &stalledReader{reads: make(chan struct{})}
				n.key = tt.key
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				fast, ended := make(chan struct{}), make(chan struct{})
				o := Options{NewNode: func(o NodeOptions) (Node, error) { n.o = o; return n, nil }, Stdout: out, Stderr: out, Fast: fast}
				go func() {
					defer close(ended)
					Run(ctx, o, []string{"serve", "--node-id", "n1", "--data-dir", t.TempDir(), "--bootstrap", "--dev"})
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
				if <-n.stopping; time.Since(begin) > 0 {
					t.Error("the stop has waited for the reader")
				}
				if <-ended; time.Since(begin) != tt.exits || !strings.Contains(out.String(), tt.want) {
					t.Errorf("exit after %s; want it after %s, with %q", time.Since(begin), tt.exits, tt.want)
				}
				<-out.reads
			})
		})
	}
}

func TestAnnounce_closedOutput(t *testing.T) {
	t.Parallel()
	var log lockedBuffer
	o := &Options{Stderr: &log}
	out := o.OpenOutput("error", "text")
	r, w := io.Pipe()
	r.Close()
	out.Announce(w, "blf_first", true)
	o.FlushOutput(t.Context())
	if got := log.String(); !strings.Contains(got, "belfry keys recover-admin") || strings.Contains(got, "blf_first") {
		t.Errorf("the log: %q", got)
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
	if code := <-s.code; code != ExitOK || strings.Contains(s.err.String(), "invalid byte") {
		t.Errorf("exit %d: %s", code, s.err.String())
	}
}

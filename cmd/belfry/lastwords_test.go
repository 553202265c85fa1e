package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/chaos/process"
)

// records parses a log in which every line must be JSON.
func records(t *testing.T, log string) (all []map[string]any) {
	t.Helper()
	for line := range strings.Lines(log) {
		var r map[string]any
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			t.Errorf("not JSON: %.200q", line)
		}
		all = append(all, r)
	}
	return all
}

// Text becomes one record when it ends, a crash with its reason, and no more of
// it is kept than the limit.
func TestScribe(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		var out bytes.Buffer
		done := make(chan struct{})
		go func() {
			defer close(done)
			scribe(r, &out)
		}()
		say := func(parts ...string) {
			for _, p := range parts {
				_, _ = io.WriteString(w, p)
			}
			time.Sleep(2 * wordsPause)
		}
		say("http: superfluous", " call\n")
		say("fatal error: all goroutines are asleep\n\ngoroutine 1:\n", strings.Repeat("x", maxWords))
		say("panic: \"a\" <b>\n\ngoroutine 7 [running]:\n")
		_ = w.Close()
		<-done
		got := records(t, out.String())
		if len(got) != 3 {
			t.Fatalf("%d records: %.500s", len(got), out.String())
		}
		if got[0]["@level"] != "warn" || got[0]["output"] != "http: superfluous call" {
			t.Errorf("stray text: %v", got[0])
		}
		if got[1]["@message"] != "the process has crashed" || got[1]["reason"] != "fatal error: all goroutines are asleep" || got[1]["dropped_bytes"] != float64(len("fatal error: all goroutines are asleep\n\ngoroutine 1:\n")) {
			t.Errorf("a fatal error: %.200v", got[1])
		}
		if got[2]["reason"] != `panic: "a" <b>` || !strings.Contains(fmt.Sprint(got[2]["output"]), "goroutine 7") {
			t.Errorf("a panic: %v", got[2])
		}
	})
}

// Everything that a node writes to a log in JSON is JSON: also when it crashes,
// and when it cannot start. With a log in text it is text.
//
//test:long
func TestServe_lastWords(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		format string
		args   []string
		crash  bool
		want   string
	}{
		"a crash, JSON":        {"json", nil, true, `"reason":"SIGQUIT: quit"`},
		"a crash, text":        {"text", nil, true, "\nSIGQUIT: quit"},
		"a wrong value, JSON":  {"json", []string{"--lease-ttl", "soon"}, false, `"@message":"invalid argument`},
		"a wrong value, text":  {"text", []string{"--lease-ttl", "soon"}, false, "belfry: invalid argument"},
		"a wrong folder, JSON": {"json", []string{"--data-dir", "/dev/null/d"}, false, "not a directory"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			base := freeBase(t, 1)
			errOut := &process.Output{}
			args := []string{"serve", "--node-id", "n1", "--data-dir", t.TempDir(), "--bootstrap", "--dev", "--log-format", c.format}
			args = append(args, "--api-addr", fmt.Sprintf("127.0.0.1:%d", base), "--peer-addr", fmt.Sprintf("127.0.0.1:%d", base+100))
			cmd := exec.Command(binary, append(args, c.args...)...)
			cmd.Env, cmd.Stderr = append(os.Environ(), "BELFRY_ADMIN_KEY=last-words-key-0123"), errOut
			p := begin(t, cmd)
			if c.crash {
				p.waitFor(t, "is serving")
				p.Signal(syscall.SIGQUIT)
			}
			if code := p.exit(t); code == 0 {
				t.Error("exit 0")
			}
			if !strings.Contains(errOut.String(), c.want) {
				t.Errorf("want %q in\n%.2000s", c.want, errOut.String())
			}
			if c.format == "json" {
				records(t, errOut.String())
			}
		})
	}
}

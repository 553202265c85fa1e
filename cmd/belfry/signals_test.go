package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
)

// What a command does with each signal, before and after it can reload.
func TestSignals(t *testing.T) {
	t.Parallel()
	tty := filepath.Join(t.TempDir(), "tty")
	if err := os.WriteFile(tty, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	hup, term, interrupt := syscall.SIGHUP, syscall.SIGTERM, syscall.SIGINT
	for name, c := range map[string]struct {
		reloads           bool
		terminal          string
		sent              []os.Signal
		reload, end, fast bool
	}{
		"hangup of a node":                       {true, "", []os.Signal{hup, hup}, true, false, false},
		"hangup of a node on a terminal":         {true, tty, []os.Signal{hup}, true, false, false},
		"end of the terminal of a node":          {true, tty + "-gone", []os.Signal{hup, hup}, false, true, false},
		"hangup of a command that cannot reload": {false, "", []os.Signal{hup, hup}, false, true, false},
		"one signal":                             {true, "", []os.Signal{term}, false, true, false},
		"two signals":                            {true, "", []os.Signal{term, interrupt}, false, true, true},
		"reload while it ends":                   {true, "", []os.Signal{term, hup}, true, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				ended := false
				s := &signals{end: func() { ended = true }, fast: make(chan struct{}), terminal: c.terminal}
				var reloads <-chan struct{}
				if c.reloads {
					reloads = s.reload()
				}
				in := make(chan os.Signal, len(c.sent))
				for _, sig := range c.sent {
					in <- sig
				}
				go s.handle(in)
				synctest.Wait()
				fast := false
				select {
				case <-s.fast:
					fast = true
				default:
				}
				if len(reloads) > 0 != c.reload || ended != c.end || fast != c.fast {
					t.Errorf("reload %t, end %t, fast %t; want %t, %t, %t", len(reloads) > 0, ended, fast, c.reload, c.end, c.fast)
				}
				close(in)
			})
		})
	}
}

// SIGHUP reloads a node, which goes on with its work.
//
//test:long
func TestServe_hangup(t *testing.T) {
	t.Parallel()
	dir, base := t.TempDir(), freeBase(t, 1)
	file := filepath.Join(dir, "belfry.yaml")
	api := fmt.Sprintf("127.0.0.1:%d", base)
	if err := os.WriteFile(file, []byte("logLevel: info\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p := start(t, dir, nil, "serve", "--config", file, "--node-id", "n1", "--data-dir", "n1", "--api-addr", api, "--peer-addr", fmt.Sprintf("127.0.0.1:%d", base+100), "--bootstrap", "--dev")
	p.waitFor(t, "is serving")
	p.Signal(syscall.SIGHUP)
	p.waitFor(t, `"@message":"reloaded"`)
	if code, body := get(t, "http://"+api+"/livez", ""); code != http.StatusOK {
		t.Errorf("after the reload: %d %s", code, body)
	}
	p.Signal(syscall.SIGTERM)
	if code := p.exit(t); code != 0 {
		t.Errorf("exit %d:\n%s", code, p.out)
	}
}

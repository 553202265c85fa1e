package main

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

// A node whose log reader is gone starts and stops as usual.
//
//test:long
func TestServe_closedLog(t *testing.T) {
	t.Parallel()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	r.Close()
	defer w.Close()
	base := freeBase(t, 1)
	cmd := exec.Command(binary, "serve", "--node-id", "n1", "--data-dir", t.TempDir(), "--bootstrap", "--dev", "--log-format", "text",
		"--api-addr", fmt.Sprintf("127.0.0.1:%d", base), "--peer-addr", fmt.Sprintf("127.0.0.1:%d", base+100))
	cmd.Stderr = w
	p := begin(t, cmd)
	p.waitFor(t, "The first admin key")
	p.Signal(syscall.SIGTERM)
	if code := p.exit(t); code != 0 {
		t.Errorf("exit %d", code)
	}
}

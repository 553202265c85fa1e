//go:build interop

package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
)

// TestInterop_quickstart runs the commands of docs/quickstart.md: five of them end with a
// verified invoice.paid, and the rest with a webhook request whose signature is valid.
func TestInterop_quickstart(t *testing.T) {
	t.Parallel()
	blocks := pageCommands(t, "quickstart.md")
	run, first, curl, verify := blocks[0], blocks[1], blocks[4], strings.TrimPrefix(blocks[6], "text")
	if n := strings.Count(strings.TrimSpace(run+first[1:]), "\n") + 1; n > 5 || strings.TrimSpace(run) != "make run" {
		t.Fatalf("%d commands lead to the first event:%s%s", n, run, first)
	}
	dir, port, hook := t.TempDir(), strconv.Itoa(freeBase(t, 1)), dispatchtest.New(t, dispatchtest.Options{})
	docs, err := filepath.Abs("../../docs")
	if err := errors.Join(err, os.Symlink(docs, filepath.Join(dir, "docs")), os.Mkdir(filepath.Join(dir, "bin"), 0o700), os.Symlink(binary, filepath.Join(dir, "bin/belfry"))); err != nil {
		t.Fatal(err)
	}
	demo := start(t, dir, nil, "demo", "--port", port) // make run
	defer demo.exit(t)
	defer demo.Signal(syscall.SIGINT) // a demo that is killed leaves its node running
	demo.waitFor(t, "Press Ctrl-C to stop.")
	shell := func(commands string) running {
		commands = strings.NewReplacer("http://127.0.0.1:8600", "http://127.0.0.1:"+port, "http://127.0.0.1:9000", hook.URL, "bin/belfry listen", "exec bin/belfry listen").Replace(commands)
		cmd := exec.Command("bash", "-euc", commands)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "BELFRY_URL=http://127.0.0.1:"+port, "XDG_CONFIG_HOME="+dir)
		return begin(t, cmd)
	}
	shell(first).waitFor(t, " BILLING invoice.paid first verified\n  {\"id\":\"in_1\",\"amount\":4200}\n")

	export, _, _ := strings.Cut(first[1:], "\n")
	if calls := shell(export + curl); calls.exit(t) != 0 || refused.MatchString(calls.out.String()) {
		t.Fatalf("%s\n%s", curl, calls.out)
	}
	got := hook.Next(t)
	if want := "\n" + string(got.Body) + "\n"; !strings.HasSuffix(blocks[5], want) {
		t.Errorf("the page shows %s, but the body is %s", blocks[5], got.Body)
	}
	writeFile(t, filepath.Join(dir, "body.json"), string(got.Body))
	if check := shell(strings.Replace(verify, "t=…,v1=…", got.Header.Get("Stripe-Signature"), 1)); check.exit(t) != 0 {
		t.Errorf("%s\n%s", verify, check.out)
	}
}

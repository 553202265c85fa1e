//go:build interop

package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

// pageCommands are the blocks of a page of the documentation that a reader is to run.
func pageCommands(t *testing.T, page string) (blocks []string) {
	t.Helper()
	for i, part := range strings.Split(readFile(t, filepath.Join("../../docs", page)), "```") {
		if i%2 == 1 {
			blocks = append(blocks, part)
		}
	}
	return blocks
}

// pageSays fails unless the page has these words. A test calls it for each step that is not in a
// code block, so that it does nothing that a reader is not told.
func pageSays(t *testing.T, page, words string) {
	t.Helper()
	if !strings.Contains(readFile(t, filepath.Join("../../docs", page)), words) {
		t.Fatalf("%s does not tell its reader %q", page, words)
	}
}

// refused finds answers that are errors, in either model of the API.
var refused = regexp.MustCompile(`(?m)^.*("status":[45]\d\d|"requestError"|"key":null|parse error).*$`)

// A reader pastes the manual's commands into terminals, in one built clone. Only the ports differ.
type reader struct {
	t     *testing.T
	dir   string
	ports *strings.Replacer
}

func newReader(t *testing.T) reader {
	t.Helper()
	base := freeBase(t, 5)
	var pairs []string
	for port, offset := range map[string]int{"8600": 0, "8601": 1, "8602": 2, "3000": 3, "9000": 4, "8700": 100, "8701": 101, "8702": 102} {
		pairs = append(pairs, port, fmt.Sprint(base+offset))
	}
	r := reader{t, t.TempDir(), strings.NewReplacer(pairs...)}
	workshop{t, r.dir}.tool("python3")
	examples := filepath.Join(r.dir, "docs/examples")
	if err := errors.Join(os.CopyFS(examples, os.DirFS("../../docs/examples")), os.CopyFS(filepath.Join(r.dir, "api/client/python"), os.DirFS("../../api/client/python")),
		os.Mkdir(filepath.Join(r.dir, "bin"), 0o700), os.Symlink(binary, filepath.Join(r.dir, "bin/belfry"))); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"northwind.yaml", "app.py", "receiver.py"} {
		file := filepath.Join(examples, "platform", name)
		writeFile(t, file, r.ports.Replace(readFile(t, file)))
	}
	return r
}

// foreground finds the commands that run until Ctrl-C. They replace the shell, to get its signals.
var foreground = regexp.MustCompile(`python3|bin/belfry (serve|listen|demo)`)

// terminal runs commands in a new shell. The pasted texts take the place of its ellipses.
func (r reader) terminal(commands string, pasted ...string) running {
	r.t.Helper()
	commands = foreground.ReplaceAllString(r.ports.Replace(commands), "exec $0")
	for _, text := range pasted {
		commands = strings.Replace(commands, "…", text, 1)
	}
	defaults := r.ports.Replace("BELFRY_API_ADDR=127.0.0.1:8600 BELFRY_PEER_ADDR=127.0.0.1:8700 BELFRY_URL=http://127.0.0.1:8600")
	cmd := exec.Command("bash", "-euc", commands)
	cmd.Dir = r.dir
	cmd.Env = append(os.Environ(), append(strings.Fields(defaults), "BELFRY_ADMIN_KEY=", "XDG_CONFIG_HOME="+r.dir)...)
	return begin(r.t, cmd)
}

// interrupt presses Ctrl-C in terminals, and waits for their programs to end.
func (r reader) interrupt(terminals ...running) {
	r.t.Helper()
	for _, p := range terminals {
		p.Signal(syscall.SIGTERM) // Python ignores SIGINT if the tests run in the background
	}
	for _, p := range terminals {
		p.exit(r.t)
	}
}

// TestInterop_firstHour follows the README, the quickstart and the guide, in one folder and on the same ports.
func TestInterop_firstHour(t *testing.T) {
	t.Parallel()
	r := newReader(t)
	followReadme(t, r)
	left := followQuickstart(t, r)
	pageSays(t, "start/guide.md", "stop its nodes and its webhook")
	r.interrupt(left...)
	followGuide(t, r)
}

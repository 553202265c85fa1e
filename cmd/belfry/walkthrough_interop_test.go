//go:build interop

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
)

// A typed command of a page, and the lines that it prints there.
type typed struct{ command, output string }

// transcript reads the blocks of a page that show a terminal.
func transcript(t *testing.T, page string) (commands []typed) {
	t.Helper()
	for _, block := range pageCommands(t, page) {
		text, ok := strings.CutPrefix(block, "console\n")
		if !ok {
			continue
		}
		here := "" // the word that ends the input of the last command
		for line := range strings.Lines(text) {
			command, isCommand := strings.CutPrefix(line, "$ ")
			switch {
			case here != "":
				commands[len(commands)-1].command += line
				if strings.TrimSpace(line) == here {
					here = ""
				}
			case isCommand:
				commands = append(commands, typed{command: command})
				if strings.Contains(command, "<<END") {
					here = "END"
				}
			default:
				commands[len(commands)-1].output += line
			}
		}
	}
	return commands
}

// TestInterop_walkthrough types all of docs/start/walkthrough.md into one shell, and
// wants the output that the page shows; "…" stands for any.
func TestInterop_walkthrough(t *testing.T) {
	t.Parallel()
	for _, tool := range []string{"bash", "curl", "pgrep"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("the page needs %s: install it", tool)
		}
	}
	hook := dispatchtest.New(t, dispatchtest.Options{})
	base := freeBase(t, 5)
	for base%10 != 0 { // the page writes the ports of node 1 as 8601 and 8701
		base = freeBase(t, 5)
	}
	place := strings.NewReplacer("127.0.0.1:860", fmt.Sprintf("127.0.0.1:%d", base/10), "127.0.0.1:870", fmt.Sprintf("127.0.0.1:%d", base/10+10), "http://127.0.0.1:9000", hook.URL)

	const mark = "\x1e"
	commands := transcript(t, "start/walkthrough.md")
	script := ""
	for _, c := range commands {
		script += "printf '" + mark + "'\n" + place.Replace(c.command)
	}
	shell := exec.CommandContext(t.Context(), "bash", "-c", script)
	shell.Dir, shell.Env = t.TempDir(), append(os.Environ(), "PATH="+filepath.Dir(binary)+":"+os.Getenv("PATH"))
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	end := func() error { return syscall.Kill(-shell.Process.Pid, syscall.SIGKILL) } // with its nodes
	shell.Cancel = end
	out, err := shell.Output()
	_ = end() // there may be none left
	if err != nil {
		t.Errorf("the shell: %v", err)
	}
	outputs := strings.Split(string(out), mark)[1:]
	if len(outputs) != len(commands) {
		t.Fatalf("%d of %d commands ran:\n%s", len(outputs), len(commands), out)
	}
	for i, c := range commands {
		pattern := strings.ReplaceAll(regexp.QuoteMeta(c.output), "…", "(?s:.*)")
		if !regexp.MustCompile("^" + pattern + "$").MatchString(outputs[i]) {
			t.Errorf("$ %sprinted\n%swant\n%s", c.command, outputs[i], c.output)
		}
	}
	for _, id := range []string{"m-1", "m-2"} {
		if got := hook.Next(t); !strings.Contains(string(got.Body), id) {
			t.Errorf("the webhook got %s, want %s", got.Body, id)
		}
	}
}

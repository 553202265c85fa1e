package released

import (
	"bytes"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
)

// flagLine is a flag as the help shows it: --name ARG, then the text, in which
// the environment variable and the default stand.
var flagLine = regexp.MustCompile(`^\s+(?:-\w, |    )--([\w-]+)(?: (\S+))?\s{2,}(.*)$`)

var (
	inBrackets = regexp.MustCompile(`\[(BELFRY_\w+)\]`)
	hasDefault = regexp.MustCompile(`\(default (.*)\)$`)
	subCommand = regexp.MustCompile(`^  ([a-z][\w-]*)  `)
)

// flagsOf lists the commands and flags below a command: one line each, of
// command, flag, argument, variable and default.
func flagsOf(help func(args ...string) string, command ...string) []string {
	name := "belfry " + strings.Join(command, " ")
	_, usage, _ := strings.Cut(help(append(slices.Clone(command), "--help")...), "Usage:\n")
	if !strings.HasPrefix(usage, "  "+name) {
		return nil // an unknown command gets the help of its parent
	}
	out := []string{strings.TrimSpace(name)}
	commands := false
	for line := range strings.SplitSeq(usage, "\n") {
		if !strings.HasPrefix(line, " ") { // a heading: commands stand under that of their group
			commands = line != "Aliases:" && line != "Examples:"
		}
		if m := subCommand.FindStringSubmatch(line); commands && m != nil {
			out = append(out, flagsOf(help, append(slices.Clone(command), m[1])...)...)
		}
		if m := flagLine.FindStringSubmatch(line); m != nil && m[1] != "help" { // all have that
			out = append(out, strings.Join([]string{strings.TrimSpace(name), "--" + m[1], m[2], first(inBrackets, m[3]), first(hasDefault, m[3])}, "\t"))
		}
	}
	return out
}

func first(r *regexp.Regexp, s string) string {
	if m := r.FindStringSubmatch(s); m != nil {
		return m[1]
	}
	return ""
}

// TestFlags: every command line of the baseline is understood, with the same defaults.
func TestFlags(t *testing.T) {
	t.Parallel()
	if *of != "" {
		writeBaseline(t, "flags.txt", flagsOf(func(args ...string) string {
			out, err := exec.CommandContext(t.Context(), *of, args...).CombinedOutput()
			if err != nil {
				t.Fatal(err)
			}
			return string(out)
		}))
		return
	}
	have := flagsOf(func(args ...string) string {
		var out bytes.Buffer
		if code := cli.Run(t.Context(), cli.Options{Stdout: &out, Stderr: &out}, args); code != cli.ExitOK {
			t.Fatalf("%v: exit code %d: %s", args, code, out.String())
		}
		return out.String()
	})
	for _, line := range baselineLines(t, "flags.txt") {
		if !slices.ContainsFunc(have, func(h string) bool { return serves(h, line) }) {
			t.Errorf("this is gone or another one: %s", line)
		}
	}
}

// serves reports whether the flag of now takes what the one of before took. A
// list of choices may have grown.
func serves(now, before string) bool {
	n, b := strings.Split(now, "\t"), strings.Split(before, "\t")
	if len(n) != len(b) || len(n) < 3 {
		return now == before
	}
	choices := strings.Split(n[2], "|")
	for c := range strings.SplitSeq(b[2], "|") {
		if !slices.Contains(choices, c) {
			return false
		}
	}
	n[2], b[2] = "", ""
	if slices.Contains([]string{"--require-https", "--backup-events", "--events"}, n[1]) && b[4] == "" && n[4] == "true" {
		b[4] = n[4] // since release 0.6, with an upgrade step in the changelog
	}
	if n[4] == "auto" && slices.Contains([]string{"--max-account-backlog", "--max-backlog", "--dead-letter-bytes", "--max-dead-letters", "--attempt-log-bytes", "--unmatched-bytes"}, n[1]) {
		b[4] = n[4] // likewise
	}
	if n[1] == "--rate" && n[4] == "" && slices.Contains([]string{"belfry recover-events", "belfry catch-up"}, n[0]) {
		b[4] = n[4] // likewise
	}
	return slices.Equal(n, b)
}

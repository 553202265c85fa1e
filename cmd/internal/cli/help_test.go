package cli_test

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

func TestHelp_everyCommandHasAGroup(t *testing.T) {
	t.Parallel()
	for _, cmd := range cli.Root().Commands() {
		if !cmd.Hidden && cmd.GroupID == "" {
			t.Errorf("%s is in no group", cmd.CommandPath())
		}
	}
}

func TestHelp_order(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{}, {"--help"}, {"help"}} {
		_, groups, _ := strings.Cut(clitest.Run(t, "", nil, args...).Out, "Get started:")
		var names []string
		for _, m := range regexp.MustCompile(`(?m)^  ([a-z][a-z-]*) `).FindAllStringSubmatch(groups, -1) {
			names = append(names, m[1])
		}
		got := strings.Join(names, " ")
		if !strings.HasPrefix(got, "demo serve context create send ") || !strings.Contains(got, " recover-events resend ") || !strings.HasSuffix(got, " replay catch-up") {
			t.Errorf("%q lists %s", args, got)
		}
	}
}

// The help of a command that is easily taken for another names the other.
func TestHelp_pointsTheWay(t *testing.T) {
	t.Parallel()
	for command, others := range map[string][]string{
		"replay": {"recover-events", "resend"}, "replay start": {"recover-events", "resend"}, "catch-up": {"recover-events", "resend"},
		"resend": {"recover-events"}, "recover-events": {"resend"}, "dead-letters": {"recover-events"},
		"recover": {"recover-events", "cluster recover"}, "cluster recover": {"recover-events"},
		"keys": {"create key", "get keys", "cluster master-keys"}, "cluster master-keys": {"create key", "cluster recover-admin"},
	} {
		help := clitest.Run(t, "", nil, strings.Fields(command+" --help")...).Out
		for _, other := range others {
			if !strings.Contains(help, `"belfry `+other+`"`) {
				t.Errorf("the help of %s does not name %s", command, other)
			}
		}
	}
}

// Every command has an example of itself, and the tree accepts every command line in it.
func TestHelp_examples(t *testing.T) {
	t.Parallel()
	for _, cmd := range append(allCommands(cli.Root()), cli.Root()) {
		shown := false
		for _, args := range commandLines(cmd.Example) {
			found, err := parse(args)
			switch {
			case err != nil:
				t.Errorf("the example %q of %s: %v", args, cmd.CommandPath(), err)
			case unlisted(found) && found.CommandPath() != cmd.CommandPath():
				t.Errorf("the example %q of %s has an unlisted name", args, cmd.CommandPath())
			case unlisted(cmd), strings.HasPrefix(found.CommandPath()+" ", cmd.CommandPath()+" "):
				shown = true // an unlisted name shows the listed one
			}
		}
		if !shown {
			t.Errorf("%s has no example of itself: %q", cmd.CommandPath(), cmd.Example)
		}
	}
}

func TestHelp_staleExamplesAreFound(t *testing.T) {
	t.Parallel()
	for _, example := range []string{
		"belfry gett profiles",
		"belfry get profils",
		"belfry get profiles --no-such-flag",
		"belfry get profiles --limit many",
		"belfry event",
		"belfry event 'a b' c",
		"true | belfry version extra > file",
		"source <(belfry completion csh)",
	} {
		lines := commandLines(example)
		if len(lines) != 1 {
			t.Fatalf("%s has the command lines %q", example, lines)
		}
		if _, err := parse(lines[0]); err == nil {
			t.Errorf("%s is accepted", example)
		}
	}
}

func unlisted(cmd *cobra.Command) bool {
	return cmd != nil && (cmd.Hidden || unlisted(cmd.Parent()))
}

// parse returns the command of args after checking its flags and arguments, without running it.
func parse(args []string) (*cobra.Command, error) {
	cmd, rest, err := cli.Root().Find(args)
	if err != nil {
		return nil, err
	}
	if err := cmd.ParseFlags(rest); err != nil {
		return nil, err
	}
	if warnings, err := cmdutil.CheckFlagRules(cmd); err != nil || len(warnings) > 0 {
		return nil, errors.Join(err, fmt.Errorf("warnings: %q", warnings))
	}
	return cmd, cmd.ValidateArgs(cmd.Flags().Args())
}

var (
	shellWord    = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|\$\([^)]*\)|[^\s'"])+`)
	substitution = regexp.MustCompile(`<\((.*)\)`)
)

// commandLines returns the arguments of each call of belfry in a shell script.
func commandLines(script string) (lines [][]string) {
	endsCall := func(word string) bool { return slices.Contains([]string{"|", "&&", ">", "#"}, word) }
	for line := range strings.Lines(substitution.ReplaceAllString(script, "| $1")) {
		for words := shellWord.FindAllString(line, -1); len(words) > 0; {
			end := slices.IndexFunc(append(words, "#"), endsCall)
			if words[0] == "belfry" {
				var args []string
				for _, word := range words[1:end] {
					args = append(args, strings.Trim(word, `'"`))
				}
				lines = append(lines, args)
			}
			if end == len(words) || words[end] == "#" {
				break
			}
			words = words[end+1:]
		}
	}
	return lines
}

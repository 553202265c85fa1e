package cli_test

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

var update = flag.Bool("update", false, "write the golden files of testdata/help")

// The help of every command is what the golden files say.
func TestHelp_golden(t *testing.T) {
	t.Parallel()
	found := map[string]bool{}
	var walk func(c *cobra.Command)
	walk = func(c *cobra.Command) {
		for _, sub := range c.Commands() {
			walk(sub)
		}
		if c.Name() == "help" || strings.HasPrefix(c.CommandPath(), "belfry completion") {
			return
		}
		name := strings.ReplaceAll(c.CommandPath(), " ", "_") + ".txt"
		found[name] = true
		args := append(strings.Fields(c.CommandPath())[1:], "--help")
		got := clitest.Run(t, "", nil, args...)
		got.Expect(t, cli.ExitOK, "")
		golden := filepath.Join("testdata", "help", name)
		if *update {
			if err := os.WriteFile(golden, []byte(got.Out), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(golden)
		if err != nil {
			t.Fatal(err)
		}
		if got.Out != string(want) {
			t.Errorf("%s differs from what is printed; look at it and run the test with -update:\n%s", golden, got.Out)
		}
	}
	walk(cli.Root())
	files, err := filepath.Glob("testdata/help/*")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if !found[filepath.Base(f)] {
			t.Errorf("%s belongs to no command", f)
		}
	}
}

// INV cli-no-secret-flags: secrets come from the environment and from files.
func TestFlags_takeNoSecrets(t *testing.T) {
	t.Parallel()
	var walk func(c *cobra.Command)
	walk = func(c *cobra.Command) {
		for _, sub := range c.Commands() {
			walk(sub)
		}
		for _, name := range []string{"admin-key", "key", "secret", "password", "token", "api-key"} {
			if c.Flags().Lookup(name) != nil {
				t.Errorf("%s has the flag --%s", c.CommandPath(), name)
			}
		}
	}
	walk(cli.Root())
}

func TestRun_usage(t *testing.T) {
	t.Parallel()
	tests := []struct {
		args []string
		want string
	}{
		{[]string{"serv"}, `unknown command "serv" for "belfry"; did you mean serve?`},
		{[]string{"serve", "extra"}, `"belfry serve" takes no arguments, got "extra"`},
		{[]string{"serve", "--nope"}, `unknown flag: --nope; see "belfry serve --help"`},
		{[]string{"config", "chek"}, `unknown command "chek" for "belfry config"`},
		{[]string{"serve"}, "--node-id is required"},
		{[]string{"serve", "--lease-ttl", "soon"}, "must be a duration"},
		{[]string{"serve", "--config", "/does/not/exist"}, "no such file"},
		{[]string{"keys", "create"}, "--out is required"},
		{[]string{"send"}, "specify either --file"},
		{[]string{"send", "--file", "x", "--account", "a"}, "--account requires --payload"},
		{[]string{"verify-signature"}, "set BELFRY_WEBHOOK_SECRET"},
		{[]string{"demo", "--nodes", "6"}, "--nodes must be between 1 and 5"},
	}
	for _, tt := range tests {
		clitest.Run(t, "", nil, tt.args...).Expect(t, cli.ExitUsage, tt.want)
	}
}

func TestVersion(t *testing.T) {
	t.Parallel()
	for _, arg := range []string{"version", "--version"} {
		got := clitest.Run(t, "", nil, arg)
		got.Expect(t, cli.ExitOK, "")
		if !strings.HasPrefix(got.Out, "belfry v1.2.3 ") {
			t.Errorf("%s: got %q", arg, got.Out)
		}
	}
}

func TestCompletion(t *testing.T) {
	t.Parallel()
	for _, shell := range []string{"bash", "zsh", "fish"} {
		if got := clitest.Run(t, "", nil, "completion", shell); got.Code != cli.ExitOK || !strings.Contains(got.Out, "belfry") {
			t.Errorf("%s: exit %d, %d bytes", shell, got.Code, len(got.Out))
		}
	}
}

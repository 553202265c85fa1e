package cli_test

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

// untouchedNode returns the URL of a server that fails the test at any request.
func untouchedNode(t *testing.T) string {
	t.Helper()
	node := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("sent %s %s", r.Method, r.URL) }))
	t.Cleanup(node.Close)
	return node.URL
}

// INV cli-empty-selects-nothing.
//
//test:long
func TestTree_emptyFlags(t *testing.T) {
	t.Parallel()
	clears := regexp.MustCompile(`^(serve|config \w+) --|^(create|update) (\w+ --(name|description|transform)` +
		`|(profile|defaults) --(signing-scheme|signing-header|retry-policy|user-agent|header-prefix))$`)
	url, dir, checked := untouchedNode(t), t.TempDir(), 0
	for _, cmd := range allCommands(cli.Root()) {
		line := strings.Fields(pathOf(cmd))
		for _, args := range [][]string{nil, {"x"}, {"x", "y"}, {"/x"}} {
			if cmd.ValidateArgs(args) == nil {
				line = append(line, args...)
				break
			}
		}
		cmd.InheritedFlags() // adds them to Flags
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			flag := "--" + f.Name
			if clears.MatchString(pathOf(cmd) + " " + flag) {
				return
			}
			forms := [][]string{{flag + "="}, {flag + "= \t"}}
			if f.Value.Type() == "stringSlice" {
				forms = append(forms, []string{flag + "=a,"}, []string{flag + "=a", flag + "="})
			}
			for _, form := range forms {
				checked++
				got := clitest.RunIn(t, dir, clitest.OptionsFor(url), slices.Concat(line, form)...)
				if got.Code != cli.ExitUsage || !strings.Contains(got.Err, flag+" is empty") && !strings.Contains(got.Err, flag+`" flag`) {
					t.Errorf("%s %q: %+v", line, form, got)
				}
			}
		})
	}
	if checked < 1000 {
		t.Errorf("only %d command lines were checked", checked)
	}
}

//test:long
func TestTree_emptySelectors(t *testing.T) {
	t.Parallel()
	url, dir := untouchedNode(t), t.TempDir()
	for _, cmd := range allCommands(cli.Root()) {
		if cmd.Parent().Name() == "completion" { // cobra's own commands, which take no arguments
			continue
		}
		for _, args := range [][]string{{""}, {" "}, {"x", ""}} {
			if got := clitest.RunIn(t, dir, clitest.OptionsFor(url), slices.Concat(strings.Fields(pathOf(cmd)), args)...); got.Code != cli.ExitUsage {
				t.Errorf("%s %q: %+v", pathOf(cmd), args, got)
			}
		}
	}
	for cmd, line := range remoteLines(t, url) {
		if cmd.Flag("account") != nil {
			clitest.RunIn(t, dir, clitest.OptionsFor(url), slices.Concat(line, []string{"--account", ""})...).Expect(t, cli.ExitUsage, "--account is empty")
		}
		for _, name := range []string{"BELFRY_URL", "BELFRY_API_KEY", "BELFRY_CONTEXT"} {
			if line[0] == "context" && name == "BELFRY_CONTEXT" { // it is named by the argument
				continue
			}
			o := clitest.OptionsFor(url)
			o.Environ = append(o.Environ, name+"=")
			clitest.RunIn(t, dir, o, line...).Expect(t, cli.ExitUsage, name+" is set but empty")
		}
	}
	for _, file := range []string{`accountId: ""`, "accountId:"} {
		clitest.Run(t, file, clitest.OptionsFor(url).Environ, "create", "key", "k", "--file", "-").Expect(t, cli.ExitUsage, "accountId is empty")
	}
}

func TestEmpty_whereItHasAMeaning(t *testing.T) {
	t.Parallel()
	s, env := clitest.Scripted(t, nil)
	clitest.Run(t, "", env, "update", "profile", "p", "--description", "").Expect(t, cli.ExitOK, "")
	if !strings.Contains(s.Changes.String(), `{"description":""}`) {
		t.Errorf("sent %s", s.Changes.String())
	}
	clitest.Run(t, "", env, "update", "subscription", "s", "--filter", "").Expect(t, cli.ExitUsage, "set it to null with --file")
	key := clitest.WriteFile(t, "key", clitest.NodeKey)
	clitest.Run(t, "", append(env, "BELFRY_API_KEY="), "cluster", "transfer", "--key-file", key).Expect(t, cli.ExitOK, "")
	if got := clitest.Run(t, "", nil, "__complete", "get", ""); got.Code != cli.ExitOK || !strings.Contains(got.Out, "profile") {
		t.Errorf("completion: %+v", got)
	}
}

package cli_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// allCommands returns the commands below cmd.
func allCommands(cmd *cobra.Command) (all []*cobra.Command) {
	for _, sub := range cmd.Commands() {
		all = append(append(all, sub), allCommands(sub)...)
	}
	return all
}

func pathOf(cmd *cobra.Command) string { return strings.TrimPrefix(cmd.CommandPath(), "belfry ") }

// remoteLines returns, for every command that calls a node, arguments with which it gets that far.
// other is the URL for flags that need a second one.
func remoteLines(t *testing.T, other string) map[*cobra.Command][]string {
	t.Helper()
	object, config := clitest.WriteFile(t, "object", `{"description":"x"}`), clitest.WriteFile(t, "config.yaml", "profiles: []")
	cert, key := clitest.CertificateFiles(t)
	certificate := "x --cert " + cert + " --private-key " + key
	needs := map[string]string{
		"api": "DELETE /x", "apply": "--file " + config, "diff": "--file " + config, "send": "--file " + object, "import": "--from " + other,
		"backup save": "--out " + t.TempDir(), "debug bundle": "--out " + filepath.Join(t.TempDir(), "b"),
		"catch-up": "x --from 1h --yes", "recover-events": "x --from 1h --yes", "erase": "--event-id x --yes", "replay start": "--all", "resend": "x",
		"evaluate": "--filter true", "match": "--event x", "search": "x", "portal revoke": "x x", "test certificate": "x --profile x",
		"create certificate": certificate, "renew certificate": "old " + certificate, "create subscription": "x --channel SMS", "create channel": "X --event x",
		"update": "x --file " + object, "update defaults": "--user-agent x", "delete": "x --yes", "discard": "--all --yes",
	}
	lines := map[*cobra.Command][]string{}
	for _, cmd := range allCommands(cli.Root()) {
		if cmd.Flag("url") == nil || cmd.PersistentFlags().Lookup("url") != nil || pathOf(cmd) == "cluster" { // the last two only hold commands
			continue
		}
		args, ok := needs[pathOf(cmd)]
		if !ok {
			args = needs[cmd.Parent().Name()]
		}
		if args == "" && cmd.ValidateArgs(nil) != nil {
			args = "2"
		}
		lines[cmd] = strings.Fields(pathOf(cmd) + " " + args)
	}
	return lines
}

// INV cli-key-to-nodes.
//
//test:long
func TestTree_keyGoesOnlyToNodes(t *testing.T) {
	t.Parallel()
	node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// An import asks its source whether the URLs are swapped.
		if r.URL.Path != "/auth/1/session" || r.Header.Get("Authorization") != "App "+clitest.SourceKey {
			t.Errorf("the node got %s", r.URL)
		}
		w.WriteHeader(http.StatusUnauthorized)
	}))
	defer node.Close()
	meant := map[string]string{"create profile": "--webhook?", "update profile": "--webhook?", "test certificate": "--webhook?", "create security": "--token-url?", "listen": "--forward?", "import": "--from?"}
	for status, path := range map[int]string{http.StatusOK: "", http.StatusNotFound: "/hook", http.StatusTemporaryRedirect: "/"} {
		hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "" || r.Method != http.MethodGet {
				t.Errorf("the webhook got %s %s with %v", r.Method, r.URL, r.Header)
			}
			w.Header().Set("Location", node.URL+r.URL.Path)
			w.WriteHeader(status)
			io.WriteString(w, "{}")
		}))
		t.Cleanup(hook.Close)
		for cmd, line := range remoteLines(t, node.URL) {
			got := clitest.RunIn(t, t.TempDir(), clitest.OptionsFor(node.URL), slices.Concat(line, []string{"--url", hook.URL + path})...)
			if got.Code != cli.ExitUsage || got.Out != "" || strings.Count(got.Err, "is not a belfry node") != 1 || !strings.Contains(got.Err, meant[pathOf(cmd)]) {
				t.Errorf("%s after %d: %+v", line, status, got)
			}
		}
	}
}

// A gateway that passes on no request without a key can be trusted by its address.
func TestRemote_trustedURL(t *testing.T) {
	t.Parallel()
	gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer gateway.Close()
	env := clitest.OptionsFor(gateway.URL).Environ
	clitest.Run(t, "", env, "cluster", "transfer").Expect(t, cli.ExitUsage, cmdutil.EnvTrustedURL)
	env = append(env, cmdutil.EnvTrustedURL+"="+gateway.URL+"/")
	clitest.Run(t, "", env, "cluster", "transfer").Expect(t, cli.ExitOK, "")
	clitest.Run(t, "", env, "cluster", "transfer", "--url", gateway.URL+"/hook").Expect(t, cli.ExitUsage, "is not a belfry node")
}

// eachFlag calls check with every flag of every command, alone in a command of the same name.
func eachFlag(check func(name string, f *pflag.Flag, rules func() string)) {
	for _, cmd := range allCommands(cli.Root()) {
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			alone := &cobra.Command{Use: pathOf(cmd)}
			alone.Flags().AddFlag(f)
			check(pathOf(cmd)+" --"+f.Name, f, func() string {
				warnings, err := cmdutil.CheckFlagRules(alone)
				if err != nil {
					return err.Error()
				}
				return strings.Join(warnings, "\n")
			})
		})
	}
}

func TestTree_repeatedFlags(t *testing.T) {
	t.Parallel()
	eachFlag(func(name string, f *pflag.Flag, rules func() string) {
		values := []string{"11", "22"}
		if f.Value.Type() == "durationSlice" {
			values = []string{"11s", "22s"}
		}
		for _, value := range values {
			_ = f.Value.Set(value) // a repeat counts even if the value is invalid
		}
		if both := strings.Contains(f.Value.String(), strings.Join(values, ",")); both == strings.Contains(rules(), "more than once") {
			t.Errorf("%s has the value %s, with the message %q", name, f.Value, rules())
		}
	})
	for _, cmd := range allCommands(cli.Root()) {
		if cmd.PersistentPreRunE != nil || cmd.PersistentPreRun != nil {
			t.Errorf("%s replaces the hook that checks flags", pathOf(cmd))
		}
	}
}

func TestTree_commas(t *testing.T) {
	t.Parallel()
	prose := strings.Fields("computed-header description filter header name transform user-agent")
	eachFlag(func(name string, f *pflag.Flag, rules func() string) {
		// A node validates its own settings.
		if !strings.HasPrefix(f.Value.Type(), "string") || f.Value.Set("a, b") != nil {
			return
		}
		if strings.Contains(rules(), "comma") == slices.Contains(prose, f.Name) {
			t.Errorf("%s: %q", name, rules())
		}
	})
}

func TestTree_durationsTakeDays(t *testing.T) {
	t.Parallel()
	eachFlag(func(name string, f *pflag.Flag, _ func() string) {
		if f.Value.Set("1h") != nil || f.Value.Set("x") == nil {
			return
		}
		if err := f.Value.Set("2d"); err != nil || !strings.Contains(f.Value.String(), "48h") {
			t.Errorf("%s: %s, %v", name, f.Value, err)
		}
	})
	// These flags are text until the command runs.
	node := clitest.NodeServer(http.NotFoundHandler())
	defer node.Close()
	for cmd, line := range remoteLines(t, node.URL) {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if arg, _ := pflag.UnquoteUsage(f); arg != "TIME" && arg != "DURATION" && arg != "DATE" {
				return
			}
			if cmd.Name() == "start" || cmd.Name() == "resend" || cmd.Name() == "erase" { // the flag is their selection
				line = strings.Fields(pathOf(cmd) + " --dry-run")
			}
			if got := clitest.RunIn(t, "", clitest.OptionsFor(node.URL), slices.Concat(line, []string{"--" + f.Name, "2d"})...); !strings.Contains(got.Err, "404") {
				t.Errorf("%s --%s 2d did not reach the node: %+v", line, f.Name, got)
			}
		})
	}
}

// A file flag that lets "-" pass must be known to use a standard stream for it.
func TestTree_dashAsFile(t *testing.T) {
	t.Parallel()
	streams := regexp.MustCompile(`--(ca|key-file|from-ca|from-key-file|secrets|secret-file|cert|pem|chain|private-key|payload|body|openapi|search-file|value-file)$` +
		`|^(api|apply|diff|send|create .*|update .*) --file$|^(usage|dead-letters export) --out$`)
	eachFlag(func(name string, f *pflag.Flag, rules func() string) {
		arg, _ := pflag.UnquoteUsage(f)
		if arg != "FILE" && !strings.HasPrefix(arg, "DIR") && !strings.HasSuffix(f.Name, "-file") {
			return
		}
		err := f.Value.Set("-")
		if want := streams.MatchString(name) && !strings.HasPrefix(name, "context"); err != nil || want != (rules() == "") {
			t.Errorf("%s: %q, %v", name, rules(), err)
		}
	})
}

func TestFlags_slips(t *testing.T) {
	t.Parallel()
	s, env := clitest.Scripted(t, map[string]string{"GET /events/1/stats/usage": "day\n"})
	for line, want := range map[string]string{
		"erase --event-id a --event-id b --yes":                        "run the command once for each",
		"erase --before -3d --yes":                                     "omit the minus sign",
		"erase --search - --value - --yes":                             "--search and --value cannot share standard input",
		"verify-signature --secret-file -":                             "--body and --secret-file cannot share",
		"create sub s --channel SMS --channel EMAIL":                   "--channel was given more than once",
		"update profile p --computed-header A=1 --computed-header A=2": "two values for A",
		"backup save --out -":                                          "./-",
	} {
		clitest.Run(t, "", env, strings.Fields(line)...).Expect(t, cli.ExitUsage, want)
	}
	if s.Changes.String() != "" {
		t.Errorf("sent %s", s.Changes.String())
	}
	clitest.Run(t, "", env, "update", "profile", "p", "--rate-limit", "1", "--rate-limit", "2").Expect(t, cli.ExitOK, "warning: --rate-limit was given more than once")
	if !strings.Contains(s.Changes.String(), `{"rateLimit":2}`) {
		t.Errorf("sent %s", s.Changes.String())
	}
	clitest.Run(t, "{}", env, "send", "--file", "-", "--no-notify").Expect(t, cli.ExitOK, "are ignored with --file")
	if got := clitest.Run(t, "", env, "usage", "--out", "-", "--utc", "--utc"); got != (clitest.Result{Out: "day\n"}) {
		t.Errorf("got %+v", got)
	}
}

func TestTree_printsWarnings(t *testing.T) {
	t.Parallel()
	var changed atomic.Bool
	node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// What follows a change fails, which ends the commands that would wait.
		if changed.Load() || strings.HasSuffix(r.URL.Path, "/tail") {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		changed.Store(r.Method != http.MethodGet)
		w.Header()["Belfry-Warning"] = []string{"look"}
		io.WriteString(w, "{}")
	}))
	defer node.Close()
	changes := 0
	for cmd, line := range remoteLines(t, node.URL) {
		if name := pathOf(cmd); name == "backup save" || name == "bench" { // they need more than a fake node
			continue
		}
		if cmd.Flag("wait") != nil {
			line = append(line, "--wait", "1ms")
		}
		got := clitest.RunIn(t, t.TempDir(), clitest.OptionsFor(node.URL), line...)
		if !changed.Swap(false) {
			continue
		}
		changes++
		if strings.Count(got.Err, "belfry: warning: look\n") != 1 {
			t.Errorf("%s: %+v", line, got)
		}
	}
	if changes < 30 {
		t.Errorf("only %d commands made a change", changes)
	}
	clitest.RunIn(t, "", clitest.OptionsFor(node.URL), "get", "profile", "p").Expect(t, cli.ExitOK, "warning: look")
}

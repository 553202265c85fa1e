package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// nodeServer starts a server that responds as a node does, and leaves all but /livez to h.
func nodeServer(h http.Handler) *httptest.Server {
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Belfry-Node", "n1")
		if r.URL.Path != "/livez" {
			h.ServeHTTP(w, r)
		}
	}))
}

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
	object, config := write(t, "object", `{"description":"x"}`), write(t, "config.yaml", "profiles: []")
	cert, key := pair(t)
	certificate := "x --cert " + cert + " --private-key " + key
	needs := map[string]string{
		"api": "DELETE /x", "apply": "--file " + config, "diff": "--file " + config, "send": "--file " + object, "import": "--from " + other,
		"backup save": "--out " + t.TempDir(), "debug bundle": "--out " + filepath.Join(t.TempDir(), "b"),
		"catch-up": "x --from 1h --yes", "recover-events": "x --from 1h --yes", "erase": "--event-id x --yes", "replay start": "--all", "resend": "x",
		"evaluate": "--filter true", "match": "--event x", "search": "x", "portal revoke": "x x", "test certificate": "x --profile x",
		"create certificate": certificate, "renew certificate": "old " + certificate, "create subscription": "x --channel SMS", "create channel": "X --event x",
		"update": "x --file " + object, "update defaults": "--user-agent x", "delete": "x --yes",
	}
	lines := map[*cobra.Command][]string{}
	for _, cmd := range allCommands(Root()) {
		if cmd.Flag("url") == nil || cmd.PersistentFlags().Lookup("url") != nil { // the latter only holds commands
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

func keysFor(url string) Options {
	return Options{Environ: []string{envURL + "=" + url, envAPIKey + "=" + toTestKey, envFromKey + "=" + fromTestKey, envNewSecret + "=a-long-secret"}}
}

// INV cli-key-to-nodes.
func TestTree_keyGoesOnlyToNodes(t *testing.T) {
	t.Parallel()
	node := nodeServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("the node got %s", r.URL) }))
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
			got := at(t, t.TempDir(), keysFor(node.URL), slices.Concat(line, []string{"--url", hook.URL + path})...)
			if got.code != ExitUsage || got.out != "" || strings.Count(got.err, "is not a belfry node") != 1 || !strings.Contains(got.err, meant[pathOf(cmd)]) {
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
	env := keysFor(gateway.URL).Environ
	run(t, "", env, "cluster", "transfer").expect(t, ExitUsage, envTrustedURL)
	env = append(env, envTrustedURL+"="+gateway.URL+"/")
	run(t, "", env, "cluster", "transfer").expect(t, ExitOK, "")
	run(t, "", env, "cluster", "transfer", "--url", gateway.URL+"/hook").expect(t, ExitUsage, "is not a belfry node")
}

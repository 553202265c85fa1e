package objects_test

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"example.com/belfry/api/importer"
	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/cli/objects"
)

// listServer returns the objects of lists by path, and empty lists for other paths. It
// counts the requests that would change something.
func listServer(tb testing.TB, key string, lists map[string]string) (url string, changes *atomic.Int32) {
	tb.Helper()
	changes = new(atomic.Int32)
	start := clitest.NodeServer
	if key == clitest.SourceKey {
		start = httptest.NewServer // the source need not be belfry
	}
	s := start(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "App "+key {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprint(w, `{"requestError":{"serviceException":{"messageId":"UNAUTHORIZED","text":"Invalid login details"}}}`)
			return
		}
		if r.Method != http.MethodGet && !r.URL.Query().Has("dryRun") {
			changes.Add(1)
		}
		if key == clitest.NodeKey && r.URL.Path == "/auth/1/session" {
			fmt.Fprint(w, `{"accountId":"acme","routing":"ALL"}`)
			return
		}
		if !strings.HasPrefix(r.URL.Path, "/subscriptions/") {
			fmt.Fprint(w, "{}")
			return
		}
		fmt.Fprintf(w, `{"results":[%s]}`, lists[r.URL.Path])
	}))
	tb.Cleanup(s.Close)
	return s.URL, changes
}

// The flags reach the importer, and its report decides output and exit code.
func TestImport(t *testing.T) {
	t.Parallel()
	const profiles = "/subscriptions/1/profiles"
	from, _ := listServer(t, clitest.SourceKey, map[string]string{
		"/subscriptions/1/security": `{"authId":"s","type":"BASIC","credentials":{"username":"u","password":"***"}}`, profiles: `{"profileId":"p","security":{"authId":"s"}}`,
	})
	to, changes := listServer(t, clitest.NodeKey, map[string]string{profiles: `{"profileId":"p","rateLimit":1}`})
	env := []string{cmdutil.EnvAPIKey + "=" + clitest.NodeKey, cmdutil.EnvURL + "=" + to, objects.EnvFromKey + "=" + clitest.SourceKey, "SHOP_KEY=the-secret-of-the-shop"}
	imp := []string{"import", "--from", from, "--rate", "1000"}
	got := clitest.Run(t, "", env, append(imp, "--dry-run", "--overwrite")...)
	got.Expect(t, cli.ExitFailed, "objects missing 1, different 0")
	if !strings.Contains(got.Out, "secret missing  security") || !strings.Contains(got.Out, to+"/console/new-authentication") || changes.Load() != 0 {
		t.Errorf("%d changes:\n%s", changes.Load(), got.Out)
	}
	secrets := "security: {s: {password: {env: SHOP_KEY}}}\n#"
	secrets += strings.Repeat("x", 1<<20-len(secrets))
	clitest.Run(t, "", env, append(imp, "--secrets", clitest.WriteFile(t, "s.yaml", secrets+"x"))...).Expect(t, cli.ExitUsage, "is larger than")
	got = clitest.Run(t, "", env, append(imp, "--secrets", clitest.WriteFile(t, "s.yaml", secrets), "--overwrite", "--output", "json")...)
	got.Expect(t, cli.ExitOK, "")
	var r importer.Report
	if err := json.Unmarshal([]byte(got.Out), &r); err != nil || len(r.Objects) != 2 || changes.Load() != 2 || strings.Contains(got.Out, "the-secret-of-the-shop") {
		t.Errorf("%v, %d changes:\n%s", err, changes.Load(), got.Out)
	}
}

func TestImport_refusals(t *testing.T) {
	t.Parallel()
	from, _ := listServer(t, clitest.SourceKey, nil)
	to, changes := listServer(t, clitest.NodeKey, nil)
	env := []string{cmdutil.EnvAPIKey + "=" + clitest.NodeKey, cmdutil.EnvURL + "=" + to}
	imp := []string{"import", "--from", from}
	clitest.Run(t, "", env, "import").Expect(t, cli.ExitUsage, "--from is required")
	clitest.Run(t, "", env, imp...).Expect(t, cli.ExitUsage, "set "+objects.EnvFromKey+" or use --from-key-file")
	withKey := append(env, objects.EnvFromKey+"=a-wrong-key-of-32-characters")
	clitest.Run(t, "", withKey, imp...).Expect(t, cli.ExitFailed, "Invalid login details; run the command again to continue")
	clitest.Run(t, "", withKey, append(imp, "--url", from+"/")...).Expect(t, cli.ExitUsage, "are the same server")
	clitest.Run(t, "", withKey, append(imp, "--rate", "0")...).Expect(t, cli.ExitUsage, "--rate must be between 1 and 1000")
	clitest.Run(t, "", withKey, append(imp, "--rate", "1001")...).Expect(t, cli.ExitUsage, "--rate must be between 1 and 1000")
	clitest.Run(t, "", withKey, "import", "--from", "old.example").Expect(t, cli.ExitUsage, "--from: ")
	clitest.Run(t, "", withKey, append(imp, "--from-ca", clitest.WriteFile(t, "ca", "x"))...).Expect(t, cli.ExitUsage, "--from-ca")
	for text, want := range map[string]string{
		"security: {s: {password: {env: NOT_SET}}}":                "the variable NOT_SET is not set",
		"security: {s: {password: {env: A, file: b}}}":             "set exactly one of env and file",
		"security: {s: {username: {env: " + cmdutil.EnvURL + "}}}": "username is not a secret field of s",
		"securities: {}": "unknown section securities",
		"profiles: {p: {headers.X: {file: not-there.txt}}}": "not-there.txt: no such file",
	} {
		clitest.Run(t, "", withKey, append(imp, "--secrets", clitest.WriteFile(t, "s.yaml", text))...).Expect(t, cli.ExitUsage, want)
	}
	if changes.Load() > 0 {
		t.Errorf("%d changes", changes.Load())
	}
	private := httptest.NewTLSServer(http.NotFoundHandler())
	t.Cleanup(private.Close)
	clitest.Run(t, "", withKey, "import", "--from", private.URL).Expect(t, cli.ExitFailed, "pass its CA certificate with --from-ca FILE")
	ca := clitest.WriteFile(t, "ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: private.Certificate().Raw})))
	clitest.Run(t, "", withKey, "import", "--from", private.URL, "--from-ca", ca, "--rate", "1000").Expect(t, cli.ExitFailed, "lists not read 4")
}

// A source that answers everything with {} has not shown that it has nothing.
func TestImport_fromAWebhook(t *testing.T) {
	t.Parallel()
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") }))
	defer hook.Close()
	to, _ := listServer(t, clitest.NodeKey, nil)
	clitest.RunIn(t, "", clitest.OptionsFor(to), "import", "--from", hook.URL, "--rate", "1000").Expect(t, cli.ExitFailed, "the response is not a list")
}

// The way back leads from a node to a server that is not belfry.
func TestImport_wayBack(t *testing.T) {
	t.Parallel()
	node := clitest.PlainNode(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/subscriptions/1/profiles" {
			fmt.Fprint(w, `{"results":[{"profileId":"p","webhook":{"notifyUrl":"https://shop.example"}}],"paging":{"totalPages":1,"totalResults":1}}`)
			return
		}
		fmt.Fprint(w, `{"results":[]}`)
	}))
	defer node.Close()
	other, changes := listServer(t, clitest.SourceKey, nil)
	env := []string{cmdutil.EnvAPIKey + "=" + clitest.SourceKey, objects.EnvFromKey + "=" + clitest.NodeKey}
	if got := clitest.Run(t, "", env, "import", "--from", node.URL, "--url", other, "--rate", "1000"); got.Code != cli.ExitOK || changes.Load() != 1 {
		t.Errorf("%d changes: %+v", changes.Load(), got)
	}
}

package cli

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"example.com/belfry/cmd/internal/importer"
)

const (
	fromTestKey = "0123456789abcdef0123456789abcdef-01234567-89ab-cdef-0123-456789abcdef"
	toTestKey   = "a-key-of-belfry-0123"
)

// listServer returns the objects of lists by path, and empty lists for other paths. It
// counts the requests that would change something.
func listServer(tb testing.TB, key string, lists map[string]string) (url string, changes *atomic.Int32) {
	tb.Helper()
	changes = new(atomic.Int32)
	start := nodeServer
	if key == fromTestKey {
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
	from, _ := listServer(t, fromTestKey, map[string]string{
		"/subscriptions/1/security": `{"authId":"s","type":"BASIC","credentials":{"username":"u","password":"***"}}`, profiles: `{"profileId":"p","security":{"authId":"s"}}`,
	})
	to, changes := listServer(t, toTestKey, map[string]string{profiles: `{"profileId":"p","rateLimit":1}`})
	env := []string{EnvAPIKey + "=" + toTestKey, EnvURL + "=" + to, envFromKey + "=" + fromTestKey, "SHOP_KEY=the-secret-of-the-shop"}
	imp := []string{"import", "--from", from, "--rate", "1000"}
	got := run(t, "", env, append(imp, "--dry-run", "--overwrite")...)
	got.expect(t, ExitFailed, "objects missing 1, different 0")
	if !strings.Contains(got.out, "secret missing  security") || !strings.Contains(got.out, to+"/console/new-authentication") || changes.Load() != 0 {
		t.Errorf("%d changes:\n%s", changes.Load(), got.out)
	}
	secrets := "security: {s: {password: {env: SHOP_KEY}}}\n#"
	secrets += strings.Repeat("x", 1<<20-len(secrets))
	run(t, "", env, append(imp, "--secrets", write(t, "s.yaml", secrets+"x"))...).expect(t, ExitUsage, "is larger than")
	got = run(t, "", env, append(imp, "--secrets", write(t, "s.yaml", secrets), "--overwrite", "--output", "json")...)
	got.expect(t, ExitOK, "")
	var r importer.Report
	if err := json.Unmarshal([]byte(got.out), &r); err != nil || len(r.Objects) != 2 || changes.Load() != 2 || strings.Contains(got.out, "the-secret-of-the-shop") {
		t.Errorf("%v, %d changes:\n%s", err, changes.Load(), got.out)
	}
}

func TestImport_refusals(t *testing.T) {
	t.Parallel()
	from, _ := listServer(t, fromTestKey, nil)
	to, changes := listServer(t, toTestKey, nil)
	env := []string{EnvAPIKey + "=" + toTestKey, EnvURL + "=" + to}
	imp := []string{"import", "--from", from}
	run(t, "", env, "import").expect(t, ExitUsage, "--from is required")
	run(t, "", env, imp...).expect(t, ExitUsage, "set "+envFromKey+" or use --from-key-file")
	withKey := append(env, envFromKey+"=a-wrong-key-of-32-characters")
	run(t, "", withKey, imp...).expect(t, ExitFailed, "Invalid login details; run the command again to continue")
	run(t, "", withKey, append(imp, "--url", from+"/")...).expect(t, ExitUsage, "are the same server")
	run(t, "", withKey, append(imp, "--rate", "0")...).expect(t, ExitUsage, "--rate must be between 1 and 1000")
	run(t, "", withKey, append(imp, "--rate", "1001")...).expect(t, ExitUsage, "--rate must be between 1 and 1000")
	run(t, "", withKey, "import", "--from", "old.example").expect(t, ExitUsage, "--from: ")
	run(t, "", withKey, append(imp, "--from-ca", write(t, "ca", "x"))...).expect(t, ExitUsage, "--from-ca")
	for text, want := range map[string]string{
		"security: {s: {password: {env: NOT_SET}}}":        "the variable NOT_SET is not set",
		"security: {s: {password: {env: A, file: b}}}":     "set exactly one of env and file",
		"security: {s: {username: {env: " + EnvURL + "}}}": "username is not a secret field of s",
		"securities: {}": "unknown section securities",
		"profiles: {p: {headers.X: {file: not-there.txt}}}": "not-there.txt: no such file",
	} {
		run(t, "", withKey, append(imp, "--secrets", write(t, "s.yaml", text))...).expect(t, ExitUsage, want)
	}
	if changes.Load() > 0 {
		t.Errorf("%d changes", changes.Load())
	}
	private := httptest.NewTLSServer(http.NotFoundHandler())
	t.Cleanup(private.Close)
	run(t, "", withKey, "import", "--from", private.URL).expect(t, ExitFailed, "pass its CA certificate with --from-ca FILE")
	ca := write(t, "ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: private.Certificate().Raw})))
	run(t, "", withKey, "import", "--from", private.URL, "--from-ca", ca, "--rate", "1000").expect(t, ExitFailed, "lists not read 4")
}

// A source that answers everything with {} has not shown that it has nothing.
func TestImport_fromAWebhook(t *testing.T) {
	t.Parallel()
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") }))
	defer hook.Close()
	to, _ := listServer(t, toTestKey, nil)
	at(t, "", keysFor(to), "import", "--from", hook.URL, "--rate", "1000").expect(t, ExitFailed, "the response is not a list")
}

// The way back leads from a node to a server that is not belfry.
func TestImport_wayBack(t *testing.T) {
	t.Parallel()
	node := plainNode(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/subscriptions/1/profiles" {
			fmt.Fprint(w, `{"results":[{"profileId":"p","webhook":{"notifyUrl":"https://shop.example"}}],"paging":{"totalPages":1,"totalResults":1}}`)
			return
		}
		fmt.Fprint(w, `{"results":[]}`)
	}))
	defer node.Close()
	other, changes := listServer(t, fromTestKey, nil)
	env := []string{EnvAPIKey + "=" + fromTestKey, envFromKey + "=" + toTestKey}
	if got := run(t, "", env, "import", "--from", node.URL, "--url", other, "--rate", "1000"); got.code != ExitOK || changes.Load() != 1 {
		t.Errorf("%d changes: %+v", changes.Load(), got)
	}
}

package cmdutil_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/dispatch/dispatchtest"
)

// nodeOf is a node that notes the keys it is given, and whose they are.
func nodeOf(tb testing.TB, account string) (url string, keys func() string) {
	tb.Helper()
	var seen clitest.Buffer
	srv := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = seen.Write([]byte(r.Header.Get("Authorization") + ";"))
		if r.Header.Get("Authorization") == "App wrong" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_, _ = w.Write([]byte(`{"accountId":"` + account + `","scopes":[],"results":[],"paging":{"page":0,"size":100,"totalPages":0,"totalResults":0}}`))
	}))
	tb.Cleanup(srv.Close)
	return srv.URL, seen.String
}

func TestContext(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "belfry")
	one, keysOne := nodeOf(t, "default")
	two, keysTwo := nodeOf(t, "acme")
	keyFile := clitest.WriteFile(t, "key", "key-two\n")

	clitest.RunIn(t, dir, cli.Options{}, "context", "list").Expect(t, cli.ExitOK, "no contexts")
	clitest.RunIn(t, dir, cli.Options{}, "context", "add", "one", "--url", one).Expect(t, cli.ExitUsage, "set BELFRY_API_KEY")
	clitest.RunIn(t, dir, cli.Options{Environ: []string{"BELFRY_API_KEY=wrong"}}, "context", "add", "one", "--url", one).Expect(t, cli.ExitFailed, "")
	clitest.RunIn(t, dir, cli.Options{Stdin: strings.NewReader("key-one\n"), Terminal: true}, "context", "add", "one", "--url", one+"/", "--account", "default").Expect(t, cli.ExitOK, "API key: ")
	clitest.RunIn(t, dir, cli.Options{}, "context", "add", "../x", "--url", one, "--key-file", keyFile).Expect(t, cli.ExitUsage, "the context name")
	clitest.RunIn(t, dir, cli.Options{Environ: []string{"BELFRY_API_KEY=wrong"}}, "context", "add", "one", "--url", one).Expect(t, cli.ExitFailed, "") // the old one stays
	clitest.RunIn(t, dir, cli.Options{Environ: []string{"BELFRY_CONTEXT=two"}}, "context", "add", "two", "--url", two, "--key-file", keyFile).Expect(t, cli.ExitOK, "")
	for _, file := range []string{"contexts.yaml", "one.key"} {
		if st, err := os.Stat(filepath.Join(dir, file)); err != nil || st.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", file, st, err)
		}
	}

	get := []string{"get", "accounts"} // one request, because it needs no hints
	clitest.RunIn(t, dir, cli.Options{}, get...).Expect(t, cli.ExitOK, "no accounts")
	clitest.RunIn(t, dir, cli.Options{}, "context", "use", "one").Expect(t, cli.ExitOK, "")
	clitest.RunIn(t, dir, cli.Options{}, get...).Expect(t, cli.ExitOK, "no accounts")
	clitest.RunIn(t, dir, cli.Options{Environ: []string{"BELFRY_API_KEY=key-env"}}, get...).Expect(t, cli.ExitOK, "no accounts")
	clitest.RunIn(t, dir, cli.Options{}, append(get, "--key-file", clitest.WriteFile(t, "k", "key-flag"))...).Expect(t, cli.ExitOK, "no accounts")
	if want := "App wrong;App key-one;App wrong;App key-one;App key-env;App key-flag;"; keysOne() != want {
		t.Errorf("the first node saw %s, want %s", keysOne(), want)
	}

	// INV cli-context-address: a key goes nowhere else, unless somebody says so.
	clitest.RunIn(t, dir, cli.Options{}, append(get, "--url", two)...).Expect(t, cli.ExitUsage, "set BELFRY_API_KEY")
	clitest.RunIn(t, dir, cli.Options{Environ: []string{"BELFRY_URL=" + two}}, get...).Expect(t, cli.ExitUsage, "set BELFRY_API_KEY")
	if want := "App key-two;App key-two;"; keysTwo() != want {
		t.Errorf("the second node saw %s, want %s", keysTwo(), want)
	}
	clitest.RunIn(t, dir, cli.Options{}, append(get, "--url", two, "--context", "one")...).Expect(t, cli.ExitOK, "")
	clitest.RunIn(t, dir, cli.Options{Environ: []string{"BELFRY_CONTEXT=two"}}, get...).Expect(t, cli.ExitOK, "")
	if want := "App key-two;App key-two;App key-one;App key-two;"; keysTwo() != want {
		t.Errorf("the second node saw %s, want %s", keysTwo(), want)
	}
	clitest.RunIn(t, dir, cli.Options{}, append(get, "--context", "three")...).Expect(t, cli.ExitUsage, `context "three" not found`)

	list := clitest.RunIn(t, dir, cli.Options{}, "context", "list", "--output", "json")
	if !strings.Contains(list.Out, `"name": "one",`+"\n    \"current\": true,\n    \"url\": \""+one+`",`) || strings.Contains(list.Out, "key-one") || strings.Contains(list.Out, "account") {
		t.Errorf("listed %s", list.Out)
	}
	clitest.RunIn(t, dir, cli.Options{}, "context", "remove", "one").Expect(t, cli.ExitOK, "")
	clitest.RunIn(t, dir, cli.Options{}, "context", "remove", "two").Expect(t, cli.ExitOK, "")
	clitest.RunIn(t, dir, cli.Options{}, "context", "remove", "two").Expect(t, cli.ExitUsage, `context "two" not found`)
	if _, err := os.Stat(filepath.Join(dir, "one.key")); err == nil {
		t.Error("the saved key is still there")
	}
	if _, err := os.Stat(keyFile); err != nil {
		t.Error("a key file of the user was removed")
	}
	if err := os.WriteFile(filepath.Join(dir, "contexts.yaml"), []byte("now: x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	clitest.RunIn(t, dir, cli.Options{}, get...).Expect(t, cli.ExitUsage, "cannot read contexts from")
}

// A context without an answer is saved all the same.
func TestContext_noNode(t *testing.T) {
	t.Parallel()
	closed := "http://" + dispatchtest.ReserveAddress(t)
	got := clitest.RunIn(t, t.TempDir(), cli.Options{Environ: []string{"BELFRY_API_KEY=k"}}, "context", "add", "x", "--url", closed)
	got.Expect(t, cli.ExitOK, "could not verify the API key yet: cannot connect to")
	if got.Out != "context x was saved and is now in use\n" {
		t.Errorf("printed %q", got.Out)
	}
}

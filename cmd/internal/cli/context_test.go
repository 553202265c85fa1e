package cli

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
)

// at runs a command of a user with a config folder, who may sit at a terminal.
func at(tb testing.TB, dir string, o Options, args ...string) outcome {
	tb.Helper()
	var out, errOut lockedBuffer
	o.ConfigDir, o.Stdout, o.Stderr = dir, &out, &errOut
	code := Run(tb.Context(), o, args)
	return outcome{code, out.String(), errOut.String()}
}

// nodeOf is a node that notes the keys it is given, and whose they are.
func nodeOf(tb testing.TB, account string) (url string, keys func() string) {
	tb.Helper()
	var seen lockedBuffer
	srv := nodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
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
	keyFile := write(t, "key", "key-two\n")

	at(t, dir, Options{}, "context", "list").expect(t, ExitOK, "no contexts")
	at(t, dir, Options{}, "context", "add", "one", "--url", one).expect(t, ExitUsage, "set BELFRY_API_KEY")
	at(t, dir, Options{Environ: []string{"BELFRY_API_KEY=wrong"}}, "context", "add", "one", "--url", one).expect(t, ExitFailed, "")
	at(t, dir, Options{Stdin: strings.NewReader("key-one\n"), Terminal: true}, "context", "add", "one", "--url", one+"/", "--account", "default").expect(t, ExitOK, "API key: ")
	at(t, dir, Options{}, "context", "add", "../x", "--url", one, "--key-file", keyFile).expect(t, ExitUsage, "the context name")
	at(t, dir, Options{Environ: []string{"BELFRY_API_KEY=wrong"}}, "context", "add", "one", "--url", one).expect(t, ExitFailed, "") // the old one stays
	at(t, dir, Options{Environ: []string{"BELFRY_CONTEXT=two"}}, "context", "add", "two", "--url", two, "--key-file", keyFile).expect(t, ExitOK, "")
	for _, file := range []string{"contexts.yaml", "one.key"} {
		if st, err := os.Stat(filepath.Join(dir, file)); err != nil || st.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", file, st, err)
		}
	}

	get := []string{"get", "accounts"} // one request, because it needs no hints
	at(t, dir, Options{}, get...).expect(t, ExitOK, "no accounts")
	at(t, dir, Options{}, "context", "use", "one").expect(t, ExitOK, "")
	at(t, dir, Options{}, get...).expect(t, ExitOK, "no accounts")
	at(t, dir, Options{Environ: []string{"BELFRY_API_KEY=key-env"}}, get...).expect(t, ExitOK, "no accounts")
	at(t, dir, Options{}, append(get, "--key-file", write(t, "k", "key-flag"))...).expect(t, ExitOK, "no accounts")
	if want := "App wrong;App key-one;App wrong;App key-one;App key-env;App key-flag;"; keysOne() != want {
		t.Errorf("the first node saw %s, want %s", keysOne(), want)
	}

	// INV cli-context-address: a key goes nowhere else, unless somebody says so.
	at(t, dir, Options{}, append(get, "--url", two)...).expect(t, ExitUsage, "set BELFRY_API_KEY")
	at(t, dir, Options{Environ: []string{"BELFRY_URL=" + two}}, get...).expect(t, ExitUsage, "set BELFRY_API_KEY")
	if want := "App key-two;App key-two;"; keysTwo() != want {
		t.Errorf("the second node saw %s, want %s", keysTwo(), want)
	}
	at(t, dir, Options{}, append(get, "--url", two, "--context", "one")...).expect(t, ExitOK, "")
	at(t, dir, Options{Environ: []string{"BELFRY_CONTEXT=two"}}, get...).expect(t, ExitOK, "")
	if want := "App key-two;App key-two;App key-one;App key-two;"; keysTwo() != want {
		t.Errorf("the second node saw %s, want %s", keysTwo(), want)
	}
	at(t, dir, Options{}, append(get, "--context", "three")...).expect(t, ExitUsage, `context "three" not found`)

	list := at(t, dir, Options{}, "context", "list", "--output", "json")
	if !strings.Contains(list.out, `"name": "one",`+"\n    \"current\": true,\n    \"url\": \""+one+`",`) || strings.Contains(list.out, "key-one") || strings.Contains(list.out, "account") {
		t.Errorf("listed %s", list.out)
	}
	at(t, dir, Options{}, "context", "remove", "one").expect(t, ExitOK, "")
	at(t, dir, Options{}, "context", "remove", "two").expect(t, ExitOK, "")
	at(t, dir, Options{}, "context", "remove", "two").expect(t, ExitUsage, `context "two" not found`)
	if _, err := os.Stat(filepath.Join(dir, "one.key")); err == nil {
		t.Error("the saved key is still there")
	}
	if _, err := os.Stat(keyFile); err != nil {
		t.Error("a key file of the user was removed")
	}
	if err := os.WriteFile(filepath.Join(dir, "contexts.yaml"), []byte("now: x\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	at(t, dir, Options{}, get...).expect(t, ExitUsage, "cannot read contexts from")
}

// A context without an answer is saved all the same.
func TestContext_noNode(t *testing.T) {
	t.Parallel()
	closed := "http://" + dispatchtest.ReserveAddress(t)
	got := at(t, t.TempDir(), Options{Environ: []string{"BELFRY_API_KEY=k"}}, "context", "add", "x", "--url", closed)
	got.expect(t, ExitOK, "could not verify the API key yet: cannot connect to")
	if got.out != "context x was saved and is now in use\n" {
		t.Errorf("printed %q", got.out)
	}
}

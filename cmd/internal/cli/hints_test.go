package cli

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
)

// plainNode is nodeServer for a test that checks every request of a command: it answers those for hints itself.
func plainNode(h http.Handler) *httptest.Server {
	mux := http.NewServeMux()
	mux.Handle("/", h)
	mux.Handle("GET /catalogue/1/channels", http.NotFoundHandler())
	mux.HandleFunc("GET /auth/1/session", func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, `{"accountId":"default"}`) })
	return nodeServer(mux)
}

// platform starts a node whose customer acme is failing, while the key's own account has nothing.
func platform(t *testing.T, scope, accounts string) (url string) {
	t.Helper()
	node := nodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := "{}"
		switch path := r.URL.Path; {
		case path == "/auth/1/session":
			answer = `{"accountId":"default","scopes":["` + scope + `"]}`
		case scope != "admin:accounts" && !strings.HasPrefix(path, "/events/"):
			w.WriteHeader(http.StatusForbidden)
		case path == "/accounts/1/accounts":
			answer = `{"results":[{"accountId":"default"},{"accountId":"acme"}],"paging":{"totalResults":` + accounts + `}}`
		case r.URL.Query().Has("allAccounts"):
			answer = `{"failing":1,"webhooks":[{"accountId":"acme"}],"total":{"deadLetters":3},"accounts":[{"accountId":"acme","accepted":3}]}`
		case r.URL.Query().Get("q") == "theirs":
			answer = `{"events":[{"accountId":"acme"}]}`
		case r.Method != http.MethodGet && !strings.HasSuffix(path, "/evaluate"), strings.HasPrefix(path, "/catalogue/"),
			slices.Contains([]string{"theirs", "typo", "tail", "2", "x", "old"}, path[strings.LastIndex(path, "/")+1:]):
			w.WriteHeader(http.StatusNotFound)
		}
		io.WriteString(w, answer)
	}))
	t.Cleanup(node.Close)
	return node.URL
}

// Every command about an account names it if it finds nothing, and checks the names in its filters.
func TestTree_nothingFound(t *testing.T) {
	t.Parallel()
	url := platform(t, "admin:accounts", "2")
	for cmd, line := range remoteLines(t, url) {
		if cmd.Flag("account") == nil || slices.Contains([]string{"api", "context add", "send"}, pathOf(cmd)) {
			continue
		}
		if got := at(t, "", keysFor(url), line...); strings.Count(got.err, "only the account default") != 1 || strings.Contains(got.out, "only the") {
			t.Errorf("%s: %+v", line, got)
		}
		for _, flag := range []string{"profile", "subscription", "security", "certificate"} {
			if cmd.Flag(flag) == nil {
				continue
			}
			got := at(t, "", keysFor(url), slices.Concat(line, []string{"--account", "acme", "--" + flag, "typo"})...)
			if got.code == ExitOK && !strings.Contains(got.err, "there is no "+flag+` "typo"`) || strings.Contains(got.err, "only the") {
				t.Errorf("%s --%s typo: %+v", line, flag, got)
			}
		}
	}
}

func TestHints(t *testing.T) {
	t.Parallel()
	admin, alone := platform(t, "admin:accounts", "2"), platform(t, "admin:accounts", "1")
	support, customer := platform(t, "admin:events", ""), platform(t, "events:read", "")
	for _, tc := range []struct{ url, line, want string }{
		{admin, "health --output json", "1 failing, 0 degraded and 0 pending, with problems in acme: use --account ID or --all-accounts"},
		{admin, "event theirs", `"theirs" was found in acme`},
		{admin, "dead-letters", "3 dead, with events in acme"},
		{admin, "get profiles", "(1 of 2); others: acme"},
		{admin, "tail --channel sms", "did you mean SMS?"},
		{admin, "tail --channel SMS --event DELIVERI", "did you mean DELIVERY?"},
		{admin, "update channel SMS --remove-event X", "has no event type X to remove"},
		{admin, "health --all-accounts", ""},
		{admin, "get profile shop", ""},
		{alone, "stats --profile shop", ""},
		{support, "health", "problems in acme"},
		{customer, "health", ""},
		{customer, "dead-letters --profile typo", `cannot check whether the profile "typo" exists`},
	} {
		if got := at(t, "", keysFor(tc.url), strings.Fields(tc.line)...); !strings.Contains(got.err, tc.want) || tc.want == "" && got.err != "" {
			t.Errorf("%s: %q, want %q", tc.line, got.err, tc.want)
		}
	}
	dir := t.TempDir()
	at(t, dir, keysFor(admin), "context", "add", "c", "--account", "acme").expect(t, ExitOK, "")
	at(t, dir, keysFor(admin), "search", "nothing").expect(t, ExitOK, "only the account acme, which the context selects")
}

func TestTree_suggestions(t *testing.T) {
	t.Parallel()
	for _, cmd := range allCommands(Root()) {
		if cmd.Hidden || cmd.Parent().ValidateArgs([]string{"an-id"}) == nil {
			continue
		}
		got := run(t, "", nil, strings.Fields(pathOf(cmd)+"q --no-such-flag")...)
		if _, meant, _ := strings.Cut(got.err, "did you mean"); got.code != ExitUsage || !strings.Contains(meant, cmd.Name()) {
			t.Errorf("%sq: %+v", pathOf(cmd), got)
		}
	}
	run(t, "", nil, "get", "api-kyes").expect(t, ExitUsage, "api-keys")
}

func TestErrors_areSaidOnce(t *testing.T) {
	t.Parallel()
	_, env := scripted(t, map[string]string{
		"GET /x": `!{"requestError":{"serviceException":{"text":"Bad request: a is wrong","validationErrors":{"a":["is wrong"],"b":["is wrong"]}}}}`,
	})
	run(t, "", env, "api", "/x").expect(t, ExitFailed, "belfry: Bad request: a is wrong: b is wrong\n")
}

func TestContext_warnsOfAccount(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ scope, account, want string }{
		{"admin:accounts", "typo", "there is no account typo"},
		{"admin:accounts", "acme", ""},
		{"admin:events", "acme", ""},
		{"events:read", "acme", "only in its own account"},
		{"events:read", "default", ""},
	} {
		got := at(t, t.TempDir(), keysFor(platform(t, tc.scope, "2")), "context", "add", "c", "--account", tc.account)
		if got.code != ExitOK || !strings.Contains(got.err, tc.want) || tc.want == "" && got.err != "" {
			t.Errorf("%s in %s: %+v, want %q", tc.scope, tc.account, got, tc.want)
		}
	}
}

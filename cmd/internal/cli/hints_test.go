package cli_test

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

// platform starts a node whose customer acme is failing, while the key's own account has nothing.
func platform(t *testing.T, scope, accounts string) (url string) {
	t.Helper()
	node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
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
		if got := clitest.RunIn(t, "", clitest.OptionsFor(url), line...); strings.Count(got.Err, "only the account default") != 1 || strings.Contains(got.Out, "only the") {
			t.Errorf("%s: %+v", line, got)
		}
		for _, flag := range []string{"profile", "subscription", "security", "certificate"} {
			if cmd.Flag(flag) == nil {
				continue
			}
			got := clitest.RunIn(t, "", clitest.OptionsFor(url), slices.Concat(line, []string{"--account", "acme", "--" + flag, "typo"})...)
			if got.Code == cli.ExitOK && !strings.Contains(got.Err, "there is no "+flag+` "typo"`) || strings.Contains(got.Err, "only the") {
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
		if got := clitest.RunIn(t, "", clitest.OptionsFor(tc.url), strings.Fields(tc.line)...); !strings.Contains(got.Err, tc.want) || tc.want == "" && got.Err != "" {
			t.Errorf("%s: %q, want %q", tc.line, got.Err, tc.want)
		}
	}
	dir := t.TempDir()
	clitest.RunIn(t, dir, clitest.OptionsFor(admin), "context", "add", "c", "--account", "acme").Expect(t, cli.ExitOK, "")
	clitest.RunIn(t, dir, clitest.OptionsFor(admin), "search", "nothing").Expect(t, cli.ExitOK, "only the account acme, which the context selects")
}

//test:long
func TestTree_suggestions(t *testing.T) {
	t.Parallel()
	for _, cmd := range allCommands(cli.Root()) {
		if cmd.Hidden || cmd.Parent().ValidateArgs([]string{"an-id"}) == nil {
			continue
		}
		got := clitest.Run(t, "", nil, strings.Fields(pathOf(cmd)+"q --no-such-flag")...)
		if _, meant, _ := strings.Cut(got.Err, "did you mean"); got.Code != cli.ExitUsage || !strings.Contains(meant, cmd.Name()) {
			t.Errorf("%sq: %+v", pathOf(cmd), got)
		}
	}
	clitest.Run(t, "", nil, "get", "api-kyes").Expect(t, cli.ExitUsage, "api-keys")
}

func TestErrors_areSaidOnce(t *testing.T) {
	t.Parallel()
	_, env := clitest.Scripted(t, map[string]string{
		"GET /x": `!{"requestError":{"serviceException":{"text":"Bad request: a is wrong","validationErrors":{"a":["is wrong"],"b":["is wrong"]}}}}`,
	})
	clitest.Run(t, "", env, "api", "/x").Expect(t, cli.ExitFailed, "belfry: Bad request: a is wrong: b is wrong\n")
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
		got := clitest.RunIn(t, t.TempDir(), clitest.OptionsFor(platform(t, tc.scope, "2")), "context", "add", "c", "--account", tc.account)
		if got.Code != cli.ExitOK || !strings.Contains(got.Err, tc.want) || tc.want == "" && got.Err != "" {
			t.Errorf("%s in %s: %+v, want %q", tc.scope, tc.account, got, tc.want)
		}
	}
}

package cli_test

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

func TestAccount_ofConfiguration(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"get profiles", "export", "api /subscriptions/1/profiles", "api PUT /accounts/1/quotas", "api /search/1/results?q=x"} {
		var calls atomic.Int32
		node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			calls.Add(1)
			if r.Header.Get("Belfry-Account") != "acme" {
				t.Errorf("%s asks for %s in the key's own account", command, r.URL)
			}
			_, _ = io.WriteString(w, `{"results":[]}`)
		}))
		env := []string{cmdutil.EnvURL + "=" + node.URL, cmdutil.EnvAPIKey + "=key-of-the-operator"}
		clitest.Run(t, "", env, strings.Fields(command+" --account acme --output json")...).Expect(t, cli.ExitOK, "")
		node.Close()
		if calls.Load() == 0 {
			t.Errorf("%s asks for nothing", command)
		}
	}
}

// The events of a file are of the account of the context.
func TestAccount_ofContext(t *testing.T) {
	t.Parallel()
	var named clitest.Buffer
	node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			_, _ = io.WriteString(&named, r.Header.Get("Belfry-Account"))
		}
		_, _ = io.WriteString(w, `{"accountId":"default","events":[{"eventId":"e","status":"ACCEPTED"}]}`)
	}))
	t.Cleanup(node.Close)
	dir, events := t.TempDir(), clitest.WriteFile(t, "events.json", `{"channel":"SMS","event":"DELIVERY","payload":{}}`)
	clitest.RunIn(t, dir, cli.Options{}, "context", "add", "acme", "--url", node.URL, "--key-file", clitest.WriteFile(t, "key", "key-of-the-operator"), "--account", "acme").Expect(t, cli.ExitOK, "")
	clitest.RunIn(t, dir, cli.Options{}, "send", "--file", events, "--context", "acme").Expect(t, cli.ExitOK, "")
	if named.String() != "acme" {
		t.Errorf("the file is posted in the account %q", named.String())
	}
}

func TestAccount_ofFile(t *testing.T) {
	t.Parallel()
	_, env := clitest.Scripted(t, map[string]string{
		"POST /accounts/1/accounts/acme/keys": `{"keyId":"of-acme","key":"blf_new"}`,
		"POST /accounts/1/accounts/bank/keys": `{"keyId":"of-bank","key":"blf_new"}`,
	})
	const key = `{"accountId":"acme","scopes":["events:read"]}`
	clitest.Run(t, key, env, "create", "key", "ci", "--file", "-").Expect(t, cli.ExitOK, "of-acme")
	clitest.Run(t, key, env, "create", "key", "ci", "--file", "-", "--account", "bank").Expect(t, cli.ExitOK, "of-bank")
}

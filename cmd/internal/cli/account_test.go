package cli

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
)

func TestAccount_ofConfiguration(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"get profiles", "export", "api /subscriptions/1/profiles", "api PUT /accounts/1/quotas", "api /search/1/results?q=x"} {
		var calls atomic.Int32
		node := nodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if calls.Add(1); r.Header.Get("Belfry-Account") != "acme" {
				t.Errorf("%s asks for %s in the key's own account", command, r.URL)
			}
			_, _ = io.WriteString(w, `{"results":[]}`)
		}))
		env := []string{EnvURL + "=" + node.URL, EnvAPIKey + "=key-of-the-operator"}
		run(t, "", env, strings.Fields(command+" --account acme --output json")...).expect(t, ExitOK, "")
		if node.Close(); calls.Load() == 0 {
			t.Errorf("%s asks for nothing", command)
		}
	}
}

// The events of a file are of the account of the context.
func TestAccount_ofContext(t *testing.T) {
	t.Parallel()
	var named lockedBuffer
	node := nodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			_, _ = io.WriteString(&named, r.Header.Get("Belfry-Account"))
		}
		_, _ = io.WriteString(w, `{"accountId":"default","events":[{"eventId":"e","status":"ACCEPTED"}]}`)
	}))
	t.Cleanup(node.Close)
	dir, events := t.TempDir(), write(t, "events.json", `{"channel":"SMS","event":"DELIVERY","payload":{}}`)
	at(t, dir, Options{}, "context", "add", "acme", "--url", node.URL, "--key-file", write(t, "key", "key-of-the-operator"), "--account", "acme").expect(t, ExitOK, "")
	at(t, dir, Options{}, "send", "--file", events, "--context", "acme").expect(t, ExitOK, "")
	if named.String() != "acme" {
		t.Errorf("the file is posted in the account %q", named.String())
	}
}

func TestAccount_ofFile(t *testing.T) {
	t.Parallel()
	_, env := scripted(t, map[string]string{
		"POST /accounts/1/accounts/acme/keys": `{"keyId":"of-acme","key":"blf_new"}`,
		"POST /accounts/1/accounts/bank/keys": `{"keyId":"of-bank","key":"blf_new"}`,
	})
	const key = `{"accountId":"acme","scopes":["events:read"]}`
	run(t, key, env, "create", "key", "ci", "--file", "-").expect(t, ExitOK, "of-acme")
	run(t, key, env, "create", "key", "ci", "--file", "-", "--account", "bank").expect(t, ExitOK, "of-bank")
}

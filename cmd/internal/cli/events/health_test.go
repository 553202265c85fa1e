package events_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

func TestHealth_allAccounts(t *testing.T) {
	t.Parallel()
	node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/cluster/1/health" {
			_, _ = io.WriteString(w, `{"nodes":[{"nodeId":"n3","warnings":["this cluster is a drill: it sends nothing","settings differ"]}]}`)
			return
		}
		if r.URL.RequestURI() != "/events/1/health?allAccounts=true&limit=50" {
			t.Errorf("asked for %s", r.URL)
		}
		_, _ = io.WriteString(w, `{"drill":true,"failing":1,"webhooks":[{"accountId":"acme","profileId":"shop","trouble":"FAILING","pending":141}],"refusals":[{"accountId":"bank","reason":"too fast"}],"unreachableNodes":["n2"]}`)
	}))
	defer node.Close()
	env := []string{cmdutil.EnvURL + "=" + node.URL, cmdutil.EnvAPIKey + "=key-of-the-operator"}
	got := strings.Join(strings.Fields(clitest.Run(t, "", env, "health", "--all-accounts").Out), " ")
	for _, want := range []string{"Warning: node n3: settings differ", "1 failing", "acme shop FAILING 141", "too fast", "missing from these nodes: n2"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
	if strings.Count(got, "is a drill") != 1 {
		t.Errorf("%q should say once that it is a drill", got)
	}
	clitest.Run(t, "", env, "health", "--all-accounts", "--account", "acme").Expect(t, cli.ExitUsage, "cannot be combined")
}

func TestHealth_room(t *testing.T) {
	t.Parallel()
	node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"at":"2026-01-02T10:00:00Z","historyFrom":"2026-01-02T00:00:00Z",
			"room":{"deliveriesPerSecond":100,"backlog":{"count":1,"limit":9,"lastsSeconds":259200},"deadLetters":{"count":6,"limit":10,"lastsSeconds":60}},
			"deadLetterFillers":[{"accountId":"acme","origin":"https://a.example","deadLetters":5,"remedy":"Repair it."}],
			"webhooks":[{"trouble":"DISABLED","disabledReason":"gone","keptUntil":"2026-01-02T05:00:00Z"}]}`)
	}))
	defer node.Close()
	got := strings.Join(strings.Fields(clitest.Run(t, "", []string{cmdutil.EnvURL + "=" + node.URL, cmdutil.EnvAPIKey + "=key-of-the-operator"}, "health", "--utc").Out), " ")
	for _, want := range []string{
		"reaches back 10 hours", "(100/s TODAY) pending deliveries 1 9 3 days dead letters 6 10 1 minute", "Host https://a.example of acme has 5 dead letters. Repair it.",
		"discard dead-letters --account acme --origin https://a.example", "Events since 2026-01-02T05:00:00Z are not kept",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

func TestHealth_plainHTTP(t *testing.T) {
	t.Parallel()
	node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"plainHttp":1,"webhooks":[{"accountId":"acme","profileId":"shop","trouble":"PLAIN_HTTP","pending":3,"remedy":"Change its URL to https."}]}`)
	}))
	defer node.Close()
	got := strings.Join(strings.Fields(clitest.Run(t, "", []string{cmdutil.EnvURL + "=" + node.URL, cmdutil.EnvAPIKey + "=key-of-the-operator"}, "health").Out), " ")
	for _, want := range []string{"does not allow: 1.", "acme shop PLAIN_HTTP 3", "Profile shop of acme uses plain HTTP. Change its URL to https."} {
		if !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

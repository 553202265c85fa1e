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

// nodeWith answers the requests with these addresses.
func nodeWith(t *testing.T, answers map[string]string) (env []string) {
	t.Helper()
	node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer, known := answers[r.URL.RequestURI()]
		if !known {
			http.Error(w, "asked for "+r.URL.String(), http.StatusBadRequest)
		}
		_, _ = io.WriteString(w, answer)
	}))
	t.Cleanup(node.Close)
	return []string{cmdutil.EnvURL + "=" + node.URL, cmdutil.EnvAPIKey + "=key-of-the-operator"}
}

func TestStats(t *testing.T) {
	t.Parallel()
	env := nodeWith(t, map[string]string{
		"/events/1/stats?page=0&size=50&sort=failing&window=720h0m0s": `{"profiles":[{"profileId":"shop","delivered":7,"attempts":9,"outcomes":{"ok":7},"backlog":1,
			"latencyMs":{"p50":20,"p99":95},"failingSince":"2026-11-23T09:00:00Z"}],"profilesFound":51}`,
		"/events/1/stats?allAccounts=true&sort=failing&window=24h0m0s": `{"accounts":[{"accountId":"acme","total":{"delivered":3}}],"incompleteBefore":"2026-11-23T09:00:00Z","unreachableNodes":["n2"]}`,
		"/events/1/stats/series?profileId=shop&window=1h0m0s":          `{"points":[{"delivered":4,"attempts":5,"failed":1}]}`,
	})
	for _, tt := range []struct {
		args string
		code int
		want []string
	}{
		{"--window 30d", cli.ExitOK, []string{"shop 7 9 2 0 1 20ms 95ms - 2026-11-2", "Showing 1 of 51"}},
		{"--all-accounts --limit 0", cli.ExitIncomplete, []string{"acme 3 0"}},
		{"--series --profile shop --window 1h", cli.ExitOK, []string{"- 4 5 1 0 - -"}},
	} {
		res := clitest.Run(t, "", env, strings.Fields("stats "+tt.args)...)
		res.Expect(t, tt.code, "")
		for _, want := range tt.want {
			if got := strings.Join(strings.Fields(res.Out), " "); !strings.Contains(got, want) {
				t.Errorf("%q lacks %q", got, want)
			}
		}
	}
	clitest.Run(t, "", env, "stats", "--all-accounts", "--limit", "0").Expect(t, cli.ExitIncomplete, "may be missing; no response from n2")
	for _, window := range []string{"31d", "59s", "month"} {
		clitest.Run(t, "", env, "stats", "--window", window).Expect(t, cli.ExitUsage, "between 1m and 30d")
	}
}

package events_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

func TestDiscard(t *testing.T) {
	t.Parallel()
	const route, more, done = "DELETE /events/1/dead-letters?", `{"count":1000,"more":true}`, `{"count":1,"more":false}`
	for _, c := range []struct {
		flags          string
		answers        []string
		code           int
		requests, want string
	}{
		{"--yes", nil, cli.ExitUsage, "", "exactly one of"},
		{"--to 1h --yes", nil, cli.ExitUsage, "", "exactly one of"},
		{"--all=false --yes", nil, cli.ExitUsage, "", "exactly one of"},
		{"--profile p --all --yes", nil, cli.ExitUsage, "", "exactly one of"},
		{"--profile= --yes", nil, cli.ExitUsage, "", "--profile is empty"},
		{"--profile p", nil, cli.ExitUsage, "", "use --yes"},
		{"--profile p --yes", []string{more, done}, cli.ExitOK, route + "profileId=p|" + route + "profileId=p", "1001 dead letters discarded"},
		{"--all --to 2026-01-01T00:00:00Z --yes --output json", []string{done}, cli.ExitOK, route + "all=true&to=2026-01-01T00%3A00%3A00Z", `"count": 1`},
		{"--origin http://a --yes", []string{more, "broken"}, cli.ExitFailed, route + "origin=http%3A%2F%2Fa|" + route + "origin=http%3A%2F%2Fa", "stopped after 1000 dead letters"},
	} {
		var requests []string
		srv := clitest.PlainNode(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet { // whether the profile exists
				return
			}
			requests = append(requests, r.Method+" "+r.URL.RequestURI())
			w.Header().Set("Content-Type", "application/json")
			_, _ = fmt.Fprint(w, c.answers[min(len(requests), len(c.answers))-1])
		}))
		got := clitest.Run(t, "", []string{"BELFRY_API_KEY=the-key", "BELFRY_URL=" + srv.URL}, strings.Fields("discard dead-letters "+c.flags)...)
		srv.Close()
		if out := got.Out + got.Err; got.Code != c.code || !strings.Contains(out, c.want) || strings.Join(requests, "|") != c.requests {
			t.Errorf("%s: exit %d after %q: %s", c.flags, got.Code, requests, out)
		}
	}
}

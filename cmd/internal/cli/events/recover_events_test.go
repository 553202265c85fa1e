package events_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

func TestRecoverEvents(t *testing.T) {
	t.Parallel()
	const (
		command = "recover-events p --from 2026-01-01T00:00:00Z"
		count   = `/events/1/profiles/p/recover/count{"from":"2026-01-01T00:00:00Z"}`
		start   = `/events/1/profiles/p/recover{"from":"2026-01-01T00:00:00Z"}`
		kinds   = `"failed":3,"waiting":2,"neverSent":1`
		gap     = `,"incomplete":true,"gaps":[{"reason":"EXPIRED","to":"2026-01-02T00:00:00Z"}]`
	)
	for _, c := range []struct {
		args, typed, answer string
		code                int
		posted, want        string
	}{
		{"recover-events p --yes", "", "", cli.ExitUsage, "", "--from is required"},
		{command, "", "", cli.ExitUsage, "", "without a terminal"},
		{command + " --dry-run", "", `,"earlier":4`, cli.ExitOK, count, "6 events would be sent (3 failed, 2 waiting, 1 never sent); 4 more failed before --from"},
		{command + " --dry-run --output json", "", "", cli.ExitOK, count, `"neverSent": 1`},
		{command + " --dry-run", "", `,"more":true` + gap, cli.ExitIncomplete, count, "at least 6 events"},
		{command, "no\n", `,"skipped":{"erased":1}`, cli.ExitFailed, count, "1 event skipped (1 erased)\nSend them to the profile p at"},
		{command, "yes\n", `,"count":0`, cli.ExitOK, count, "0 events would be sent"},
		{command, "yes\n", "", cli.ExitOK, count + start, "6 of 6 events are queued (3 failed, 2 waiting, 1 never sent)"},
		{command + " --yes", "", gap, cli.ExitIncomplete, start, "has expired"},
		{command + " --yes", "", `,"mayRepeat":true`, cli.ExitOK, start, "receivers may get them twice\nreplay r is DONE"},
		{command + " --yes", "", `,"state":"CANCELLED","reason":"the endpoint was deleted"`, cli.ExitFailed, start, "6 of 6 events: the endpoint was deleted"},
	} {
		var posted, out clitest.Buffer
		srv := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			if r.Method == http.MethodPost {
				_, _ = fmt.Fprint(&posted, r.URL.Path, string(body))
			}
			w.Header().Set("Content-Type", "application/json")
			_, _ = fmt.Fprintf(w, `{"count":6,%s,"replayId":"r","filter":{"recover":true},"state":"DONE","total":6,"replayed":6,"recovered":{%[1]s}%s}`, kinds, c.answer)
		}))
		code := cli.Run(t.Context(), cli.Options{
			Environ:  []string{"BELFRY_API_KEY=the-key", "BELFRY_URL=" + srv.URL},
			Terminal: c.typed != "", Stdin: strings.NewReader(c.typed), Stdout: &out, Stderr: &out,
		}, strings.Fields(c.args))
		srv.Close()
		if code != c.code || posted.String() != c.posted || !strings.Contains(out.String(), c.want) {
			t.Errorf("%s: exit %d after %s: %s", c.args, code, posted.String(), out.String())
		}
	}
}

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

func TestCatchUp(t *testing.T) {
	t.Parallel()
	const (
		catchUp = "catch-up s --from 2026-01-01T00:00:00Z"
		body    = `{"filter":{"channel":"SMS","from":"2026-01-01T00:00:00Z","subscriptionId":"s"}}`
		count   = "/events/1/replays/count" + body
		start   = "/events/1/replays" + body
		again   = "resend --status ANY --from 2026-01-01T00:00:00Z"
		period  = `{"filter":{"from":"2026-01-01T00:00:00Z","status":"ANY"}}`
		counts  = "/events/1/replays/count" + period
		resend  = "/events/1/replays" + period
		resent  = `,"filter":{"subscriptionId":"","status":"ANY"}`
		skipped = `,"skipped":{"retention":20,"erased":1},"incomplete":true,"gaps":[{"reason":"RETENTION"}]`
		gap     = `,"incomplete":true,"gaps":[{"reason":"UNMATCHED_EXPIRED","to":"2026-01-02T00:00:00Z"}]`
	)
	for _, c := range []struct {
		args, typed, answer string
		code                int
		posted, want        string
	}{
		{"catch-up s --yes", "", "", cli.ExitUsage, "", "--from is required"},
		{catchUp, "", "", cli.ExitUsage, "", "without a terminal"},
		{catchUp + " --dry-run", "", "", cli.ExitOK, count, "2 events would be sent; the profile already has 3"},
		{catchUp + " --dry-run", "", `,"count":1`, cli.ExitOK, count, "1 event would"},
		{catchUp + " --dry-run", "", `,"more":true` + gap, cli.ExitIncomplete, count, "at least 2 events"},
		{catchUp, "no\n", gap, cli.ExitFailed, count, "warning: the result may be incomplete: events without deliveries from before"},
		{catchUp, "yes\n", `,"count":0`, cli.ExitOK, count, "0 events would be sent"},
		{catchUp, "yes\n", "", cli.ExitOK, count + start, "2 of 2 events are queued"},
		{catchUp + " --yes", "", gap, cli.ExitIncomplete, start, "are no longer kept"},
		{catchUp + " --yes", "", `,"state":"CANCELLED","reason":"the subscription was deleted"`, cli.ExitFailed, start, "2 of 2 events: the subscription was deleted"},
		{catchUp + " --dry-run", "", skipped, cli.ExitIncomplete, count, "21 events skipped (20 past the payload retention, 1 erased)\n"},
		{catchUp, "no\n", skipped, cli.ExitFailed, count, "warning: the result may be incomplete: 21 events skipped"},
		{catchUp + " --yes", "", `,"skipped":{"erased":1}`, cli.ExitIncomplete, start, "1 event skipped (1 erased)"},
		{catchUp + " --yes", "", `,"mayRepeat":true`, cli.ExitOK, start, "receivers may get them twice\nreplay r is DONE"},
		{catchUp, "no\n", `,"mayRepeat":true`, cli.ExitFailed, count, "receivers may get them twice\n2 events would be sent"},
		{again + " --yes", "", resent + skipped, cli.ExitIncomplete, resend, "21 deliveries skipped"},
		{again + " --yes", "", resent + `,"incomplete":true,"gaps":[{"reason":"ERASED"}]`, cli.ExitIncomplete, resend, "were erased"},
		{again + " --yes", "", resent + `,"skipped":{"notKept":2}` + gap, cli.ExitFailed, resend, "2 deliveries skipped (2 not kept); events without"},
		{"replay start --all --dry-run", "", `,"skipped":{"notKept":2}`, cli.ExitIncomplete, `/events/1/replays/count{"all":true}`, `2 dead letters skipped (2 not kept); "belfry resend"`},
		{again + " --yes --detach", "", `,"state":"RUNNING","waitReason":"the account is disabled"`, cli.ExitOK, resend, "it is waiting: the account is disabled"},
		{again + " --yes --detach", "", `,"state":"RUNNING","counting":true`, cli.ExitOK, resend, "RUNNING: 2 events are queued; still counting the rest"},
		{again + " --yes", "", `,"state":"CANCELLED","counting":true`, cli.ExitFailed, resend, "cancelled after 2 events\n"},
		{again + " --dry-run", "", "", cli.ExitOK, counts, "2 deliveries would be sent"},
		{again, "no\n", resent, cli.ExitFailed, counts, "2 deliveries would be sent\nSend them to the profiles of the whole account at"},
		{again, "yes\n", resent, cli.ExitOK, counts + resend, "2 of 2 deliveries are pending again"},
		{again, "yes\n", `,"count":0`, cli.ExitOK, counts, "0 deliveries would be sent"},
		{"resend d-1 --dry-run", "", "", cli.ExitUsage, "", "--dry-run requires filters"},
		{"replay start d-1 --dry-run", "", "", cli.ExitUsage, "", "--dry-run requires filters"},
	} {
		var posted clitest.Buffer
		srv := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			if r.Method == http.MethodPost {
				_, _ = fmt.Fprint(&posted, r.URL.Path, string(body))
			}
			w.Header().Set("Content-Type", "application/json")
			_, _ = fmt.Fprintf(w, `{"results":[{"channel":"SMS","subscriptionId":"s"}],"count":2,"alreadySent":3,"replayId":"r","filter":{"subscriptionId":"s"},"state":"DONE","total":2,"replayed":2%s}`, c.answer)
		}))
		var out clitest.Buffer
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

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

func TestResend(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		args          string
		code          int
		request, want string
	}{
		{"", cli.ExitUsage, "", "specify either delivery IDs"},
		{"d-1 --profile p", cli.ExitUsage, "", "specify either delivery IDs"},
		{"--try --status ANY", cli.ExitUsage, "", "--try requires --profile"},
		{"d-1", cli.ExitOK, "deliveries/d-1/resend", "d-1 was DEAD and is pending again"},
		{"--profile p --try", cli.ExitOK, "profiles/p/retry", "all pending deliveries (7)"},
		{"--profile p --detach", cli.ExitOK, `replays{"filter":{"profileId":"p","status":"UNDELIVERED"}}`, "2 of 2 deliveries"},
		{"--status dead --rate 5", cli.ExitFailed, `replays{"filter":{"status":"DEAD"},"rate":5}`, "a node was unreachable"},
		{"--status delivered --yes", cli.ExitUsage, "", "requires --from"},
		{"--status ANY --profile p --to 1h --yes", cli.ExitUsage, "", "requires --from"},
		{"--status DELIVERED --from 2h", cli.ExitUsage, "", "without a terminal"},
		{"--status any --event-id e", cli.ExitUsage, "", "without a terminal"},
	} {
		srv := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); r.Method == http.MethodPost && r.URL.Path+string(body) != "/events/1/"+c.request {
				t.Errorf("%s: posted %s %s", c.args, r.URL, body)
			}
			w.Header().Set("Content-Type", "application/json")
			_, _ = fmt.Fprint(w, `{"previousStatus":"DEAD","pending":7,"replayId":"r","filter":{"status":"ANY"},"state":"DONE","total":2,"replayed":2,"incomplete":true}`)
		}))
		got := clitest.Run(t, "", []string{"BELFRY_API_KEY=the-key", "BELFRY_URL=" + srv.URL}, strings.Fields("resend "+c.args)...)
		srv.Close()
		if got.Code != c.code || !strings.Contains(got.Out+got.Err, c.want) {
			t.Errorf("%s: exit %d, %s%s", c.args, got.Code, got.Out, got.Err)
		}
	}
}

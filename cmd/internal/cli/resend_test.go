package cli

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
)

func TestResend(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		args          string
		code          int
		request, want string
	}{
		{"", ExitUsage, "", "specify either delivery IDs"},
		{"d-1 --profile p", ExitUsage, "", "specify either delivery IDs"},
		{"--try --status ANY", ExitUsage, "", "--try requires --profile"},
		{"d-1", ExitOK, "deliveries/d-1/resend", "d-1 was DEAD and is pending again"},
		{"--profile p --try", ExitOK, "profiles/p/retry", "all pending deliveries (7)"},
		{"--profile p --detach", ExitOK, `replays{"filter":{"profileId":"p","status":"UNDELIVERED"}}`, "2 of 2 deliveries"},
		{"--status delivered --rate 5", ExitFailed, `replays{"filter":{"status":"DELIVERED"},"rate":5}`, "a node was unreachable"},
	} {
		srv := nodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); r.Method == http.MethodPost && r.URL.Path+string(body) != "/events/1/"+c.request {
				t.Errorf("%s: posted %s %s", c.args, r.URL, body)
			}
			w.Header().Set("Content-Type", "application/json")
			_, _ = fmt.Fprint(w, `{"previousStatus":"DEAD","pending":7,"replayId":"r","filter":{"status":"ANY"},"state":"DONE","total":2,"replayed":2,"incomplete":true}`)
		}))
		got := run(t, "", []string{"BELFRY_API_KEY=the-key", "BELFRY_URL=" + srv.URL}, strings.Fields("resend "+c.args)...)
		srv.Close()
		if got.code != c.code || !strings.Contains(got.out+got.err, c.want) {
			t.Errorf("%s: exit %d, %s%s", c.args, got.code, got.out, got.err)
		}
	}
}

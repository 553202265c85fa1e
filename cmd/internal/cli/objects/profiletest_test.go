package objects_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

const billing = `{"name":"BILLING","events":[{"name":"card.added"},{"name":"invoice.due","archived":true},{"name":"invoice.paid"}]},{"name":"EMPTY"}`

// testedNode has the given own channels, and profiles whose IDs say how they behave. It returns a function
// that runs "belfry test profile".
func testedNode(t *testing.T, channels string) func(args string) clitest.Result {
	t.Helper()
	problem := func(w http.ResponseWriter, status int, detail string) {
		w.WriteHeader(status)
		fmt.Fprintf(w, `{"detail":%q}`, detail)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /catalogue/1/channels", func(w http.ResponseWriter, _ *http.Request) {
		const builtIn = `{"name":"EMAIL","builtIn":true},{"name":"SMS","builtIn":true},{"name":"VIBER","builtIn":true},{"name":"AGENT_OS","builtIn":true},`
		io.WriteString(w, `{"results":[`+strings.TrimSuffix(builtIn+channels, ",")+`]}`)
	})
	mux.HandleFunc("GET /subscriptions/1/subscription", func(w http.ResponseWriter, r *http.Request) {
		id := r.URL.Query().Get("profileId")
		if id == "unreadable" {
			problem(w, http.StatusForbidden, "the scope subscriptions:read is required")
			return
		}
		io.WriteString(w, `{"results":[`+map[string]string{
			"email":    `{"channel":"EMAIL","events":[]}`,
			"invoices": `{"channel":"BILLING","events":["invoice.*"]},{"channel":"VIBER","events":["DELIVERY"]}`,
			"archived": `{"channel":"BILLING","events":["invoice.due"]}`,
		}[id]+`]}`)
	})
	mux.HandleFunc("POST /events/1/profiles/{id}/test", func(w http.ResponseWriter, r *http.Request) {
		var in struct{ Channel, Event string }
		_ = json.NewDecoder(r.Body).Decode(&in)
		attempt := `"outcome":"ok","statusCode":200,"response":"got ` + in.Channel + " " + in.Event + `"`
		switch id := r.PathValue("id"); {
		case id == "theirs" && r.Header.Get("Belfry-Account") != "acme":
			problem(w, http.StatusNotFound, "there is no such profile")
			return
		case id == "pull":
			problem(w, http.StatusConflict, "the profile uses polling")
			return
		case id == "forbidden":
			problem(w, http.StatusForbidden, "the scope events:test is required")
			return
		case id == "down":
			attempt = `"outcome":"temporary","statusCode":503,"error":"the server returned 503","response":"down\n\u001b[31mfor\tnow"`
		case id == "closed":
			attempt = `"outcome":"temporary","error":"connection refused"`
		}
		io.WriteString(w, `{"url":"https://a.example/","attempt":{"durationMs":31,`+attempt+`}}`)
	})
	node := clitest.NodeServer(mux)
	t.Cleanup(node.Close)
	return func(args string) clitest.Result {
		return clitest.RunIn(t, "", clitest.OptionsFor(node.URL), strings.Fields("test profile "+args)...)
	}
}

func TestTestProfile_eventType(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ channels, args, want string }{
		{"", "new", "SMS DELIVERY"},
		{billing, "new", "BILLING card.added"},
		{billing, "email", "EMAIL DELIVERY"},
		{billing, "invoices", "BILLING invoice.paid"},
		{billing, "archived", "BILLING invoice.due"},
		{billing, "invoices --event DELIVERY", "VIBER DELIVERY"},
		{billing, "invoices --channel SMS", "SMS DELIVERY"},
		{billing, "unreadable --channel SMS --event CLICK", "SMS CLICK"},
		{billing, "theirs --account acme", "BILLING card.added"},
	} {
		if got := testedNode(t, c.channels)(c.args); got.Code != cli.ExitOK || got.Err != "" || !strings.Contains(got.Out, "got "+c.want+"\n") {
			t.Errorf("%s: %+v, want %s", c.args, got, c.want)
		}
	}
}

func TestTestProfile_report(t *testing.T) {
	t.Parallel()
	test := testedNode(t, "")
	for _, c := range []struct {
		id   string
		code int
		out  string
	}{
		{"new", cli.ExitOK, "SUCCESS: https://a.example/\n  Event     SMS DELIVERY\n  Status    200 OK\n  Time      31ms\n  Response  got SMS DELIVERY\n"},
		{"closed", cli.ExitFailed, "FAIL: https://a.example/\n  Event   SMS DELIVERY\n  Status  no response\n  Time    31ms\n  Reason  connection refused\n"},
		{"down", cli.ExitFailed, "FAIL: https://a.example/\n  Event     SMS DELIVERY\n  Status    503 Service Unavailable\n  Time      31ms\n" +
			"  Reason    the server returned 503\n  Response  down \\u001b[31mfor now\n"},
	} {
		if got := test(c.id); got.Code != c.code || got.Out != c.out {
			t.Errorf("%s: %+v", c.id, got)
		}
		var report struct{ Attempt struct{ DurationMs int } }
		if got := test(c.id + " --output json"); got.Code != c.code || json.Unmarshal([]byte(got.Out), &report) != nil || report.Attempt.DurationMs != 31 {
			t.Errorf("%s as JSON: %+v", c.id, got)
		}
	}
}

func TestTestProfile_slips(t *testing.T) {
	t.Parallel()
	test := testedNode(t, billing)
	for args, want := range map[string]string{
		"theirs":                 `there is no profile "theirs" in this account`,
		"theirs --account other": `there is no profile "theirs" in the account other`,
		"pull":                   "uses polling",
		"forbidden":              "the scope events:test is required",
		"unreadable":             "subscriptions:read is required; specify the event type with --channel and --event",
	} {
		test(args).Expect(t, cli.ExitFailed, want)
	}
	for args, want := range map[string]string{
		"a b":                                  "takes one profile ID",
		"new --channel sms --event DELIVERY":   `there is no channel "sms"; did you mean SMS?`,
		"new --channel SMS --event DELIVERI":   `no event type "DELIVERI" in SMS; did you mean DELIVERY?`,
		"new --event nothing.like.this.at.all": `in any channel; see "belfry get channels"`,
		"new --channel EMPTY":                  "EMPTY has no event types",
	} {
		test(args).Expect(t, cli.ExitUsage, want)
	}
}

func TestTestProfile_completesIDs(t *testing.T) {
	t.Parallel()
	node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"results":[{"profileId":"email"},{"profileId":"invoices"}]}`)
	}))
	defer node.Close()
	if got := clitest.RunIn(t, "", clitest.OptionsFor(node.URL), "__complete", "test", "profile", "in"); !strings.HasPrefix(got.Out, "invoices\n:") {
		t.Errorf("got %+v", got)
	}
}

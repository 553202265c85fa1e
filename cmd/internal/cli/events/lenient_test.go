package events_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/dispatch/event"
)

// answering is the environment of a node that expects one URI and has one answer.
func answering(t *testing.T, uri, body string) []string {
	t.Helper()
	node := clitest.PlainNode(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/cluster/1/health" { // the key lacks admin:cluster
			w.WriteHeader(http.StatusForbidden)
			return
		}
		if r.URL.RequestURI() != uri {
			t.Errorf("asked for %s, want %s", r.URL, uri)
		}
		_, _ = io.WriteString(w, body)
	}))
	t.Cleanup(node.Close)
	return []string{cmdutil.EnvURL + "=" + node.URL, cmdutil.EnvAPIKey + "=key-of-the-operator"}
}

func TestSend_lenient(t *testing.T) {
	t.Parallel()
	env := answering(t, "/events/1/events?handling=lenient",
		`{"events":[{"eventId":"a","status":"ACCEPTED","deliveries":1},{"eventId":"b","status":"REJECTED","field":"/accountId","reason":"is\u001bwrong"}]}`)
	got := clitest.Run(t, "{\"eventId\":\"a\"}\n{\"eventId\":\"b\"}\nbroken\n", env, "send", "--file", "-", "--lenient")
	got.Expect(t, cli.ExitFailed, "1 events were accepted; 2 were rejected: line 2: the field accountId is")
	if !strings.HasPrefix(got.Out, "a ACCEPTED deliveries=1\nb REJECTED the field accountId is") || strings.Contains(got.Out, "\x1b") {
		t.Errorf("receipts: %q", got.Out)
	}
	clitest.Run(t, "{}", env, "send", "--event", "x", "--payload", "-", "--lenient").Expect(t, cli.ExitUsage, "--lenient requires --file")
}

// A wrong key or account rejects no event, so that --skip passes over none.
func TestSend_faultOfTheRequest(t *testing.T) {
	t.Parallel()
	for status, body := range map[int]string{
		400: `{"status":400,"code":"invalid","detail":"no such account","errors":[{"pointer":"/accountId","detail":"is unknown"}]}`,
		403: `{"status":403,"code":"forbidden","detail":"requires the scope admin:events"}`,
	} {
		node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(status)
			_, _ = io.WriteString(w, body)
		}))
		t.Cleanup(node.Close)
		clitest.Run(t, "{}\n{}\n", []string{cmdutil.EnvURL + "=" + node.URL, cmdutil.EnvAPIKey + "=key"}, "send", "--file", "-", "--lenient").Expect(t, cli.ExitFailed, "send the rest with --skip 0")
	}
}

func TestSend_nodeTakesFewerEvents(t *testing.T) {
	t.Parallel()
	node := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_, err := event.DecodeEach(body, event.FormJSON, event.Options{MaxEvents: 1})
		w.Header().Set("Content-Type", "application/json")
		if e, ok := errors.AsType[*event.Error](err); ok {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprintf(w, `{"status":400,"code":"invalid","detail":%q,"errors":[{"pointer":%q,"detail":%[1]q}]}`, e.Reason, e.Pointer)
			return
		}
		fmt.Fprint(w, `{"events":[{"eventId":"a","status":"ACCEPTED"}]}`)
	}))
	t.Cleanup(node.Close)
	got := clitest.Run(t, "{}\n{}\n{}\n", []string{cmdutil.EnvURL + "=" + node.URL, cmdutil.EnvAPIKey + "=key"}, "send", "--file", "-", "--lenient")
	if got.Code != cli.ExitOK || strings.Count(got.Out, "ACCEPTED") != 3 {
		t.Errorf("exit %d: %s%s", got.Code, got.Out, got.Err)
	}
}

func TestHealth_rejections(t *testing.T) {
	t.Parallel()
	env := answering(t, "/events/1/health?limit=50",
		`{"rejections":[{"accountId":"shop","field":"/accountId","reason":"is unknown","events":12,"channel":"SMS","event":"DELIVERY","postedFor":"gone"},{"reason":"is\u001bwrong","events":3}]}`)
	got := strings.Join(strings.Fields(clitest.Run(t, "", env, "health").Out), " ")
	for _, want := range []string{"REJECTED EVENTS", "shop 12", "SMS DELIVERY for gone the field accountId is unknown", "(others) 3"} {
		if !strings.Contains(got, want) || strings.Contains(got, "\x1b") {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

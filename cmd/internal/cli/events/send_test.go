package events_test

import (
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/dispatch/dispatchtest"
)

type posted struct{ auth, contentType, body string }

func ingest(tb testing.TB, status int, answer string) (url string, got *posted) {
	tb.Helper()
	got = &posted{}
	srv := clitest.NodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		b, _ := io.ReadAll(r.Body)
		*got = posted{r.Header.Get("Authorization"), r.Header.Get("Content-Type"), r.Method + " " + r.URL.Path + " " + string(b)}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, answer)
	}))
	tb.Cleanup(srv.Close)
	return srv.URL, got
}

func TestSend_files(t *testing.T) {
	t.Parallel()
	const jsonType, linesType = "application/json", "application/x-ndjson"
	url, got := ingest(t, http.StatusAccepted, `{"events":[]}`)
	key := "BELFRY_API_KEY=\"the-key\"\r\n"
	for _, c := range []struct{ name, text, media, body string }{
		{"one.json", "\ufeff{\"a\":1}\r\n", jsonType, "{\"a\":1}\r\n"},
		{"utf16.json", "\xff\xfe{\x00}\x00", jsonType, "{}"},
		{"lines.json", "{\"a\": 1}\r\n{\"a\":2}", linesType, "{\"a\":1}\n{\"a\":2}\n"},
		{"indented.json", "{\n  \"a\": 1\n}\n{\n  \"a\": 2\n}\n", linesType, "{\"a\":1}\n{\"a\":2}\n"},
		{"lines.NDJSON", "\ufeff{}\n{}\n", linesType, "{}\n{}\n"},
		{"array.jsonl", "[{}]\n", jsonType, "[{}]\n"},
		{"bad.json", "{}\n{", jsonType, "{}\n{"},
		{"-", "{}\n{}\n", linesType, "{}\n{}\n"},
	} {
		file := c.name
		if file != "-" {
			file = clitest.WriteFile(t, c.name, c.text)
		}
		clitest.Run(t, c.text, []string{key}, "send", "--url", url, "--file", file).Expect(t, cli.ExitOK, "")
		if want := (posted{"App the-key", c.media, "POST /events/1/events " + c.body}); *got != want {
			t.Errorf("%s: posted %+v, want %+v", c.name, *got, want)
		}
	}
	large := clitest.WriteFile(t, "large.json", `{"a":"`+strings.Repeat("x", cmdutil.MaxRequestBytes))
	if err := os.Truncate(large, 1<<40); err != nil {
		t.Fatal(err)
	}
	clitest.Run(t, "", []string{key}, "send", "--url", url, "--file", large).Expect(t, cli.ExitUsage, "line 1: exceeds the request limit of 4 MiB")
	clitest.Run(t, "", []string{key}, "send", "--url", url, "--channel", "SMS", "--event", "E", "--payload", large).Expect(t, cli.ExitUsage, "is larger than")
	clitest.Run(t, "", []string{"BELFRY_API_KEY=“the-key”"}, "send", "--url", url, "--file", "-").Expect(t, cli.ExitUsage, "BELFRY_API_KEY: must be printable ASCII")
	clitest.Run(t, "", nil, "send", "--url", url, "--file", "-", "--key-file", clitest.WriteFile(t, "k", "BELFRY_API_KEY=x\n")).Expect(t, cli.ExitUsage, "NAME=VALUE")
}

func TestSend(t *testing.T) {
	t.Parallel()
	const answer = `{"events":[{"eventId":"e-1","status":"ACCEPTED","deliveries":2}]}`
	url, got := ingest(t, http.StatusAccepted, answer)
	env := []string{"BELFRY_API_KEY=the-key", "BELFRY_URL=" + url}

	o := clitest.Run(t, ` {"messageId": "m-1"} `, env, "send", "--channel", "SMS", "--event", "DELIVERY", "--event-id", "e-1", "--resource", "Acme", "--no-notify", "--payload", "-")
	o.Expect(t, cli.ExitOK, "")
	if o.Out != "e-1 ACCEPTED deliveries=2\n" {
		t.Errorf("printed %q", o.Out)
	}
	want := posted{"App the-key", "application/json", `POST /events/1/events {"eventId":"e-1","channel":"SMS","event":"DELIVERY","resource":"Acme","webhook":{"notify":false},"payload":{"messageId":"m-1"}}`}
	if *got != want {
		t.Errorf("posted %+v, want %+v", *got, want)
	}

	lines := clitest.WriteFile(t, "events.ndjson", "{}\n{}\n")
	clitest.Run(t, "", nil, "send", "--url", url, "--key-file", clitest.WriteFile(t, "key", "file-key\n"), "--file", lines).Expect(t, cli.ExitOK, "")
	if want := (posted{"App file-key", "application/x-ndjson", "POST /events/1/events {}\n{}\n"}); *got != want {
		t.Errorf("posted %+v, want %+v", *got, want)
	}
	clitest.Run(t, "[{}]", env, "send", "--file", "-").Expect(t, cli.ExitOK, "")
	if got.contentType != "application/json" || !strings.HasSuffix(got.body, "[{}]") {
		t.Errorf("posted %+v", *got)
	}
}

func TestSend_errors(t *testing.T) {
	t.Parallel()
	url, _ := ingest(t, http.StatusBadRequest, `{"title":"Bad Request","detail":"an event is wrong","errors":[{"pointer":"/0/channel","detail":"is not a channel of the catalogue"}]}`)
	key := "BELFRY_API_KEY=the-key"
	file := clitest.WriteFile(t, "e.json", "[{}]")
	clitest.Run(t, "", []string{key}, "send", "--url", url, "--file", file).Expect(t, cli.ExitFailed, "the server returned 400: Bad Request; an event is wrong; /0/channel is not a channel of the catalogue")
	clitest.Run(t, "", nil, "send", "--url", url, "--file", file).Expect(t, cli.ExitUsage, "set BELFRY_API_KEY or use --key-file")
	clitest.Run(t, "", nil, "send", "--url", url, "--file", file, "--key-file", clitest.WriteFile(t, "k", "\n")).Expect(t, cli.ExitUsage, "is empty")
	clitest.Run(t, "", []string{key}, "send", "--url", "localhost", "--file", file).Expect(t, cli.ExitUsage, "--url: the address of a node")
	clitest.Run(t, "", []string{key}, "send", "--url", url, "--file", file+"x").Expect(t, cli.ExitUsage, "--file: ")
	clitest.Run(t, "{", []string{key}, "send", "--url", url, "--channel", "SMS", "--event", "E", "--payload", "-").Expect(t, cli.ExitUsage, "is not valid JSON")
	clitest.Run(t, "{}", []string{key}, "send", "--url", url, "--channel", "SMS", "--payload", "-").Expect(t, cli.ExitUsage, "--event is required")
	closed := "http://" + dispatchtest.ReserveAddress(t)
	clitest.Run(t, "", []string{key}, "send", "--url", closed, "--file", file).Expect(t, cli.ExitFailed, "no response from "+closed)
	odd, _ := ingest(t, http.StatusAccepted, "hello")
	clitest.Run(t, "", []string{key}, "send", "--url", odd, "--file", file).Expect(t, cli.ExitFailed, "not a list of receipts")
}

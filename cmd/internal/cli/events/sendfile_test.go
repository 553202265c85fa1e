package events_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/dispatch/event"
)

// taker is a node that takes arrays of events.
type taker struct {
	mu       sync.Mutex
	most     int // events in a request
	requests int
	seen     map[string]string // eventId to the event's number
	order    []string          // numbers
	before   func(n int, w http.ResponseWriter) (answered bool)
	after    func(n int) (lost bool)
}

func (k *taker) serve(tb testing.TB) (url string) {
	tb.Helper()
	k.seen = map[string]string{}
	srv := clitest.NodeServer(k)
	tb.Cleanup(srv.Close)
	return srv.URL
}

func (k *taker) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.requests++
	b, _ := io.ReadAll(r.Body)
	var in []struct {
		EventID, Channel string
		N                json.Number
	}
	err := json.Unmarshal(b, &in)
	var wrong []string
	for i, e := range in {
		if e.Channel == "NONE" {
			wrong = append(wrong, fmt.Sprintf(`{"pointer":"/%d/channel","detail":"is not a channel of the catalogue"}`, i))
		}
	}
	switch {
	case k.before != nil && k.before(k.requests, w):
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
	case len(b) > cmdutil.MaxRequestBytes || len(in) > k.most:
		w.WriteHeader(http.StatusRequestEntityTooLarge)
		_, _ = io.WriteString(w, `{"code":"too_large","detail":"the body is too large"}`)
	case len(wrong) > 0:
		w.WriteHeader(http.StatusBadRequest)
		_, _ = fmt.Fprintf(w, `{"code":"invalid","errors":[%s]}`, strings.Join(wrong, ","))
	default:
		out := struct {
			Events []event.Receipt `json:"events"`
		}{}
		for _, e := range in {
			status := event.Acceptance("ACCEPTED")
			have, known := k.seen[e.EventID]
			if known {
				status = "DUPLICATE"
			} else {
				k.seen[e.EventID] = e.N.String()
				k.order = append(k.order, e.N.String())
			}
			out.Events = append(out.Events, event.Receipt{EventID: e.EventID, Status: status, Conflict: known && have != e.N.String()})
		}
		if k.after != nil && k.after(k.requests) {
			panic(http.ErrAbortHandler)
		}
		w.WriteHeader(http.StatusAccepted)
		_ = json.NewEncoder(w).Encode(out)
	}
}

// numbered are events in the layout of a kind of file.
func numbered(n int, form string, of func(i int) string) string {
	var b strings.Builder
	for i := range n {
		e := fmt.Sprintf(`{"n":%d,"channel":"SMS"}`, i)
		if of != nil {
			if other := of(i); other != "" {
				e = other
			}
		}
		switch form {
		case "array":
			b.WriteString("[,"[min(i, 1):][:1])
		case "indented":
			var out bytes.Buffer
			_ = json.Indent(&out, []byte(e), "", "  ")
			e = out.String()
		}
		b.WriteString(e + "\n")
	}
	if form == "array" {
		b.WriteByte(']')
	}
	return b.String()
}

func numbers(n int, but ...int) (out []string) {
	for i := range n {
		if !slices.Contains(but, i) {
			out = append(out, fmt.Sprint(i))
		}
	}
	return out
}

// A long file goes out in requests that the node takes, each event once and in order,
// whatever layout it has and whatever becomes of requests and answers.
func TestSendFile_long(t *testing.T) {
	t.Parallel()
	const n = 2500
	for _, form := range []string{"lines", "array", "indented"} {
		for _, stdin := range []bool{false, true} {
			t.Run(fmt.Sprint(form, stdin), func(t *testing.T) {
				t.Parallel()
				k := &taker{most: 700, before: func(n int, w http.ResponseWriter) bool {
					if n == 2 {
						w.Header().Set("Retry-After", "0")
						w.WriteHeader(http.StatusServiceUnavailable)
					}
					return n == 2
				}, after: func(n int) bool { return n == 5 }}
				text := numbered(n, form, nil)
				file, in := clitest.WriteFile(t, "events.json", "\ufeff"+text), ""
				if stdin {
					file, in = "-", text
				}
				o := clitest.Run(t, in, []string{"BELFRY_API_KEY=k"}, "send", "--url", k.serve(t), "--file", file)
				o.Expect(t, cli.ExitOK, "")
				if !slices.Equal(k.order, numbers(n)) || strings.Count(o.Out, "\n") != n {
					t.Errorf("%d events were accepted, or in another order, with %d lines of receipts", len(k.order), strings.Count(o.Out, "\n"))
				}
			})
		}
	}
}

// What is refused is named with its line, and the others are taken.
func TestSendFile_refused(t *testing.T) {
	t.Parallel()
	const n = 1500
	k := &taker{most: 1000}
	text := numbered(n, "lines", func(i int) string {
		switch i {
		case 3, 1200:
			return fmt.Sprintf(`{"n":%d,"channel":"NONE"}`, i)
		case 7:
			return `{"n":7,`
		case 10, 1400:
			return fmt.Sprintf(`{"n":%d,"eventId":"same","channel":"SMS"}`, i)
		}
		return ""
	})
	o := clitest.Run(t, "", []string{"BELFRY_API_KEY=k"}, "send", "--url", k.serve(t), "--file", clitest.WriteFile(t, "events.json", text))
	o.Expect(t, cli.ExitFailed, "1496 events were accepted; 4 were rejected: line 4: channel is not a channel of the catalogue; line 8: is not valid JSON; "+
		`line 1201: channel is not a channel of the catalogue; line 1401: another event has the eventId "same"`)
	if !slices.Equal(k.order, numbers(n, 3, 7, 1200, 1400)) {
		t.Errorf("%d events were accepted, or in another order", len(k.order))
	}
	clitest.Run(t, "", []string{"BELFRY_API_KEY=k"}, "send", "--url", k.serve(t), "--file", clitest.WriteFile(t, "two.json", `[{"eventId":"a","n":1},{"eventId":"a","n":2}]`)).
		Expect(t, cli.ExitFailed, `1 events were rejected because their eventId belongs to a different event: "a"`)
	none := &taker{most: 1000}
	clitest.Run(t, numbered(3000, "lines", func(int) string { return `{"channel":"NONE"}` }), []string{"BELFRY_API_KEY=k"}, "send", "--url", none.serve(t), "--file", "-").
		Expect(t, cli.ExitFailed, "more than 1000 events were rejected")
}

// Who interrupts it learns how to go on, and nothing is missing or there twice.
func TestSendFile_interrupted(t *testing.T) {
	t.Parallel()
	const n = 5000
	ctx, cancel := context.WithCancel(t.Context())
	k := &taker{most: 1000, after: func(n int) bool {
		if n == 2 {
			cancel()
		}
		return false
	}}
	url, file := k.serve(t), clitest.WriteFile(t, "events.ndjson", numbered(n, "lines", nil))
	var out, errOut clitest.Buffer
	code := cli.Run(ctx, cli.Options{Stdout: &out, Stderr: &errOut, Environ: []string{"BELFRY_API_KEY=k"}}, []string{"send", "--url", url, "--file", file})
	if said := errOut.String(); code != cli.ExitFailed || !strings.Contains(said, "interrupted; 2000 events were accepted, up to line 2000; send the rest with --skip 2000") {
		t.Errorf("exit %d: %s", code, said)
	}
	clitest.Run(t, "", []string{"BELFRY_API_KEY=k"}, "send", "--url", url, "--file", file, "--skip", "2000").Expect(t, cli.ExitOK, "")
	if !slices.Equal(k.order, numbers(n)) {
		t.Errorf("%d events were accepted, or in another order", len(k.order))
	}
}

// A file that cannot be read to its end is sent up to there.
func TestSendFile_broken(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ text, want string }{
		{strings.TrimSuffix(numbered(1500, "array", nil), "]"), "line 1501: unexpected end of file; 1500 events were accepted"},
		{numbered(1500, "array", nil) + "{}", "unexpected data after the array; 1500 events were accepted"},
		{numbered(1500, "indented", nil) + "x", "line 6001: invalid character 'x' looking for beginning of value; 1500 events were accepted"},
	} {
		k := &taker{most: 1000}
		clitest.Run(t, c.text, []string{"BELFRY_API_KEY=k"}, "send", "--url", k.serve(t), "--file", "-").Expect(t, cli.ExitFailed, c.want)
	}
	clitest.Run(t, strings.Repeat("x", cmdutil.MaxRequestBytes+1), []string{"BELFRY_API_KEY=k"}, "send", "--file", "-").Expect(t, cli.ExitUsage, "expected JSON: one event, an array of events")
	clitest.Run(t, "{}", []string{"BELFRY_API_KEY=k"}, "send", "--payload", "-", "--skip", "1").Expect(t, cli.ExitUsage, "--skip requires --file")
	clitest.Run(t, "{}", []string{"BELFRY_API_KEY=k"}, "send", "--file", "-", "--skip", "-1").Expect(t, cli.ExitUsage, "--skip must be 0 or more")
}

// A file that is sent in one request has its wrong events named by their lines.
func TestSend_namesLines(t *testing.T) {
	t.Parallel()
	_, env := clitest.Scripted(t, map[string]string{"POST /events/1/events": `!{"title":"Invalid","detail":"/1/channel: is none","errors":[{"pointer":"/1/channel","detail":"is none"}]}`})
	for _, text := range []string{"{}\n\n{}\n{}", "[\n{},\n{\n}]"} {
		got := clitest.Run(t, text, env, "send", "--file", "-")
		if want := "belfry: no events were accepted because of line 3: the server returned 409: Invalid; /1/channel is none\n"; got.Err != want {
			t.Errorf("%q: %s", text, got.Err)
		}
	}
}

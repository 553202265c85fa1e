package events_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

func TestErase(t *testing.T) {
	t.Parallel()
	const (
		term    = "+385987650432"
		running = `{"erasureId":"x","state":"RUNNING","accountId":"acme","waitingFor":["n3"],"unreachableNodes":["n3"]}`
		done    = `{"erasureId":"x","state":"DONE","accountId":"acme","events":2}`
		start   = "POST /events/1/erasures"
		look    = "|GET /events/1/erasures/x"
	)
	for _, c := range []struct {
		args, stdin    string
		answers        []string
		code           int
		requests, want string
	}{
		{"erase --yes", "", nil, cli.ExitUsage, "", "exactly one of"},
		{"erase --event-id e --before 1h --yes", "", nil, cli.ExitUsage, "", "exactly one of"},
		{"erase --event-id e", "", nil, cli.ExitUsage, "", "use --yes or --dry-run"},
		{"erase --before soon --yes", "", nil, cli.ExitUsage, "", "--before must be a time"},
		{"erase --search - --dry-run", term + "\n", []string{`{"events":1}`}, cli.ExitOK, start + `?dryRun=true{"search":"` + term + `"}`, "1 event would be erased"},
		{"erase --value cus_Q81xT1 --event-id e --yes", "", nil, cli.ExitUsage, "", "exactly one of"},
		{"erase --search= --yes", "", nil, cli.ExitUsage, "", "--search is empty"},
		{"erase --value-file -", "", nil, cli.ExitUsage, "", "use --yes or --dry-run"},
		{"erase --search-file - --yes", term + "\n" + term + "x", nil, cli.ExitFailed, "", "standard input line 2 must be a complete"},
		{"erase --search-file - --yes", "\n", nil, cli.ExitFailed, "", "has no terms"},
		{"erase --value cus_Q81xT1 --yes --detach", "", []string{running}, cli.ExitOK, start + `{"value":"cus_Q81xT1"}`, "has started in account acme"},
		{
			"erase --value a,bcdef --value ghijkl --search-file - --dry-run --utc", "\ufeff\"" + term + "\"\r\n",
			[]string{`{"events":9,"accountId":"acme","matches":[{"eventId":"e1","channel":"SMS","event":"DELIVERY","acceptedAt":"2026-01-02T03:04:05Z"}]}`},
			cli.ExitOK, start + `?dryRun=true{"searches":["` + term + `"],"values":["a,bcdef","ghijkl"]}`, "9 events would be erased in account acme; the newest:\n  2026-01-02T03:04:05Z  SMS  DELIVERY  e1\n",
		},
		{"erase --event-id e --dry-run", "", []string{`{"events":3,"unreachableNodes":["n3"]}`}, cli.ExitIncomplete, start + `?dryRun=true{"eventId":"e"}`, "no response from n3"},
		{"erase --search " + term + " --yes", "", []string{running, running, done}, cli.ExitOK, start + `{"search":"` + term + `"}` + look + look, "DONE: 2 events erased in account acme\nerasure x in account acme is waiting: no response from n3"},
		{"erase --before 2026-01-01T00:00:00Z --yes --detach --output json", "", []string{running}, cli.ExitOK, start + `{"before":"2026-01-01T00:00:00Z"}`, `"state": "RUNNING"`},
		{"erase --search - --value-file - --yes", term, nil, cli.ExitUsage, "", "only once"},
		{"erase --event-id - --yes", "e", nil, cli.ExitUsage, "", "does not read standard input"},
		{"erase --value - --yes", "subscription\nsub_000000", nil, cli.ExitFailed, "", "standard input line 1 looks like a heading"},
		{"erase --value cus_1,cus_2 --yes --detach", "", []string{running}, cli.ExitOK, start + `{"value":"cus_1,cus_2"}`, "--value is not split at commas"},
		{"erase --event-id a,b --yes --detach", "", []string{running}, cli.ExitOK, start + `{"eventId":"a,b"}`, "--event-id takes one value"},
		{"erase --follow x", "", []string{`{"erasureId":"x","state":"FAILED","problems":["why"]}`}, cli.ExitFailed, look[1:], "erasure x in the API key's account failed: why"},
		{"create account a --payload-retention until-delivered", "", []string{`{}`}, cli.ExitOK, `POST /accounts/1/accounts{"accountId":"a","payloadRetentionSeconds":0}`, ""},
		{"create account a --payload-retention 24h", "", []string{`{}`}, cli.ExitOK, `POST /accounts/1/accounts{"accountId":"a","payloadRetentionSeconds":86400}`, ""},
		{"create account a --payload-retention default", "", []string{`{}`}, cli.ExitOK, `POST /accounts/1/accounts{"accountId":"a","payloadRetentionSeconds":null}`, ""},
		{"create account a --payload-retention 1ms", "", nil, cli.ExitUsage, "", "whole seconds"},
	} {
		var requests []string
		srv := clitest.PlainNode(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			requests = append(requests, r.Method+" "+r.URL.RequestURI()+string(body))
			w.Header().Set("Content-Type", "application/json")
			_, _ = fmt.Fprint(w, c.answers[min(len(requests), len(c.answers))-1])
		}))
		got := clitest.Run(t, c.stdin, []string{"BELFRY_API_KEY=the-key", "BELFRY_URL=" + srv.URL}, strings.Fields(c.args)...)
		srv.Close()
		if out := got.Out + got.Err; got.Code != c.code || !strings.Contains(out, c.want) || strings.Contains(out, term) || strings.Join(requests, "|") != c.requests {
			t.Errorf("%s: exit %d after %q: %s", c.args, got.Code, requests, out)
		}
	}
}

func TestErase_termCounts(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "people.csv")
	if err := os.WriteFile(file, []byte("447700900101\n\n7700900103\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const counts = `"events":3,"termCounts":[{"events":2},{"events":0},{"events":1}]`
	table := "  " + file + " line 1: 2 events\n  " + file + " line 3: 0 events\n  --value term 1: 1 event\n"
	miss := "belfry: warning: " + file + " line 3 matched no event: check that it is written as in your events\n"
	for _, c := range []struct {
		flags, preview string
		code, misses   int
		want           string
	}{
		{"--dry-run", counts, cli.ExitOK, 1, table + miss},
		{"--dry-run --output json", counts, cli.ExitOK, 1, "}\n" + miss},
		{"", counts, cli.ExitOK, 1, table + miss + "Erase 3 events"},
		{"--yes", counts, cli.ExitOK, 1, miss},
		{"--yes --detach", `"events":0`, cli.ExitOK, 3, miss},
		{"--yes", "broken", cli.ExitOK, 0, "the dry run failed"},
		{"--dry-run", counts + `,"unreachableNodes":["n3"]`, cli.ExitIncomplete, 0, "1 event or more\nbelfry: warning: cannot tell whether " + file + " line 3 matches"},
	} {
		srv := clitest.PlainNode(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body := `"erasureId":"x","state":"DONE"`
			if r.URL.Query().Has("dryRun") {
				body = c.preview
			}
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, "{"+body+"}")
		}))
		var out clitest.Buffer
		code := cli.Run(t.Context(), cli.Options{
			Environ: []string{"BELFRY_API_KEY=the-key", "BELFRY_URL=" + srv.URL}, Terminal: true, Stdin: strings.NewReader("yes\n"), Stdout: &out, Stderr: &out,
		}, append([]string{"erase", "--value", "cus_7700900", "--search-file", file}, strings.Fields(c.flags)...))
		srv.Close()
		if got := out.String(); code != c.code || !strings.Contains(got, c.want) || strings.Count(got, "matched no") != c.misses || strings.Contains(strings.ReplaceAll(got, file, ""), "7700900") {
			t.Errorf("%s with %s: exit %d: %s", c.flags, c.preview, code, got)
		}
	}
}

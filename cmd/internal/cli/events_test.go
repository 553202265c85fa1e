package cli

import (
	"fmt"
	"io"
	"strings"
	"testing"
)

func TestEvent(t *testing.T) {
	t.Parallel()
	_, env := scripted(t, map[string]string{
		"GET /events/1/events/e-1?accountId=acme": `{"eventId":"e-1","channel":"SMS","event":"DELIVERY","resource":"A\u001b[2J","payload":{"a": 1},"acceptedAt":"2026-11-23T10:00:00Z",
		"unreachableNodes":["n2"],"deliveries":[
		{"deliveryId":"d-1","profileId":"shop","subscriptionIds":["s"],"url":"https://x/","status":"RETRYING","nextAttemptAt":"2026-11-23T10:05:00Z","attempts":[
			{"attempt":1,"at":"2026-11-23T10:00:00Z","durationMs":1200,"statusCode":503,"outcome":"temporary","error":"the receiver answered 503","response":"come\nback"}]},
		{"deliveryId":"d-2","url":"https://y/","status":"DROPPED","reason":"its profile was deleted","attempts":[]},
		{"deliveryId":"d-3","profileId":"bank","subscriptionIds":["b"],"url":"https://z/","status":"PENDING","attempts":[]}]}`,
		"GET /events/1/destinations?profileId=shop&profileId=bank&accountId=acme": `{"destinations":[{"profileId":"bank","blocked":{"reason":"circuit-open","since":"2026-11-23T10:00:00Z","until":"2026-11-23T10:10:00Z"}}]}`,
	})
	got := run(t, "", env, "event", "e-1", "--account", "acme", "--utc")
	got.expect(t, ExitIncomplete, "no response from n2")
	const want = `Event     e-1
Type      SMS DELIVERY
Accepted  2026-11-23T10:00:00Z
Resource  A\u001b[2J
Payload   {"a":1}

Delivery d-1 to profile shop (subscription s)
  https://x/
  RETRYING, next attempt 2026-11-23T10:05:00Z
  ATTEMPT  AT                    TOOK  STATUS  RESULT
  1        2026-11-23T10:00:00Z  1.2s  503     the receiver answered 503; response: come back

Delivery d-2 to the event's own webhook URL
  https://y/
  DROPPED: its profile was deleted

Delivery d-3 to profile bank (subscription b)
  https://z/
  PENDING, blocked (circuit-open) until 2026-11-23T10:10:00Z
`
	if got.out != want {
		t.Errorf("printed\n%s\nwant\n%s", got.out, want)
	}
}

func TestEvaluate(t *testing.T) {
	t.Parallel()
	_, env := scripted(t, map[string]string{"POST /events/1/evaluate": `{"results":[{"passes":true,"payload":[1]},{"eventId":"a","reason":"is false"},{"eventId":"b","passes":true,"filterError":"x"}]}`})
	if got := run(t, "", env, "evaluate", "--filter", "true"); got.out != "EVENT     PASSES  RESULT\n(sample)  yes     [1]\na         no      is false\nb         yes     error: x\n" {
		t.Errorf("printed\n%s", got.out)
	}
	run(t, "", env, "evaluate").expect(t, ExitUsage, "--filter or --transform")
}

func TestMatch(t *testing.T) {
	t.Parallel()
	s, env := scripted(t, map[string]string{"POST /events/1/match": `{"matched":[{"subscriptionId":"a","profileId":"p","note":"disabled"}],"unmatched":[{"subscriptionId":"b","profileId":"p","reasons":["x","y"]}],"more":true}`})
	got := run(t, "", env, "match", "--channel", "SMS", "--event", "DELIVERY", "--user", "u", "--account", "acme")
	got.expect(t, ExitOK, "more non-matching")
	if want := "SUBSCRIPTION  PROFILE  MATCHES  WHY\na             p        yes      disabled\nb             p        no       x; y\n"; got.out != want {
		t.Errorf("printed\n%s", got.out)
	}
	if want := `"channel":"SMS","event":"DELIVERY","user":"u"`; !strings.Contains(s.changes.String(), want) || !strings.Contains(s.changes.String(), `"accountId":"acme"`) {
		t.Errorf("posted %s", s.changes.String())
	}
	run(t, `{"n":1}`, env, "match", "--channel", "SMS", "--event", "DELIVERY", "--payload", "-").expect(t, ExitOK, "more non-matching")
	if !strings.Contains(s.changes.String(), `"payload":{"n":1}`) {
		t.Errorf("posted %s", s.changes.String())
	}
	run(t, "", env, "match", "--channel", "SMS").expect(t, ExitUsage, "--event is required")
}

func TestReplay(t *testing.T) {
	t.Parallel()
	job := func(state string) string {
		return `{"replayId":"r-1","state":"` + state + `","total":5,"replayed":3}`
	}
	s, env := scripted(t, map[string]string{
		"POST /events/1/replays": job("RUNNING"), "GET /events/1/replays/r-1": job("DONE"),
		"GET /events/1/replays/r-2": job("CANCELLED"), "POST /events/1/replays/r-1/cancel": job("CANCELLED"),
	})
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"start", ExitUsage, "specify exactly one of: delivery IDs"},
		{"start --all --profile p", ExitUsage, "specify exactly one of: delivery IDs"},
		{"start --from yesterday --profile p", ExitUsage, "--from must be a time"},
		{"start --profile p --from 2026-11-23T10:00:00Z --rate 7", ExitOK, "replay r-1 is DONE: 3 of 5 dead letters are pending again"},
		{"start --all --detach", ExitOK, "replay r-1 is RUNNING"},
		{"start d-1 d-2", ExitOK, "delivery d-2 is pending again"},
		{"follow r-2", ExitFailed, "was cancelled after 3 of 5"},
		{"cancel r-1", ExitOK, "replay r-1 is CANCELLED"},
	} {
		got := run(t, "", env, append([]string{"replay"}, strings.Fields(c.args)...)...)
		if got.code != c.code || !strings.Contains(got.out+got.err, c.want) {
			t.Errorf("%s: exit %d, %s%s", c.args, got.code, got.out, got.err)
		}
	}
	const want = `POST /events/1/replays  {"filter":{"profileId":"p","from":"2026-11-23T10:00:00Z"},"rate":7}
POST /events/1/replays  {"all":true}
POST /events/1/dead-letters/d-1/replay
POST /events/1/dead-letters/d-2/replay
POST /events/1/replays/r-1/cancel
`
	if s.changes.String() != want {
		t.Errorf("the node got\n%s", s.changes.String())
	}
}

// A list of events goes on over empty parts, and says whose answers are missing.
func TestGet_events(t *testing.T) {
	t.Parallel()
	_, env := scripted(t, map[string]string{
		"GET /events/1/events?limit=51":                  `{"events":[],"nextCursor":"c","unreachableNodes":["n3"]}`,
		"GET /events/1/events?cursor=c&limit=51":         `{"events":[{"eventId":"e-1","channel":"SMS","event":"DELIVERY","deliveries":[{"status":"DEAD"},{"status":"DELIVERED"}]}]}`,
		"GET /events/1/dead-letters?limit=2&profileId=p": `{"deadLetters":[{"deliveryId":"d-1"},{"deliveryId":"d-2"}],"nextCursor":"c"}`,
		"GET /events/1/replays?":                         `{"replays":[]}`,
	})
	got := run(t, "", env, "get", "events")
	got.expect(t, ExitIncomplete, "no response from n3")
	if !strings.Contains(got.out, "DEAD, DELIVERED\n") {
		t.Errorf("printed %s", got.out)
	}
	got = run(t, "", env, "dead-letters", "--profile", "p", "--limit", "1")
	got.expect(t, ExitOK, "more results are available")
	if strings.Contains(got.out, "d-2") {
		t.Errorf("printed %s", got.out)
	}
	run(t, "", env, "get", "replays").expect(t, ExitOK, "no replays")
}

// The parts of an export become one file, however they are cut into writes.
func TestExportAll(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		parts     []string
		want, err string
	}{
		"csv": {[]string{
			"\"id\",\"x\"\r\n\"1\",\r\n\"# incomplete: an export has up to 1 rows; the list goes on with cursor=c1\",\r\n",
			"\"id\",\"x\"\r\n\"2\",\"a\nb\"\r\n",
		}, "\"id\",\"x\"\r\n\"1\",\r\n\"2\",\"a\nb\"\r\n", ""},
		"ndjson": {[]string{
			"{\"id\":1}\n{\"incomplete\":{\"reason\":\"r\",\"nextCursor\":\"c1\"}}\n", "{\"id\":2}\n",
		}, "{\"id\":1}\n{\"id\":2}\n", ""},
		"nodes are missing": {[]string{"\"id\"\r\n\"1\"\r\n\"# incomplete: no response from n2\"\r\n"}, "\"id\"\r\n\"1\"\r\n", "the file is incomplete: no response from n2"},
		"the first part of a csv has a gap": {[]string{
			"\"id\"\r\n\"# incomplete: an export has up to 1 rows; the list goes on with cursor=c1; some were lost\"\r\n", "\"id\"\r\n\"2\"\r\n",
		}, "\"id\"\r\n\"2\"\r\n", "the file is incomplete: some were lost"},
		"the first part of an ndjson has a gap": {[]string{
			`{"incomplete":{"reason":"r","nextCursor":"c1","gaps":[{"reason":"EXPIRED","to":"2026-11-01T00:00:00Z"}]}}` + "\n", "{\"id\":2}\n",
		}, "{\"id\":2}\n", "the file is incomplete: history before 2026-11-01T00:00:00Z has expired"},
		"empty":         {[]string{""}, "", ""},
		"only headings": {[]string{"\"id\"\r\n"}, "\"id\"\r\n", ""},
	} {
		for _, size := range []int{1, 7, 1000} {
			var out strings.Builder
			o := Options{}
			o.SetDefaults()
			n := 0
			err := exportAll(&o, &out, func(cursor string, w io.Writer) error {
				if want := map[int]string{0: "", 1: "c1"}[n]; cursor != want {
					return fmt.Errorf("part %d was asked with cursor %q", n, cursor)
				}
				text := c.parts[n]
				n++
				for len(text) > 0 {
					k := min(size, len(text))
					if _, err := io.WriteString(w, text[:k]); err != nil {
						return err
					}
					text = text[k:]
				}
				return nil
			})
			if fmt.Sprint(err) != fmt.Sprint(map[bool]any{true: nil, false: c.err}[c.err == ""]) || out.String() != c.want {
				t.Errorf("%s by %d: %q, %v", name, size, out.String(), err)
			}
		}
	}
}

func TestAPI(t *testing.T) {
	t.Parallel()
	s, env := scripted(t, map[string]string{
		"GET /events/1/stats?window=1h": `{"a":[1]}`, "GET /metrics": "belfry_up 1\n", "PUT /accounts/1/quotas": `{"users":{}}`,
	})
	for _, c := range []struct {
		args, stdin string
		code        int
		want        string
	}{
		{"/events/1/stats?window=1h", "", ExitOK, "{\n  \"a\": [\n    1\n  ]\n}\n"},
		{"GET /metrics", "", ExitOK, "belfry_up 1\n"},
		{"PUT /accounts/1/quotas --file - --output yaml", "users: 20", ExitOK, "users: {}\n"},
		{"/x --file -", "[1]", ExitOK, "{}\n"},
		{"stats", "", ExitUsage, "takes a path such as /events/1/stats"},
		{"TRACE /x", "", ExitUsage, "takes a path such as /events/1/stats"},
	} {
		got := run(t, c.stdin, env, append([]string{"api"}, strings.Fields(c.args)...)...)
		if got.code != c.code || c.code == ExitOK && got.out != c.want || !strings.Contains(got.out+got.err, c.want) {
			t.Errorf("%s: exit %d, %q, %s", c.args, got.code, got.out, got.err)
		}
	}
	if want := "PUT /accounts/1/quotas  {\"users\":20}\nPOST /x  [1]\n"; s.changes.String() != want {
		t.Errorf("the node got %s", s.changes.String())
	}
}

package events_test

import (
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

func TestEvent(t *testing.T) {
	t.Parallel()
	_, env := clitest.Scripted(t, map[string]string{
		"GET /events/1/events/e-1?accountId=acme": `{"eventId":"e-1","channel":"SMS","event":"DELIVERY","resource":"A\u001b[2J","payload":{"a": 1},"acceptedAt":"2026-11-23T10:00:00Z",
		"unreachableNodes":["n2"],"deliveries":[
		{"deliveryId":"d-1","profileId":"shop","subscriptionIds":["s"],"url":"https://x/","status":"RETRYING","nextAttemptAt":"2026-11-23T10:05:00Z","attempts":[
			{"attempt":1,"at":"2026-11-23T10:00:00Z","durationMs":1200,"statusCode":503,"outcome":"temporary","error":"the receiver answered 503","response":"come\nback"}]},
		{"deliveryId":"d-2","url":"https://y/","status":"DROPPED","reason":"its profile was deleted","attempts":[]},
		{"deliveryId":"d-3","profileId":"bank","subscriptionIds":["b"],"url":"https://z/","status":"PENDING","attempts":[]}]}`,
		"GET /events/1/destinations?profileId=shop&profileId=bank&accountId=acme": `{"destinations":[{"profileId":"bank","blocked":{"reason":"circuit-open","since":"2026-11-23T10:00:00Z","until":"2026-11-23T10:10:00Z"}}]}`,
	})
	got := clitest.Run(t, "", env, "event", "e-1", "--account", "acme", "--utc")
	got.Expect(t, cli.ExitIncomplete, "no response from n2")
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
	if got.Out != want {
		t.Errorf("printed\n%s\nwant\n%s", got.Out, want)
	}
}

func TestEvaluate(t *testing.T) {
	t.Parallel()
	_, env := clitest.Scripted(t, map[string]string{"POST /events/1/evaluate": `{"results":[{"passes":true,"payload":[1]},{"eventId":"a","reason":"is false"},{"eventId":"b","passes":true,"filterError":"x"}]}`})
	if got := clitest.Run(t, "", env, "evaluate", "--filter", "true"); got.Out != "EVENT     PASSES  RESULT\n(sample)  yes     [1]\na         no      is false\nb         yes     error: x\n" {
		t.Errorf("printed\n%s", got.Out)
	}
	clitest.Run(t, "", env, "evaluate").Expect(t, cli.ExitUsage, "--filter or --transform")
}

func TestMatch(t *testing.T) {
	t.Parallel()
	s, env := clitest.Scripted(t, map[string]string{"POST /events/1/match": `{"matched":[{"subscriptionId":"a","profileId":"p","note":"disabled"}],"unmatched":[{"subscriptionId":"b","profileId":"p","reasons":["x","y"]}],"more":true}`})
	got := clitest.Run(t, "", env, "match", "--channel", "SMS", "--event", "DELIVERY", "--user", "u", "--account", "acme")
	got.Expect(t, cli.ExitOK, "more non-matching")
	if want := "SUBSCRIPTION  PROFILE  MATCHES  WHY\na             p        yes      disabled\nb             p        no       x; y\n"; got.Out != want {
		t.Errorf("printed\n%s", got.Out)
	}
	if want := `"channel":"SMS","event":"DELIVERY","user":"u"`; !strings.Contains(s.Changes.String(), want) || !strings.Contains(s.Changes.String(), `"accountId":"acme"`) {
		t.Errorf("posted %s", s.Changes.String())
	}
	clitest.Run(t, `{"n":1}`, env, "match", "--channel", "SMS", "--event", "DELIVERY", "--payload", "-").Expect(t, cli.ExitOK, "more non-matching")
	if !strings.Contains(s.Changes.String(), `"payload":{"n":1}`) {
		t.Errorf("posted %s", s.Changes.String())
	}
	clitest.Run(t, "", env, "match", "--channel", "SMS").Expect(t, cli.ExitUsage, "--event is required")
}

func TestReplay(t *testing.T) {
	t.Parallel()
	job := func(state string) string {
		return `{"replayId":"r-1","state":"` + state + `","total":5,"replayed":3}`
	}
	s, env := clitest.Scripted(t, map[string]string{
		"POST /events/1/replays": job("RUNNING"), "GET /events/1/replays/r-1": job("DONE"),
		"GET /events/1/replays/r-2": job("CANCELLED"), "POST /events/1/replays/r-1/cancel": job("CANCELLED"),
	})
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"start", cli.ExitUsage, "specify exactly one of: delivery IDs"},
		{"start --all --profile p", cli.ExitUsage, "specify exactly one of: delivery IDs"},
		{"start --from yesterday --profile p", cli.ExitUsage, "--from must be a time"},
		{"start --profile p --from 2026-11-23T10:00:00Z --rate 7", cli.ExitOK, "replay r-1 is DONE: 3 of 5 dead letters are pending again"},
		{"start --all --detach", cli.ExitOK, "replay r-1 is RUNNING"},
		{"start d-1 d-2", cli.ExitOK, "delivery d-2 is pending again"},
		{"follow r-2", cli.ExitFailed, "was cancelled after 3 of 5"},
		{"cancel r-1", cli.ExitOK, "replay r-1 is CANCELLED"},
	} {
		got := clitest.Run(t, "", env, append([]string{"replay"}, strings.Fields(c.args)...)...)
		if got.Code != c.code || !strings.Contains(got.Out+got.Err, c.want) {
			t.Errorf("%s: exit %d, %s%s", c.args, got.Code, got.Out, got.Err)
		}
	}
	const want = `POST /events/1/replays  {"filter":{"profileId":"p","from":"2026-11-23T10:00:00Z"},"rate":7}
POST /events/1/replays  {"all":true}
POST /events/1/dead-letters/d-1/replay
POST /events/1/dead-letters/d-2/replay
POST /events/1/replays/r-1/cancel
`
	if s.Changes.String() != want {
		t.Errorf("the node got\n%s", s.Changes.String())
	}
}

// A list of events goes on over empty parts, and says whose answers are missing.
func TestGet_events(t *testing.T) {
	t.Parallel()
	_, env := clitest.Scripted(t, map[string]string{
		"GET /events/1/events?limit=51":                  `{"events":[],"nextCursor":"c","unreachableNodes":["n3"]}`,
		"GET /events/1/events?cursor=c&limit=51":         `{"events":[{"eventId":"e-1","channel":"SMS","event":"DELIVERY","deliveries":[{"status":"DEAD"},{"status":"DELIVERED"}]}]}`,
		"GET /events/1/dead-letters?limit=2&profileId=p": `{"deadLetters":[{"deliveryId":"d-1"},{"deliveryId":"d-2"}],"nextCursor":"c"}`,
		"GET /events/1/replays?":                         `{"replays":[]}`,
	})
	got := clitest.Run(t, "", env, "get", "events")
	got.Expect(t, cli.ExitIncomplete, "no response from n3")
	if !strings.Contains(got.Out, "DEAD, DELIVERED\n") {
		t.Errorf("printed %s", got.Out)
	}
	got = clitest.Run(t, "", env, "dead-letters", "--profile", "p", "--limit", "1")
	got.Expect(t, cli.ExitOK, "more results are available")
	if strings.Contains(got.Out, "d-2") {
		t.Errorf("printed %s", got.Out)
	}
	clitest.Run(t, "", env, "get", "replays").Expect(t, cli.ExitOK, "no replays")
}

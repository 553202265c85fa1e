package events_test

import (
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

func TestSearch(t *testing.T) {
	t.Parallel()
	const lonely = `"eventId":"e-1","channel":"SMS","event":"CLICK","acceptedAt":"2026-11-23T10:00:00Z"`
	_, env := clitest.Scripted(t, map[string]string{
		"GET /search/1/results?limit=10&q=%2B49+155": `{"objects":[{"kind":"profile","accountId":"acme","id":"p","url":"https://x/"}],
			"events":[{"accountId":"acme","event":{` + lonely + `}}],"unreachableNodes":["n2"]}`,
		"GET /events/1/events/e-1": `{` + lonely + `,"unmatched":{"subscriptions":[{"subscriptionId":"s","profileId":"p","reasons":["wants \u001b"]}]}}`,
	})
	got := clitest.Run(t, "", env, "search", "+49", "155", "--utc")
	got.Expect(t, cli.ExitIncomplete, "no response from n2")
	const want = `KIND     ACCOUNT  ID   ABOUT
profile  acme     p    https://x/
event    acme     e-1  SMS CLICK, 2026-11-23T10:00:00Z, no deliveries
`
	if got.Out != want {
		t.Errorf("printed\n%s", got.Out)
	}
	if got := clitest.Run(t, "", env, "event", "e-1"); !strings.HasSuffix(got.Out, "no subscription matched.\n\nSubscription s (profile p)\n  wants \\u001b\n") {
		t.Errorf("printed\n%s", got.Out)
	}
}

package cli

import (
	"strings"
	"testing"
)

func TestSearch(t *testing.T) {
	t.Parallel()
	const lonely = `"eventId":"e-1","channel":"SMS","event":"CLICK","acceptedAt":"2026-11-23T10:00:00Z"`
	_, env := scripted(t, map[string]string{
		"GET /search/1/results?limit=10&q=%2B49+155": `{"objects":[{"kind":"profile","accountId":"acme","id":"p","url":"https://x/"}],
			"events":[{"accountId":"acme","event":{` + lonely + `}}],"unreachableNodes":["n2"]}`,
		"GET /events/1/events/e-1": `{` + lonely + `,"unmatched":{"subscriptions":[{"subscriptionId":"s","profileId":"p","reasons":["wants \u001b"]}]}}`,
	})
	got := run(t, "", env, "search", "+49", "155", "--utc")
	got.expect(t, ExitIncomplete, "no response from n2")
	const want = `KIND     ACCOUNT  ID   ABOUT
profile  acme     p    https://x/
event    acme     e-1  SMS CLICK, 2026-11-23T10:00:00Z, no deliveries
`
	if got.out != want {
		t.Errorf("printed\n%s", got.out)
	}
	if got := run(t, "", env, "event", "e-1"); !strings.HasSuffix(got.out, "no subscription matched.\n\nSubscription s (profile p)\n  wants \\u001b\n") {
		t.Errorf("printed\n%s", got.out)
	}
}

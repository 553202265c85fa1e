package cli

import "testing"

func TestUpdate_switchesAProfile(t *testing.T) {
	t.Parallel()
	_, env := scripted(t, map[string]string{
		"GET /events/1/profiles/p/missed": `{"deadLetters":680,"filter":{"profileId":"p","from":"2026-11-25T10:00:00.000000007Z"}}`,
	})
	run(t, "", env, "update", "profile", "p", "--enabled").expect(t, ExitOK, "(dead letters: 680); to send them, run\n  belfry recover-events p --from 2026-11-25T10:00:00.000000007Z\n")
	run(t, "", env, "update", "profile", "p", "--enabled=false").expect(t, ExitOK, `"belfry recover-events" can send only those that are still kept; use --paused to keep them`)
}

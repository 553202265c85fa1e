package objects_test

import (
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

func TestUpdate_switchesAProfile(t *testing.T) {
	t.Parallel()
	_, env := clitest.Scripted(t, map[string]string{
		"GET /events/1/profiles/p/missed": `{"deadLetters":680,"filter":{"profileId":"p","from":"2026-11-25T10:00:00.000000007Z"}}`,
	})
	clitest.Run(t, "", env, "update", "profile", "p", "--enabled").Expect(t, cli.ExitOK, "(dead letters: 680); to send them, run\n  belfry recover-events p --from 2026-11-25T10:00:00.000000007Z\n")
	clitest.Run(t, "", env, "update", "profile", "p", "--enabled=false").Expect(t, cli.ExitOK, `"belfry recover-events" can send only those that are still kept; use --paused to keep them`)
}

package events_test

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

func TestUsage_export(t *testing.T) {
	t.Parallel()
	const rows = "\"date\"\r\n\"2026-11-01\"\r\n"
	env := nodeWith(t, map[string]string{
		"/events/1/stats/usage?allAccounts=true&from=2026-11-01&to=2026-11-30": rows,
		"/events/1/stats/usage": rows + "\"# incomplete: no answer from n2\",\r\n",
	})
	out := filepath.Join(t.TempDir(), "usage.csv")
	clitest.Run(t, "", env, "usage", "--from", "2020-01-01", "--out", out).Expect(t, cli.ExitFailed, "")
	clitest.Run(t, "", env, "usage", "--all-accounts", "--from", "2026-11-01", "--to", "2026-11-30", "--out", out).Expect(t, cli.ExitOK, "")
	if got, err := os.ReadFile(out); string(got) != rows {
		t.Errorf("%q, %v", got, err)
	}
	clitest.Run(t, "", env, "usage").Expect(t, cli.ExitIncomplete, "no answer from n2")
	clitest.Run(t, "", env, "usage", "--to", "today").Expect(t, cli.ExitUsage, "--to must be a date")
}

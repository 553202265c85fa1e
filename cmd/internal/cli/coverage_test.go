package cli_test

import (
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

// Only an answer that may lack something has an exit code of its own.
func TestHistory_exitCodes(t *testing.T) {
	t.Parallel()
	const (
		reach   = `"historyFrom":"2026-11-01T00:00:00Z"`
		expired = `"incomplete":true,"gaps":[{"reason":"EXPIRED","to":"2026-11-01T00:00:00Z"}],` + reach
		erased  = `"eventId":"e-1","channel":"SMS","event":"DELIVERY","erased":true,"deliveries":[{"deliveryId":"d-1","status":"DROPPED","outcomeUnknown":true}]`
	)
	_, env := clitest.Scripted(t, map[string]string{
		"GET /events/1/events?limit=51":              `{"events":[],"unreachableNodes":["n3"],` + reach + `}`,
		"GET /events/1/events?channel=SMS&limit=51":  `{"events":[{` + erased + `}],` + expired + `}`,
		"GET /events/1/events/e-1":                   `{` + erased + `,"payload":{},` + expired + `}`,
		"GET /search/1/results?limit=10&q=417930267": `{"objects":[],"events":[],` + reach + `}`,
	})
	for _, c := range []struct {
		args     string
		code     int
		out, err string
	}{
		{"get events", cli.ExitOK, "", "no events; history reaches back to 2026-11-01T00:00:00Z"},
		{"search 417930267", cli.ExitOK, "", "no results; history reaches back to 2026-11-01T00:00:00Z"},
		{"get events --channel SMS", cli.ExitIncomplete, "UNKNOWN (erased)\n", "may be incomplete: history before 2026-11-01T00:00:00Z has expired"},
		{"get events --channel SMS --output json", cli.ExitIncomplete, "}\n]\n", "has expired"},
		{"get event e-1", cli.ExitIncomplete, "erased: true", "has expired"},
		{"event e-1", cli.ExitIncomplete, "erased, on request", "has expired"},
	} {
		got := clitest.Run(t, "", env, append(strings.Fields(c.args), "--utc")...)
		got.Expect(t, c.code, c.err)
		if !strings.Contains(got.Out, c.out) {
			t.Errorf("%s printed %s", c.args, got.Out)
		}
	}
}

package event

import (
	"testing"
	"time"
)

func TestCoverage_Explain(t *testing.T) {
	t.Parallel()
	at := func(hour int) time.Time { return time.Date(2026, 1, 5, hour, 0, 0, 0, time.UTC) }
	whole := Coverage{HistoryFrom: at(1)}
	holed := whole
	holed.Add(Gap{GapDropped, at(4), at(5)}, Gap{Reason: GapExpired, To: at(1)}, Gap{GapDropped, at(2), at(3)}, Gap{GapDropped, at(6), at(7)})
	for want, c := range map[string]Coverage{
		"": Coverage{}.Given(nil),
		"history reaches back to 2026-01-05T01:00:00Z":                                 whole.Given([]string{"n2"}),
		"the result may be incomplete: part of the history is temporarily unavailable": Coverage{}.Given([]string{"n2"}),
		"the result may be incomplete: some records of events accepted from 2026-01-05T02:00:00Z to 2026-01-05T07:00:00Z could not be stored; " +
			"history before 2026-01-05T01:00:00Z has expired": holed,
	} {
		if got := c.Explain(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

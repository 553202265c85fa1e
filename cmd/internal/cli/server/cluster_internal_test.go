package server

import (
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"example.com/belfry/api/client"
)

func TestNodesTable_backups(t *testing.T) {
	t.Parallel()
	last := time.Date(2026, 1, 31, 0, 0, 0, 0, time.UTC)
	for want, h := range map[string]client.BackupHealth{
		"":                                   {},
		"Backups: none has succeeded yet.\n": {IntervalSeconds: 60},
		"Backups: overdue, the last good one is from 2026-01-31T00:00:00Z (2h0m0s ago).\n": {IntervalSeconds: 60, LastAt: last, Overdue: true},
	} {
		var out strings.Builder
		w := tabwriter.NewWriter(&out, 0, 0, 1, ' ', 0)
		nodesTable(w, nil, client.ClusterHealth{At: last.Add(2 * time.Hour), Backups: h})
		err := w.Flush()
		if _, got, _ := strings.Cut(out.String(), "\n"); err != nil || got != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}

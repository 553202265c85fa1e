package autobackup

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/cmd/internal/backup"
)

// Name, age and schedule go by the cluster's time, not by the machine's.
func TestSchedule_clusterTime(t *testing.T) {
	t.Parallel()
	for _, year := range []int{1990, 2190} {
		at, folder, data := time.Date(year, 1, 1, 23, 0, 0, 0, time.UTC), t.TempDir(), t.TempDir()
		now, log := func() time.Time { return at }, hclog.NewNullLogger()
		place, err := backup.Open("--backup-to", folder)
		if err != nil {
			t.Fatal(err)
		}
		j := Job{
			Place: place, Keep: 1, Scratch: filepath.Join(data, "backup.tmp"), Now: now, Logger: log,
			Check: func(context.Context, string, string) (time.Time, error) { return time.Time{}, nil },
			Write: func(context.Context, io.Writer) error { return nil },
		}
		s := New(Options{Path: filepath.Join(data, "backup.json"), Interval: 24 * time.Hour, Take: j.Take, Now: now, Logger: log, Registerer: prometheus.NewRegistry()})
		s.take(t.Context())
		if stored, _ := os.ReadDir(folder); len(stored) != 1 || !strings.Contains(stored[0].Name(), at.Format("2006")) {
			t.Errorf("in %d: stored %v", year, stored)
		}
		if h := s.Health(); !h.LastAt.Equal(at) || h.Overdue || s.untilDue() != time.Hour {
			t.Errorf("in %d: %+v, the next in %s", year, h, s.untilDue())
		}
	}
}

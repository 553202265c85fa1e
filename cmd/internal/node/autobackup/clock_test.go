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

// A backup from the future delays no other, and does not count on its date, even after a restart.
func TestSchedule_clockCorrected(t *testing.T) {
	t.Parallel()
	const interval = time.Minute
	for ahead, counts := range map[time.Duration]bool{interval: true, interval + 1: false} {
		at, path := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), filepath.Join(t.TempDir(), "backup.json")
		start := func() *Schedule {
			return New(Options{Path: path, Interval: interval, Now: func() time.Time { return at }, Registerer: prometheus.NewRegistry()})
		}
		s := start()
		s.learn(status{Last: at})
		at = at.Add(-ahead)
		due := s.untilDue() <= 0
		at = at.Add(ahead)
		if h, restarted := s.Health(), start().Health(); due == counts || h.LastAt.IsZero() == counts || restarted != h {
			t.Errorf("%s ahead: due is %t; on its date %+v, after a restart %+v", ahead, due, h, restarted)
		}
	}
}

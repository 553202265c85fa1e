package nodes

import (
	"fmt"
	"testing"
	"time"

	"example.com/belfry/api/client"
)

func TestHistoryTile(t *testing.T) {
	t.Parallel()
	for want, h := range map[string]client.HistoryHealth{
		"ok complete: any one node can be replaced":    {State: client.HistoryCopied},
		"warn 2.0 KiB left: do not replace a node yet": {State: client.HistoryCopying, UncopiedBytes: 2048},
		"warn waiting: no report from n2, n3":          {State: client.HistoryWaiting, WaitingFor: []string{"n2", "n3"}},
		"warn none: they need at least two nodes":      {State: client.HistoryNoCopies},
	} {
		if got := historyTile(h); got.Tone+" "+got.Value+": "+got.Note != want {
			t.Errorf("got %+v, want %s", got, want)
		}
	}
}

func TestDiskOf(t *testing.T) {
	t.Parallel()
	for free, want := range map[int64]string{600: "ok", 199: "warn", 200: "ok", 99: "bad", 100: "warn"} {
		d := DiskOf(client.DiskHealth{TotalBytes: 1000, FreeBytes: free, MinFreeBytes: 100})
		if d.Tone != want || d.Used != float64(1000-free)/10 {
			t.Errorf("with %d of 1000 free: %+v, want %s", free, d, want)
		}
	}
	if d := DiskOf(client.DiskHealth{}); d.Used != 0 {
		t.Errorf("an unknown disk is used by %f %%", d.Used)
	}
	for n, want := range map[int64]string{0: "0 B", 1023: "1023 B", 1024: "1.0 KiB", 150 << 20: "150 MiB", 3 << 40: "3.0 TiB"} {
		if got := bytesOf(n); got != want {
			t.Errorf("%d is %s, want %s", n, got, want)
		}
	}
}

func TestClockOf(t *testing.T) {
	t.Parallel()
	ms := func(x float64) *float64 { return &x }
	for _, tc := range []struct {
		off, wrong  *float64
		words, tone string
	}{
		{nil, nil, "reference clock", ""},
		{ms(1), ms(1.5), "in sync, within 1.5 ms", "ok"},
		{ms(-80), ms(1.5), "80 ms behind, within 1.5 ms", "ok"},
		{ms(501.5), ms(1.5), "502 ms ahead, within 1.5 ms", "ok"},
		{ms(502), ms(1.5), "502 ms ahead, within 1.5 ms", "warn"},
	} {
		if words, tone := clockOf(client.NodeHealth{ClockOffsetMs: tc.off, ClockErrorMs: tc.wrong}); words != tc.words || tone != tc.tone {
			t.Errorf("%s: got %q, %q, want %q, %q", fmt.Sprint(tc.off), words, tone, tc.words, tc.tone)
		}
	}
}

func TestBackupTile(t *testing.T) {
	t.Parallel()
	now := time.Unix(1e9, 0)
	for want, h := range map[string]client.BackupHealth{
		"warn none yet: the first one is due": {IntervalSeconds: 6 * 3600},
		"ok 2 h 0 min ago: on schedule":       {IntervalSeconds: 6 * 3600, LastAt: now.Add(-2 * time.Hour)},
		"bad 8 h 0 min ago: overdue":          {IntervalSeconds: 6 * 3600, LastAt: now.Add(-8 * time.Hour), Overdue: true},
	} {
		if got := backupTile(h, now); got.Tone+" "+got.Value+": "+got.Note != want {
			t.Errorf("got %+v, want %s", got, want)
		}
	}
}

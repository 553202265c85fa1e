package diskguard

import (
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/config"
)

func TestDir_FitLimits(t *testing.T) {
	t.Parallel()
	const gib = 1 << 30
	for _, tt := range []struct {
		name                 string
		free                 int64
		backlog, wantBacklog int
		warns                bool
	}{
		{"just enough space", 28*gib + gib/2, config.Auto, 1_100_000, false},
		{"mostly full", 28*gib + gib/2 - 1, config.Auto, 1_100_000, true},
		{"a backlog that is set", 64 * gib, 9_000_000, 9_000_000, false},
	} {
		var log strings.Builder
		c := config.Default()
		c.AttemptLogBytes, c.UnmatchedBytes, c.DeadLetterBytes = config.Auto, config.Auto, config.Auto
		c.MaxDeadLetters, c.MaxAccountBacklog, c.MaxBacklog = config.Auto, config.Auto, tt.backlog
		d := Dir{Path: t.TempDir(), Reserve: gib / 2, Logger: hclog.New(&hclog.LoggerOptions{Output: &log})}
		d.fakeStat = func() (volume, error) { return volume{total: 64 * gib, free: tt.free}, nil }
		d.FitLimits(t.Context(), &c, gib)
		if c.AttemptLogBytes != 16*gib || c.UnmatchedBytes != 4*gib || c.DeadLetterBytes != 8*gib || c.MaxDeadLetters < 100_000 ||
			c.MaxBacklog != tt.wantBacklog || c.MaxAccountBacklog != tt.wantBacklog || strings.Contains(log.String(), "[WARN]") != tt.warns {
			t.Errorf("%s: %s", tt.name, log.String())
		}
	}
}

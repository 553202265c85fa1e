package config

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/spf13/pflag"
)

const day = 24 * time.Hour

func TestParseDuration(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]time.Duration{
		"0": 0, "0d": 0, "90m": 90 * time.Minute, "7d": 7 * day, "1.5d": 36 * time.Hour, "1d12h": 36 * time.Hour, "-1d12h": -36 * time.Hour, "106751d": 106751 * day,
	} {
		if got, err := ParseDuration(text); got != want || err != nil {
			t.Errorf("%s: %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "d", ".d", "7", "7days", "7ds", "1d2", "1d-2h", "1.2.3d", "106752d", "106751d24h"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q was read as %v", text, got)
		}
	}
}

func TestLoad_days(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "belfry.yaml")
	if err := os.WriteFile(file, []byte("deadLetterAge: 3d"), 0o600); err != nil {
		t.Fatal(err)
	}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	l := Bind(flags)
	if err := flags.Parse([]string{"--config", file, "--attempt-log-age", "4d"}); err != nil {
		t.Fatal(err)
	}
	got, err := l.Load([]string{"BELFRY_BACKUP_INTERVAL=5d"})
	if c := got.Config; err != nil || c.DeadLetterAge != 3*day || c.AttemptLogAge != 4*day || c.BackupInterval != 5*day {
		t.Errorf("%v, %v and %v; %v", c.DeadLetterAge, c.AttemptLogAge, c.BackupInterval, err)
	}
}

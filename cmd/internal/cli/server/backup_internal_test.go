package server

import (
	"testing"
	"time"

	"example.com/belfry/cmd/internal/backup"
)

// A copy of a backup is as old as the backup.
func TestBackup_age(t *testing.T) {
	t.Parallel()
	taken := time.Date(2026, 1, 31, 2, 0, 0, 0, time.UTC)
	for age, want := range map[time.Duration]string{
		47 * time.Hour: "47h0m0s ago", 48 * time.Hour: "2 days ago", -time.Minute: "1m0s in the future",
	} {
		now := taken.Add(age)
		if got := describeBackup(backup.Found{Stored: now}, backup.Contents{Taken: taken}, now); got != "the backup was taken at 2026-01-31T02:00:00Z ("+want+")" {
			t.Errorf("after %s: %s", age, got)
		}
	}
}

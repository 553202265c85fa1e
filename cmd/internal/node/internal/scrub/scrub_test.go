package scrub

import (
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

func TestBeginAt(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	deletedAccount := &event.Erasure{Before: now.AddDate(174, 0, 0)}
	for ahead, want := range map[time.Duration]time.Duration{-time.Hour: 0, time.Second: time.Second, maxLead: maxLead, maxLead + 1: 0} {
		if got := beginAt(now, []*event.Erasure{deletedAccount, {Before: now.Add(ahead)}}).Sub(now); got != want {
			t.Errorf("a limit %s ahead moves log time by %s, want %s", ahead, got, want)
		}
	}
}

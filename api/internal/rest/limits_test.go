package rest

import (
	"testing"

	"example.com/belfry/dispatch/event"
)

func TestLimits_defaults(t *testing.T) {
	t.Parallel()
	var l Limits
	l.fill()
	if l.ExportRows != 10_000 || l.Exports != 4 {
		t.Errorf("the defaults are %d rows and %d exports", l.ExportRows, l.Exports)
	}
	if l.AccountTails != 16 || l.Tails != 256 || l.TestEvents != 60 {
		t.Errorf("defaults %+v", l)
	}
}

func TestLimits_mostBatchEvents(t *testing.T) {
	t.Parallel()
	for set, want := range map[int]int{0: event.MaxBatchEvents, 1: 1, event.MaxBatchEvents: event.MaxBatchEvents, event.MaxBatchEvents + 1: event.MaxBatchEvents} {
		l := Limits{BatchEvents: set}
		l.fill()
		if l.BatchEvents != want {
			t.Errorf("%d counts as %d, want %d", set, l.BatchEvents, want)
		}
	}
}

package health

import (
	"slices"
	"testing"
	"time"

	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
)

// One event a second is shown as that, however much of the last minute has passed.
func TestAccepted_rate(t *testing.T) {
	t.Parallel()
	for _, seconds := range []int64{0, 30, 59} {
		series := fakeapi.Series(0)
		for i := range series.Points {
			series.Points[i].Accepted = 60
		}
		series.To, series.Points[60].Accepted = series.To.Add(time.Duration(seconds)*time.Second), seconds
		s := Statistics{Period: periods[0]}
		s.addAccepted(series)
		if s.Tiles[0].Note != "events in 5 minutes, 1\u00a0/s" {
			t.Errorf("%d s into the minute: %+v", seconds, s.Tiles[0])
		}
	}
}

// One event is shown as one, and not as a rate that rounds to nothing.
func TestStatistics_oneEvent(t *testing.T) {
	t.Parallel()
	series := fakeapi.Series(0)
	series.Points[60].Accepted, series.Points[60].Delivered = 1, 1
	s := Statistics{Period: periods[0], Tiles: healthTiles(fakeapi.Figures("", 1, 1), periods[0], fakeapi.Now)}
	s.addAccepted(series)
	want := []web.Tile{{Label: "Accepted", Value: "1", Note: "event in 5 minutes"}, {Label: "Delivered", Value: "1", Note: "delivery in 5 minutes"}}
	if !slices.Equal(s.Tiles[:2], want) {
		t.Errorf("the tiles are %+v, want %+v", s.Tiles[:2], want)
	}
	flow := s.Charts[0]
	if last := flow.Rows[len(flow.Rows)-1].Values; flow.Title != "Events and deliveries per minute" || !slices.Equal(last, []string{"1", "0", "1"}) {
		t.Errorf("%s ends with %q", flow.Title, last)
	}
}

func TestTiles_deadLettersHeld(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		stats event.ProfileStats
		want  web.Tile
	}{
		{event.ProfileStats{DeadLetters: 3}, web.Tile{Label: "Dead letters", Value: "3", Note: "held now"}},
		{event.ProfileStats{Dead: 2}, web.Tile{Label: "Dead letters", Value: "0", Note: "held now; 2 failed in 5 minutes"}},
	} {
		if tiles := healthTiles(tc.stats, periods[0], fakeapi.Now); !slices.Contains(tiles, tc.want) {
			t.Errorf("%+v lacks %+v", tiles, tc.want)
		}
	}
}

// The health reaches back an hour. A webhook that failed before, and was not tried again, is not idle.
func TestVerdict_lastAttemptFailed(t *testing.T) {
	t.Parallel()
	early, late := fakeapi.Now.Add(-3*time.Hour), fakeapi.Now.Add(-2*time.Hour)
	for want, a := range map[string]event.Activity{
		"idle": {}, "healthy": {FailedAt: early, DeliveredAt: late}, "last attempt failed": {FailedAt: late, DeliveredAt: early},
	} {
		w := webhooks{DestinationStates: event.DestinationStates{Activity: []event.Activity{a}}, health: &web.PageHealth{}}
		if got := w.Of("").Words; got != want {
			t.Errorf("%+v is %q, want %q", a, got, want)
		}
	}
}

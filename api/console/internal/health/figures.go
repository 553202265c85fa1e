package health

import (
	"math"
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
)

// Period is a time range that a page can show statistics for.
type Period struct {
	web.Option
	Length time.Duration
}

var periods = []Period{
	{web.Option{Value: "5m", Label: "5 minutes"}, 5 * time.Minute},
	{web.Option{Value: "15m", Label: "15 minutes"}, 15 * time.Minute},
	{web.Option{Value: "1h", Label: "1 hour"}, time.Hour},
	{web.Option{Value: "24h", Label: "24 hours"}, format.Day},
	{web.Option{Value: "7d", Label: "7 days"}, 7 * format.Day},
	{web.Option{Value: "30d", Label: "30 days"}, 30 * format.Day},
}

// PeriodOf returns the period that the query parameter "window" selects. If it selects none, PeriodOf
// returns the period with the value usual, such as "5m", which must exist.
func PeriodOf(v *web.Visit, usual string) Period {
	find := func(value string) int {
		return slices.IndexFunc(periods, func(p Period) bool { return p.Value == value })
	}
	if i := find(v.Query("window")); i >= 0 {
		return periods[i]
	}
	return periods[find(usual)]
}

// All returns the periods to choose from.
func (Period) All() []Period { return periods }

// charted returns the time range of the period's charts, which is at least an hour.
func (p Period) charted() time.Duration { return max(p.Length, time.Hour) }

// flow returns the tile for a count. Its note adds the rate, if that is at least one a second.
func (p Period) flow(label string, n int64, rate float64, one, many string) web.Tile {
	if n == 1 {
		many = one
	}
	t := web.Tile{Label: label, Value: format.Number(n), Note: many + " in " + p.Label}
	if rate >= 1 {
		t.Note += ", " + format.Number(int64(math.Round(rate))) + "\u00a0/s"
	}
	return t
}

// Statistics holds the tiles and charts of the platform, an account or a profile for one period.
type Statistics struct {
	Period Period
	Tiles  []web.Tile
	Charts []chart
	// From is when the period begins: on a full minute, hour or day, so a little earlier than its label says.
	From time.Time
	// LastDelivery may be zero or lie before the period.
	LastDelivery time.Time
	// IncompleteBefore is the time before which figures may be missing, or zero.
	IncompleteBefore time.Time
}

func (s *Statistics) addTotal(v *web.Visit, st client.Stats, p event.ProfileStats) {
	s.Tiles = healthTiles(p, s.Period, v.Now())
	s.From, s.LastDelivery, s.IncompleteBefore = st.From, p.LastDeliveredAt, st.IncompleteBefore
}

// addProfile fills s from the figures of one profile in st and returns those figures. A profile
// without traffic in the period is not in st, so its last delivery is read from its destination state.
func (s *Statistics) addProfile(v *web.Visit, st client.Stats, id string) event.ProfileStats {
	p := event.ProfileStats{ProfileID: id}
	if i := slices.IndexFunc(st.Profiles, func(p event.ProfileStats) bool { return p.ProfileID == id }); i >= 0 {
		p = st.Profiles[i]
	} else if states, err := v.API.Destinations(v.Ctx(), id); err == nil && len(states.Activity) > 0 { // the page reports an error elsewhere
		p.LastDeliveredAt = states.Activity[0].DeliveredAt
	}
	s.addTotal(v, st, p)
	return p
}

// addAccepted adds the charts of a series, and a first tile for accepted events.
func (s *Statistics) addAccepted(series event.Series) {
	s.Charts = chartsOf(series, true)
	var accepted int64
	from := series.To.Add(-s.Period.Length).Truncate(time.Duration(series.StepSeconds) * time.Second)
	for _, p := range series.Points {
		if !p.At.Before(from) {
			accepted += p.Accepted
		}
	}
	s.Tiles = slices.Insert(s.Tiles, 0, s.Period.flow("Accepted", accepted, float64(accepted)/series.To.Sub(from).Seconds(), "event", "events"))
}

// healthTiles returns the tiles for the figures in t, most important first. They have no colour, because
// they describe a period, while the state above them is about now.
func healthTiles(t event.ProfileStats, p Period, now time.Time) []web.Tile {
	tiles := []web.Tile{
		p.flow("Delivered", t.Delivered, t.RatePerSecond, "delivery", "deliveries"),
		{Label: "Success", Value: format.Percent(t.SuccessRate), Note: format.Plural(t.Attempts, "attempt", "attempts")},
		{Label: "Latency p50", Value: "–", Note: "per attempt"},
		{Label: "Backlog", Value: format.Number(t.Backlog), Note: "No pending deliveries"},
		{Label: "Retried", Value: format.Number(t.Retried), Note: "retries scheduled in " + p.Label},
		{Label: "Dead letters", Value: format.Number(t.DeadLetters), Note: "held now"},
	}
	if q := t.LatencyMs; q != nil {
		tiles[2].Value, tiles[2].Note = format.Milliseconds(q.P50), "p99 "+format.Milliseconds(q.P99)
	}
	if t.Backlog > 0 {
		tiles[3].Note = "pending"
	}
	if t.OldestPendingAt != nil {
		tiles[3].Note = "oldest " + format.Duration(now.Sub(*t.OldestPendingAt))
	}
	if t.Dead > 0 {
		tiles[5].Note += "; " + format.Number(t.Dead) + " failed in " + p.Label
	}
	return tiles
}

// RateTone returns the tone of a success rate between 0 and 1, or "" if rate is nil.
func RateTone(rate *float64) string {
	switch {
	case rate == nil:
		return ""
	case *rate >= 0.99:
		return "ok"
	case *rate >= 0.9:
		return "warn"
	}
	return "bad"
}

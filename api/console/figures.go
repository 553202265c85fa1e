package console

import (
	"fmt"
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
)

const day = 24 * time.Hour

// period is a length of time that figures can be looked at for.
type period struct {
	option
	length time.Duration
}

var periods = []period{
	{option{"5m", "5 minutes"}, 5 * time.Minute},
	{option{"15m", "15 minutes"}, 15 * time.Minute},
	{option{"1h", "1 hour"}, time.Hour},
	{option{"24h", "24 hours"}, day},
	{option{"7d", "7 days"}, 7 * day},
	{option{"30d", "30 days"}, 30 * day},
}

// period is what the address chose, or else the one with that value.
func (v *visit) period(usual string) period {
	find := func(value string) int {
		return slices.IndexFunc(periods, func(p period) bool { return p.Value == value })
	}
	if i := find(v.query("window")); i >= 0 {
		return periods[i]
	}
	return periods[find(usual)]
}

// All are the periods to choose from.
func (period) All() []period { return periods }

// charted is what its charts cover.
func (p period) charted() time.Duration { return max(p.length, time.Hour) }

// flow is a tile of a count: with its rate in front for the last hour, where that is what people watch.
func (p period) flow(label string, n int64, rate float64, one, many string) tile {
	if p.length > time.Hour {
		return tile{Label: label, Value: number(n), Note: "in " + p.Label}
	}
	return tile{Label: label, Value: perSecond(rate), Note: plural(n, one, many)}
}

// statistics are the figures of the platform, an account or a profile for a period.
type statistics struct {
	Period period
	Tiles  []tile
	Charts []chart
	// LastDelivery and FailingSince may be zero, and older than the period.
	LastDelivery, FailingSince time.Time
	IncompleteBefore           time.Time
}

func (s *statistics) addTotal(v *visit, st client.Stats, p event.ProfileStats) {
	s.Tiles = healthTiles(p, s.Period, v.c.now())
	s.LastDelivery, s.FailingSince, s.IncompleteBefore = p.LastDeliveredAt, p.FailingSince, st.IncompleteBefore
}

// addProfile returns the figures of a profile. One that nothing was sent to in the period
// has none, and its last delivery is known only to its destination.
func (s *statistics) addProfile(v *visit, st client.Stats, id string) event.ProfileStats {
	p := event.ProfileStats{ProfileID: id}
	if i := slices.IndexFunc(st.Profiles, func(p event.ProfileStats) bool { return p.ProfileID == id }); i >= 0 {
		p = st.Profiles[i]
	} else if states, err := v.api.Destinations(v.ctx(), id); err == nil && len(states.Activity) > 0 { // the page says elsewhere if they fail
		p.LastDeliveredAt, p.FailingSince = states.Activity[0].DeliveredAt, states.Activity[0].FailingSince
	}
	s.addTotal(v, st, p)
	return p
}

// addAccepted puts the accepted events before the other tiles, and draws the series.
func (s *statistics) addAccepted(series event.Series) {
	s.Charts = chartsOf(series, true)
	var accepted int64
	from := series.To.Add(-s.Period.length).Truncate(time.Duration(series.StepSeconds) * time.Second)
	for _, p := range series.Points {
		if !p.At.Before(from) {
			accepted += p.Accepted
		}
	}
	s.Tiles = slices.Insert(s.Tiles, 0, s.Period.flow("Accepted", accepted, float64(accepted)/s.Period.length.Seconds(), "event", "events"))
	of := map[string]func(event.SeriesPoint) int64{
		"Accepted":     func(p event.SeriesPoint) int64 { return p.Accepted },
		"Delivered":    func(p event.SeriesPoint) int64 { return p.Delivered },
		"Retried":      func(p event.SeriesPoint) int64 { return p.Retried },
		"Dead letters": func(p event.SeriesPoint) int64 { return p.Dead },
	}
	for i := range s.Tiles {
		if pick := of[s.Tiles[i].Label]; pick != nil {
			s.Tiles[i].Spark = sparkline(series.Points, pick)
		}
	}
}

// endpointStatistics reads the figures of an endpoint's page; missing says what could not be read.
func (v *visit) endpointStatistics(id string) (s *statistics, missing []string) {
	s = &statistics{Period: v.period("24h")}
	series := ahead(func() (event.Series, error) { return v.api.Series(v.ctx(), id, s.Period.charted()) })
	st, err := v.api.Stats(v.ctx(), s.Period.length, client.StatsFilter{ProfileID: id})
	points, failed := series()
	if err != nil {
		return nil, []string{"statistics: " + err.Error()}
	}
	if len(st.Unreachable) > 0 {
		missing = append(missing, v.unreached("statistics", len(st.Unreachable)))
	}
	if p := s.addProfile(v, st, id); failed != nil {
		missing = append(missing, "chart data: "+failed.Error())
	} else if p.Attempts+p.Delivered > 0 {
		s.Charts = chartsOf(points, false)
	}
	return s, missing
}

// tile is one figure of the health strip.
type tile struct {
	Label, Value, Note string
	Tone               string // ok, warn, bad or empty
	// Spark is the charts' time as points of a sparkline; empty: not known.
	Spark string
}

// healthTiles are the figures of an account in the order of what an operator
// asks first.
func healthTiles(t event.ProfileStats, p period, now time.Time) []tile {
	tiles := []tile{
		p.flow("Delivered", t.Delivered, t.RatePerSecond, "delivery", "deliveries"),
		{Label: "Success", Value: percent(t.SuccessRate), Note: plural(t.Attempts, "attempt", "attempts"), Tone: rateTone(t.SuccessRate)},
		{Label: "Latency p50", Value: "–", Note: "per attempt"},
		{Label: "Backlog", Value: number(t.Backlog), Note: "No pending deliveries"},
		{Label: "Retried", Value: number(t.Retried), Note: "retries scheduled"},
		{Label: "Dead letters", Value: number(t.Dead), Note: "no longer retried"},
	}
	if q := t.LatencyMs; q != nil {
		tiles[2].Value, tiles[2].Note = milliseconds(q.P50), "p99 "+milliseconds(q.P99)
	}
	if t.Backlog > 0 {
		tiles[3].Note = "pending"
	}
	if t.OldestPendingAt != nil {
		age := now.Sub(*t.OldestPendingAt)
		tiles[3].Note = "oldest " + duration(age)
		if age > time.Minute {
			tiles[3].Tone = "warn"
		}
	}
	if t.Dead > 0 {
		tiles[5].Tone = "bad"
	}
	return tiles
}

func perSecond(rate float64) string {
	if rate > 0 && rate < 10 {
		return fmt.Sprintf("%.2f /s", rate)
	}
	return number(fmt.Sprintf("%.0f", rate)) + " /s"
}

// rateTone says how a success rate looks.
func rateTone(rate *float64) string {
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

package health

import (
	"slices"
	"strconv"
	"time"

	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/dispatch/event"
)

// ChartScripts lists the scripts that a screen with charts needs.
var ChartScripts = []string{"vendor/uplot.min.js", "js/chart.js"}

// chart is a table of figures over time that a script draws as lines.
type chart struct {
	// Title is the caption of the table.
	Title string
	// Unit is the suffix of the numbers on the axis. It is empty for counts.
	Unit    string
	Columns []chartColumn
	Rows    []chartRow
}

// chartColumn is one line; Tone is its colour: ok, warn, bad, info or accent.
type chartColumn struct {
	Label, Tone string
	// Fill reports whether the area below the line is coloured too.
	Fill bool
}

// chartRow is one point in time. Values has the data-value of each column, or "" for no value.
type chartRow struct {
	At     time.Time
	Values []string
}

// chartsOf returns the throughput and latency charts of a series. withAccepted adds a line for
// accepted events.
func chartsOf(s event.Series, withAccepted bool) []chart {
	step := time.Duration(s.StepSeconds) * time.Second
	unit := "minute"
	if step >= format.Day {
		unit = "day (UTC)"
	} else if step >= time.Hour {
		unit = "hour"
	}
	flow := chart{Title: "Deliveries per " + unit, Columns: []chartColumn{{"Delivered", "ok", true}, {"Failed attempts", "bad", false}}}
	if withAccepted {
		flow.Title = "Events and deliveries per " + unit
		flow.Columns = append(flow.Columns, chartColumn{"Accepted", "info", false})
	}
	took := chart{Title: "Attempt latency", Unit: " ms", Columns: []chartColumn{{"p50", "info", true}, {"p90", "warn", false}, {"p99", "bad", false}}}
	// The last minute is incomplete. Its counts would look like a drop, so they are drawn only if the
	// earlier minutes had no activity. Its latencies are always drawn.
	points := s.Points
	if full := points[:max(len(points)-1, 0)]; step <= time.Minute && slices.ContainsFunc(full, func(p event.SeriesPoint) bool { return p.Accepted+p.Attempts > 0 }) {
		points = full
	}
	for _, p := range points {
		values := []string{format.Text(p.Delivered), format.Text(p.Failed)}
		if withAccepted {
			values = append(values, format.Text(p.Accepted))
		}
		flow.Rows = append(flow.Rows, chartRow{p.At, values})
	}
	for _, p := range s.Points {
		row := chartRow{p.At, []string{"", "", ""}}
		if q := p.LatencyMs; q != nil {
			for i, ms := range []float64{q.P50, q.P90, q.P99} {
				row.Values[i] = strconv.FormatFloat(ms, 'f', 1, 64)
			}
		}
		took.Rows = append(took.Rows, row)
	}
	return []chart{flow, took}
}

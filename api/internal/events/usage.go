package events

import (
	"context"
	"iter"
	"net/http"
	"strconv"
	"time"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const usagePath = statsPath + "/usage"

// usageHandler serves the usage by account and day as a file.
type usageHandler struct {
	meter   rest.Watcher
	exports *rest.Exporter
	now     func() time.Time
}

func (h *usageHandler) routes() []rest.Route {
	return []rest.Route{{Method: http.MethodGet, Path: usagePath, Scope: model.ScopeEventsRead, Handle: h.exportUsage}}
}

// usageRow is a line of the file in NDJSON.
type usageRow struct {
	Date           string `json:"date"`
	AccountID      string `json:"accountId"`
	AccountName    string `json:"accountName"`
	AccountDeleted bool   `json:"accountDeleted"`
	Accepted       int64  `json:"accepted"`
	Attempts       int64  `json:"attempts"`
	Failed         int64  `json:"failed"`
	Delivered      int64  `json:"delivered"`
	Retried        int64  `json:"retried"`
	Dead           int64  `json:"dead"`
	Dropped        int64  `json:"dropped"`
	SystemEvents   int64  `json:"systemEvents"`
}

var usageColumns = []string{"date", "accountId", "accountName", "accountDeleted", "accepted", "attempts", "failed", "delivered", "retried", "dead", "dropped", "systemEvents"}

func usageRowOf(u event.UsageDay) rest.ExportRow {
	row := usageRow{u.Day.Format(time.DateOnly), u.Account, u.AccountName, u.AccountDeleted, u.Accepted, u.Attempts, u.Failed, u.Delivered, u.Retried, u.Dead, u.Dropped, u.SystemEvents}
	cells := []string{row.Date, u.Account, u.AccountName, strconv.FormatBool(u.AccountDeleted)}
	for _, n := range []int64{u.Accepted, u.Attempts, u.Failed, u.Delivered, u.Retried, u.Dead, u.Dropped, u.SystemEvents} {
		cells = append(cells, strconv.FormatInt(n, 10))
	}
	return rest.ExportRow{JSON: row, Lines: [][]string{cells}}
}

// dateParam gives a day of UTC.
func dateParam(p *rest.QueryReader, name string, def time.Time) time.Time {
	s, given := p.One(name)
	if !given {
		return def
	}
	t, err := time.Parse(time.DateOnly, s)
	if err != nil {
		p.Violations.Add(name, "must be a date such as 2026-01-31")
		return def
	}
	return t
}

func (h *usageHandler) exportUsage(r *rest.Request) error {
	p, today := r.StrictQuery(), h.now().UTC().Truncate(24*time.Hour)
	oldest := today.AddDate(0, 0, -event.UsageDays)
	last := dateParam(p, "to", today)
	first := dateParam(p, "from", today.Add(-event.MaxStatsWindow))
	switch {
	case first.Before(oldest):
		p.Violations.Add("from", "must be %s or later: usage is kept for %d days", oldest.Format(time.DateOnly), event.UsageDays)
	case last.Before(first):
		p.Violations.Add("to", "must not be before from, which is %s", first.Format(time.DateOnly))
	}
	account, err := p.AccountOrAll()
	if err != nil {
		return err
	}
	x := rest.Export{Form: r.ExportForm(), Name: "usage", Columns: usageColumns, Whole: true}
	if x.Form == rest.FormPage {
		x.Form = rest.FormCSV
	}
	var u event.Usage
	var next func() (event.UsageDay, bool)
	stop := func() {}
	defer func() { stop() }()
	x.Next = func(ctx context.Context, limit int) (part rest.ExportPart, err error) {
		if next == nil {
			u = h.meter.Usage(ctx, account, first, last)
			next, stop = iter.Pull(u.Days)
			part.Unreachable = u.Unreachable
			if !u.IncompleteBefore.IsZero() {
				part.Lacks = "usage before " + rest.TimeCell(u.IncompleteBefore) + " may be missing"
			}
		}
		for part.More = true; part.More && len(part.Rows) < limit; {
			var day event.UsageDay
			if day, part.More = next(); part.More {
				part.Rows = append(part.Rows, usageRowOf(day))
			}
		}
		if u.Err != nil && u.Err() != nil {
			return part, u.Err()
		}
		return part, ctx.Err()
	}
	return h.exports.Send(r, x)
}

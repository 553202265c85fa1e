package api

import (
	"context"
	"iter"
	"net/http"
	"strconv"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const usagePath = statsPath + "/usage"

// Meter knows what accounts have used. A Watcher may implement it.
type Meter interface {
	// Usage is that of an account, or of each for event.AnyAccount, in the days from first to last.
	Usage(ctx context.Context, account string, first, last time.Time) event.Usage
}

// usageHandler serves the usage by account and day as a file.
type usageHandler struct {
	meter   Meter
	exports *exporter
	now     func() time.Time
}

func (h *usageHandler) routes() []route {
	return requires(h.meter, "usage is not available on this node yet: try again later", []route{{method: http.MethodGet, path: usagePath, scope: model.ScopeEventsRead, handle: h.exportUsage}})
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

func usageRowOf(u event.UsageDay) exportRow {
	row := usageRow{u.Day.Format(time.DateOnly), u.Account, u.AccountName, u.AccountDeleted, u.Accepted, u.Attempts, u.Failed, u.Delivered, u.Retried, u.Dead, u.Dropped, u.SystemEvents}
	cells := []string{row.Date, u.Account, u.AccountName, strconv.FormatBool(u.AccountDeleted)}
	for _, n := range []int64{u.Accepted, u.Attempts, u.Failed, u.Delivered, u.Retried, u.Dead, u.Dropped, u.SystemEvents} {
		cells = append(cells, strconv.FormatInt(n, 10))
	}
	return exportRow{json: row, lines: [][]string{cells}}
}

// dateParam gives a day of UTC.
func dateParam(p *queryReader, name string, def time.Time) time.Time {
	s, given := p.one(name)
	if !given {
		return def
	}
	t, err := time.Parse(time.DateOnly, s)
	if err != nil {
		p.v.Add(name, "must be a date such as 2026-01-31")
		return def
	}
	return t
}

func (h *usageHandler) exportUsage(r *request) error {
	p, today := r.strictQuery(), h.now().UTC().Truncate(24*time.Hour)
	oldest := today.AddDate(0, 0, -event.UsageDays)
	last := dateParam(p, "to", today)
	first := dateParam(p, "from", today.Add(-event.MaxStatsWindow))
	switch {
	case first.Before(oldest):
		p.v.Add("from", "must be %s or later: usage is kept for %d days", oldest.Format(time.DateOnly), event.UsageDays)
	case last.Before(first):
		p.v.Add("to", "must not be before from, which is %s", first.Format(time.DateOnly))
	}
	account, err := p.accountOrAll()
	if err != nil {
		return err
	}
	x := export{form: r.exportForm(), name: "usage", columns: usageColumns, whole: true}
	if x.form == formPage {
		x.form = formCSV
	}
	var u event.Usage
	var next func() (event.UsageDay, bool)
	stop := func() {}
	defer func() { stop() }()
	x.next = func(ctx context.Context, limit int) (part exportPart, err error) {
		if next == nil {
			u = h.meter.Usage(ctx, account, first, last)
			next, stop = iter.Pull(u.Days)
			if part.unreachable = u.Unreachable; !u.IncompleteBefore.IsZero() {
				part.lacks = "usage before " + cellOf(u.IncompleteBefore) + " may be missing"
			}
		}
		for part.more = true; part.more && len(part.rows) < limit; {
			var day event.UsageDay
			if day, part.more = next(); part.more {
				part.rows = append(part.rows, usageRowOf(day))
			}
		}
		if u.Err != nil && u.Err() != nil {
			return part, u.Err()
		}
		return part, ctx.Err()
	}
	return h.exports.send(r, x)
}

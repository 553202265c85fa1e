package health

import (
	"cmp"
	"net/url"
	"time"

	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// longest is the longest time that the room is said to last.
const longest = 365 * format.Day

func fillerRow(v *web.Visit, f event.Filler) attentionRow {
	row := attentionRow{Account: f.Account, Name: cmp.Or(f.AccountName, f.Account), Tone: "warn", Trouble: "filling up", What: format.Plural(f.DeadLetters, "dead letter", "dead letters"), Reason: f.Remedy}
	q := url.Values{"profileId": {f.ProfileID}}
	if f.ProfileID == "" {
		q, row.What = url.Values{"origin": {f.Origin}}, f.Origin+" · "+row.What
	} else {
		row.Webhook, row.Href = &event.WebhookHealth{ProfileID: f.ProfileID}, web.Address(web.At("/dead-letters"), q)
	}
	if v.Can(model.ScopeEventsErase) {
		row.Discard = web.Address(web.At("/discard-dead-letters"), q)
	}
	return row
}

func roomNotes(h event.Health) (notes []string) {
	if !h.HistoryFrom.IsZero() {
		notes = append(notes, "The history reaches back "+format.Duration(h.At.Sub(h.HistoryFrom))+".")
	}
	if h.Room == nil {
		return notes
	}
	note := func(name string, x event.Space) string {
		text := name + " of all accounts: " + format.Number(x.Count) + " of " + format.Number(x.Limit) + "."
		switch {
		case x.LastsSeconds == nil:
			return text
		case *x.LastsSeconds > longest.Seconds():
			return text + " If all deliveries failed, the room would last over a year at today's rate."
		}
		return text + " If all deliveries failed, the room would last " + format.Duration(time.Duration(*x.LastsSeconds)*time.Second) + " at today's rate."
	}
	return append(notes, note("Pending deliveries", h.Room.Backlog), note("Dead letters", h.Room.DeadLetters))
}

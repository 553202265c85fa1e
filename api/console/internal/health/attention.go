package health

import (
	"cmp"
	"net/url"
	"slices"
	"time"

	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
)

const (
	// attentionRows is how many webhooks and refusals the overview lists by default, and attentionMost
	// how many when the user asks for more.
	attentionRows = 10
	attentionMost = 200
	// attentionCards is how many webhooks get their incident card.
	attentionCards = 3
)

// attention is the part of the overview that lists problems, worst first.
type attention struct {
	event.Health
	// All reports whether the list covers all accounts instead of the page's account.
	All   bool
	Rows  []attentionRow
	Cards []incident
	// Certain reports whether the data is complete, so that an empty list means that all is well.
	Certain bool
}

// attentionRow is one problem: a webhook in trouble, an account's rejected publish requests or events, or
// events that no longer match a subscription.
type attentionRow struct {
	Account, Name string
	Tone, Trouble string
	// What describes the problem. Since is when it began, and may be zero.
	What  string
	Since time.Time
	// Webhook is nil if the problem concerns the whole account. Reason adds detail to What.
	Webhook *event.WebhookHealth
	Reason  string
	// Href is the URL of the affected events, or empty if no page lists them.
	Href string
}

func (o *overviewView) addAttention(v *web.Visit) {
	limit := attentionRows
	if v.Query("more") != "" {
		limit = attentionMost
	}
	h := v.Health(limit)
	if !o.missing("delivery status", h.Err) {
		return
	}
	cards := worstCards(v, slices.Clone(h.Webhooks)) // before the rows, because reading the cards may update h
	a := &attention{Health: h.Health, All: v.OverseesAll(), Cards: cards, Certain: len(h.Unreachable) == 0 && !h.Truncated && v.Outage == ""}
	// Rejected events are not stored at all, so ongoing rejections come first.
	var past []attentionRow
	rejected := func(row attentionRow, last time.Time) {
		if h.At.Sub(last) > web.RefusingFor {
			row.Tone, row.Trouble = "warn", "rejected earlier"
			past = append(past, row)
			return
		}
		row.Tone, row.Trouble = "bad", "rejected"
		a.Rows = append(a.Rows, row)
	}
	for _, r := range h.Refusals {
		rejected(attentionRow{
			Account: r.Account, Name: cmp.Or(r.AccountName, r.Account),
			What: format.Plural(r.Requests, "publish request", "publish requests") + " rejected", Since: r.Since, Reason: web.RefusalReason(v, r),
		}, r.LastAt)
	}
	for _, r := range h.Rejections {
		rejected(rejectionRow(v, r), r.LastAt)
	}
	for _, u := range h.Unmatched { // unmatched events are not queued for a later delivery
		a.Rows = append(a.Rows, unmatchedRow(u))
	}
	for _, w := range h.Webhooks {
		a.Rows = append(a.Rows, webhookRow(v, w))
	}
	slices.SortStableFunc(a.Rows, func(x, y attentionRow) int {
		return slices.Index(web.ByUrgency, x.Tone) - slices.Index(web.ByUrgency, y.Tone)
	})
	a.Rows = append(a.Rows, past...)
	o.Attention = a
}

// rejectionRow has no reason in the portal, because that is written for whoever posts the events.
func rejectionRow(v *web.Visit, r event.Rejection) attentionRow {
	row := attentionRow{Account: r.Account, Name: cmp.Or(r.AccountName, r.Account), What: format.Plural(r.Events, "event", "events") + " rejected", Since: r.Since}
	if v.InPortal() {
		return row
	}
	row.Reason = format.Sentence(r.Why())
	if r.Latest() != "" {
		row.Reason += ". Last event: " + r.Latest()
	}
	return row
}

func unmatchedRow(u event.Unmatching) attentionRow {
	return attentionRow{
		Account: u.Account, Name: cmp.Or(u.AccountName, u.Account), Tone: "warn", Trouble: "unmatched", Since: u.Since,
		What: format.Plural(u.Events, "event", "events") + " matched no subscription", Reason: web.ChannelTitle(u.Channel) + " · " + web.EventTitle(u.Channel, u.Event),
		Href: web.Address(web.At("/events"), url.Values{"status": {event.OnlyUnmatched}, "channel": {u.Channel}, "event": {u.Event}}),
	}
}

func webhookRow(v *web.Visit, w event.WebhookHealth) attentionRow {
	w.DisabledBy = Disabler(v, w.DisabledBy)
	t := wordsOf(w)
	row := attentionRow{Account: w.Account, Name: cmp.Or(w.AccountName, w.Account), Tone: t.tone, Trouble: t.word, What: t.what, Since: w.WaitingSince, Webhook: &w}
	if w.Trouble == event.TroubleFailing && !w.LastSuccessAt.IsZero() {
		row.Since = w.LastSuccessAt
	}
	if w.Trouble == event.TroubleDisabled {
		row.Since, row.Reason = w.DisabledAt, t.why
	} else if w.AccountDisabled {
		row.Reason = t.why
	}
	return row
}

// worstCards returns the incident cards of the worst webhooks. A webhook whose incident cannot be
// loaded has no card but keeps its row.
func worstCards(v *web.Visit, webhooks []event.WebhookHealth) (all []incident) {
	var reads []func() ([]incident, error)
	for _, w := range webhooks {
		if w.Trouble == event.TroubleBacklog || web.StoppedByPerson(w) || w.ProfileID == "" || len(reads) == attentionCards {
			continue
		}
		if w.Account == v.Caller.AccountID {
			w.Account = ""
		}
		reads = append(reads, web.Ahead(func() ([]incident, error) {
			cards, _ := readIncidents(v, w.Account, w.ProfileID)
			for i := range cards {
				cards[i].AccountName = w.AccountName
			}
			return cards, nil
		}))
	}
	for _, read := range reads {
		cards, _ := read()
		all = append(all, cards...)
	}
	return all
}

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
	// attentionRows is how many problems the overview lists until the user asks for more, and
	// attentionMost how many of each kind it reads.
	attentionRows = 10
	attentionMost = 200
	// attentionCards is how many webhooks get their incident card.
	attentionCards = 3
)

// attention is the part of the overview that lists problems, worst first. Each has a card or a row,
// never both.
type attention struct {
	Cards []IncidentCard
	Rows  []attentionRow
	// More counts the rows that are not shown. Truncated reports whether there are more than were read.
	More      int
	Truncated bool
}

// noted is the tone of a row that needs no action, and so leaves the status line green.
const noted = "info"

// attentionRow is one problem: a webhook in trouble, an account's rejected publish requests or events, or
// events that no longer match a subscription.
type attentionRow struct {
	// Account and Name are empty where the page is about one account.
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
	// Discard is the URL of the page that discards the dead letters that the row is about.
	Discard string
}

func (o *overviewView) addAttention(v *web.Visit) {
	h := v.Health(attentionMost)
	if !o.missing("delivery status", h.Err) {
		return
	}
	a := attention{Cards: worstCards(v, slices.Clone(h.Webhooks)), Truncated: h.Truncated} // first, because reading the cards may update h
	// Rejected events are not stored at all, so ongoing rejections come first.
	rejected := func(row attentionRow, last time.Time) {
		row.Tone, row.Trouble = "bad", "rejected"
		if h.At.Sub(last) > web.RefusingFor {
			row.Tone, row.Trouble = noted, "rejected earlier"
		}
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
	for _, f := range h.Fillers {
		a.Rows = append(a.Rows, fillerRow(v, f))
	}
	for _, u := range h.Unmatched { // unmatched events are not queued for a later delivery
		a.Rows = append(a.Rows, unmatchedRow(u))
	}
	for _, w := range h.Webhooks {
		if !slices.ContainsFunc(a.Cards, func(c IncidentCard) bool {
			return c.ProfileID == w.ProfileID && cmp.Or(c.Account, v.Caller.AccountID) == w.Account
		}) {
			a.Rows = append(a.Rows, webhookRow(v, w))
		}
	}
	for i, r := range a.Rows {
		if !o.All {
			a.Rows[i].Account, a.Rows[i].Name = "", ""
		} else if r.Account == "" {
			a.Rows[i].Name = "Other accounts"
		}
	}
	tones := []string{"bad", "warn", noted}
	slices.SortStableFunc(a.Rows, func(x, y attentionRow) int { return slices.Index(tones, x.Tone) - slices.Index(tones, y.Tone) })
	if v.Query("more") == "" && len(a.Rows) > attentionRows {
		a.Rows, a.More = a.Rows[:attentionRows], len(a.Rows)-attentionRows
	}
	o.Attention, o.Room = a, roomNotes(h.Health)
}

// noteDeadLetters adds a row for the dead letters that are held, unless the list already tells of
// trouble. Their failures are over, so the status line does not count them.
func (a *attention) noteDeadLetters(held int, href string) {
	if held > 0 && len(a.Cards) == 0 && !slices.ContainsFunc(a.Rows, func(r attentionRow) bool { return r.Tone != noted }) {
		a.Rows = append(a.Rows, attentionRow{Tone: noted, Trouble: "failed earlier", What: format.Plural(held, "dead letter is", "dead letters are") + " held", Href: href})
	}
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
	} else if w.AccountDisabled || w.Trouble == event.TroublePlainHTTP {
		row.Reason = t.why
	}
	if web.StoppedByPerson(w) && w.Pending == 0 {
		row.Tone = noted
	}
	return row
}

// worstCards returns the incident cards of the worst webhooks. A webhook whose incident cannot be
// loaded has no card.
func worstCards(v *web.Visit, webhooks []event.WebhookHealth) (all []IncidentCard) {
	var reads []func() ([]IncidentCard, error)
	for _, w := range webhooks {
		if w.Trouble == event.TroubleBacklog || w.Trouble == event.TroublePlainHTTP || web.StoppedByPerson(w) || w.ProfileID == "" || len(reads) == attentionCards {
			continue
		}
		if !w.KeptUntil.IsZero() { // its row says since when
			continue
		}
		if w.Account == v.Caller.AccountID {
			w.Account = ""
		}
		reads = append(reads, web.Ahead(func() ([]IncidentCard, error) {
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

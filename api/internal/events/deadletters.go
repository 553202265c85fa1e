package events

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const deadLettersPath = "/events/1/dead-letters"

// deadLetterHandler serves dead letters.
type deadLetterHandler struct {
	archive rest.Archive
	exports *rest.Exporter
	audit   *rest.AccessAudit
}

func (h *deadLetterHandler) routes() []rest.Route {
	const one = deadLettersPath + "/{deliveryId}"
	return []rest.Route{
		{Method: http.MethodGet, Path: deadLettersPath, Scope: model.ScopeEventsRead, Handle: h.listDeadLetters},
		{Method: http.MethodGet, Path: one, Scope: model.ScopeEventsRead, NoQuery: true, Handle: h.getDeadLetter},
		{Method: http.MethodPost, Path: one + "/replay", Scope: model.ScopeEventsResend, Delivers: true, NoQuery: true, NoBody: true, Handle: h.replayDeadLetter},
	}
}

type (
	deadLettersOut struct {
		DeadLetters []deadLetterOut[bareEvent] `json:"deadLetters"`
		NextCursor  string                     `json:"nextCursor,omitempty"`
		event.Coverage
	}
	// deadLetterOut is a dead letter; E is event.Event, or bareEvent in a list.
	deadLetterOut[E event.Event | bareEvent] struct {
		DeliveryID      string        `json:"deliveryId"`
		ProfileID       string        `json:"profileId,omitempty"`
		SubscriptionIDs []string      `json:"subscriptionIds,omitempty"`
		Outranked       []string      `json:"outrankedSubscriptionIds,omitempty"`
		URL             string        `json:"url,omitempty"`
		AcceptedAt      time.Time     `json:"acceptedAt"`
		DeadAt          time.Time     `json:"deadAt"`
		Attempts        int           `json:"attempts"`
		Failure         event.Failure `json:"failure"`
		Unwanted        string        `json:"unwanted,omitempty"`
		Event           E             `json:"event"`
	}
	deliveryOut struct {
		DeliveryID string `json:"deliveryId"`
	}
)

func deadLetterWire[E event.Event | bareEvent](d event.DeadLetter, e E) deadLetterOut[E] {
	return deadLetterOut[E]{
		DeliveryID: d.DeliveryID, ProfileID: d.ProfileID, SubscriptionIDs: d.SubscriptionIDs, Outranked: d.Outranked, URL: d.URL,
		AcceptedAt: d.AcceptedAt, DeadAt: d.DeadAt, Attempts: d.Attempts, Failure: d.Failure, Unwanted: d.Unwanted, Event: e,
	}
}

// checkDeadFilter refuses what no dead letter can fit. at is what stands
// before the names of the members.
func checkDeadFilter(c *model.Catalogue, f *event.DeadFilter, at string, v *model.Violations) {
	texts := []struct{ name, value string }{{"profileId", f.ProfileID}, {"channel", f.Channel}, {"event", f.Name}, {"eventId", f.EventID}}
	for _, t := range texts {
		if msg := model.CheckText(t.value, 0, event.MaxFieldLength); msg != "" {
			v.Add(at+t.name, "%s", msg)
			return
		}
	}
	checkHistoryFilter(c, f.Channel, f.Name, at, v)
	rest.CheckRange(f.From, f.To, at, v)
}

// listDeadLetters lists the dead letters of an account that fit, from the
// youngest to the oldest.
func (h *deadLetterHandler) listDeadLetters(r *rest.Request) error {
	p := r.StrictQuery()
	f := event.DeadFilter{
		ProfileID: p.Text("profileId"), Channel: p.Text("channel"), Name: p.Text("event"), EventID: p.Text("eventId"), From: p.Time("from"), To: p.Time("to"),
	}
	checkDeadFilter(r.Catalogue(), &f, "", &p.Violations)
	form := r.ExportForm()
	limit, before, account := h.exports.Limit(p, form), deadCursor(p), r.Caller.Account
	if err := p.Err(); err != nil {
		return err
	}
	if form != rest.FormPage {
		return h.exports.Send(r, exportOfDead(form, before, func(ctx context.Context, before time.Time, limit int) (event.DeadPage, error) {
			return h.archive.DeadLetters(ctx, account, f, before, limit)
		}))
	}
	page, err := h.archive.DeadLetters(r.Context(), account, f, before, limit)
	if err != nil {
		return err
	}
	out := deadLettersOut{DeadLetters: make([]deadLetterOut[bareEvent], 0, len(page.DeadLetters)), Coverage: page.Coverage}
	for _, d := range page.DeadLetters {
		d = maskDeadLetter(d)
		out.DeadLetters = append(out.DeadLetters, deadLetterWire(d, bareEvent{Event: d.Event}))
	}
	if !page.Next.IsZero() {
		out.NextCursor = writeCursor(cursorDead, page.Next, "")
	}
	return r.JSON(http.StatusOK, out)
}

func exportOfDead(form rest.ExportForm, before time.Time, look func(context.Context, time.Time, int) (event.DeadPage, error)) rest.Export {
	return rest.Export{
		Form: form, Name: "dead-letters",
		Columns: slices.Concat([]string{"deadAt", "deliveryId", "profileId", "subscriptionIds", "url", "acceptedAt", "attempts", "outcome", "statusCode", "error"}, eventColumns),
		Next: func(ctx context.Context, limit int) (out rest.ExportPart, err error) {
			page, err := look(ctx, before, limit)
			if err != nil {
				return out, err
			}
			for _, d := range page.DeadLetters {
				d = maskDeadLetter(d)
				out.Rows = append(out.Rows, rest.ExportRow{JSON: deadLetterWire(d, bareEvent{Event: d.Event}), Lines: [][]string{slices.Concat([]string{
					rest.TimeCell(d.DeadAt), d.DeliveryID, d.ProfileID, strings.Join(d.SubscriptionIDs, " "), d.URL, rest.TimeCell(d.AcceptedAt), strconv.Itoa(d.Attempts),
					d.Failure.Outcome, rest.NumberCell(d.Failure.StatusCode), d.Failure.Error,
				}, eventCells(&d.Event))}})
			}
			before, out.Gaps = page.Next, page.Gaps
			if out.More = !before.IsZero(); out.More {
				out.Cursor = writeCursor(cursorDead, before, "")
			}
			return out, nil
		},
	}
}

func errNoDeadLetter() error {
	return model.Errorf(model.CodeNotFound, "there is no dead letter for this delivery: it has not failed permanently, was replayed or discarded, or has expired")
}

func (h *deadLetterHandler) getDeadLetter(r *rest.Request) error {
	id := r.Param("deliveryId")
	if event.CheckID(id) != "" {
		return errNoDeadLetter()
	}
	d, err := h.archive.DeadLetter(r.Context(), r.Caller.Account, id)
	if err != nil {
		return rest.NotFoundAs(err, errNoDeadLetter())
	}
	d = maskDeadLetter(d)
	return r.JSON(http.StatusOK, deadLetterWire(d, d.Event))
}

// replayDeadLetter sends one dead letter again, as the delivery that it was.
func (h *deadLetterHandler) replayDeadLetter(r *rest.Request) error {
	account := r.Caller.Account
	id := r.Param("deliveryId")
	if event.CheckID(id) != "" {
		return errNoDeadLetter()
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	if account != r.Caller.OwnAccount() { // one that is not there leaves no record
		if _, err := h.archive.DeadLetter(ctx, account, id); err != nil {
			return rest.NotFoundAs(err, errNoDeadLetter())
		}
	}
	if err := h.audit.RecordInOtherAccount(ctx, r, account, "deadletter.replay", id); err != nil {
		return err
	}
	if err := h.archive.Replay(ctx, account, id); err != nil {
		return rest.NotFoundAs(err, errNoDeadLetter())
	}
	return r.JSON(http.StatusAccepted, deliveryOut{DeliveryID: id})
}

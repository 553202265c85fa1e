package console

import (
	"net/http"
	"strconv"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func erasureScreens() []screen {
	const scope = model.ScopeEventsErase
	return []screen{
		{
			path: "/erasures", file: "erasures.html", title: "Erasures", scope: scope, get: listErasures,
			nav: &navItem{group: navEvents, label: "Erasures", icon: "trash", order: 9},
		},
		{path: "/new-erasure", file: "erasure_form.html", title: "New erasure", scope: scope, get: newErasure, post: startErasure},
		{path: "/erasures/{id}", file: "erasure.html", title: "Erasure", scope: scope, get: showErasure},
	}
}

// erasureRow is an erasure as pages show it.
type erasureRow struct{ client.Erasure }

// Running reports whether the page has to follow it.
func (r erasureRow) Running() bool { return r.State == client.ErasureRunning }

// Tone is the colour of its state.
func (r erasureRow) Tone() string {
	switch {
	case r.State == client.ErasureFailed:
		return "bad"
	case len(r.UnreachableNodes)+len(r.Problems) > 0:
		return "warn"
	case r.Running():
		return "info"
	}
	return "ok"
}

// What says what it erases.
func (r erasureRow) What() string {
	switch r.Kind {
	case model.ErasureOfEvent:
		return "Event " + r.EventID
	case model.ErasureOfSearch:
		return "Events with a phone number or address"
	case model.ErasureOfAccount:
		return "Deleted account " + r.DeletedAccountID
	case model.ErasureOfBefore:
	}
	return "All events before a time"
}

type erasuresView struct {
	Erasures []erasureRow
	Pager    pager
}

func listErasures(v *visit) (*answer, error) {
	p, err := v.api.Erasures(v.ctx(), v.read())
	if err != nil {
		return nil, err
	}
	view := erasuresView{Pager: pagerOf(p)}
	for _, x := range p.Results {
		view.Erasures = append(view.Erasures, erasureRow{x})
	}
	return v.show(view), nil
}

func showErasure(v *visit) (*answer, error) {
	x, err := v.api.Erasure(v.ctx(), v.param("id"))
	if err != nil {
		return nil, err
	}
	return v.show(erasureRow{x}).titled("Erasure %s", x.ErasureID).under("Erasures", at("/erasures")), nil
}

// erasureForm selects the events of an erasure, or with a Preview asks to confirm it.
type erasureForm struct {
	Form    *form
	Preview *client.ErasurePreview
	// Proof stands for the search term, which is not sent back: it is typed again to confirm.
	Proof string
}

// eraseWord confirms an erasure without a search term.
const eraseWord = "erase"

func newErasure(v *visit) (*answer, error) {
	return v.show(erasureForm{Form: v.blank()}).under("Erasures", at("/erasures")), nil
}

// startErasure first answers with the count of a dry run, and erases when that page is sent.
func startErasure(v *visit) (*answer, error) {
	f := v.form()
	view := erasureForm{Form: f, Proof: f.Text("proof")}
	req := client.ErasureRequest{EventID: f.Text("eventId"), Search: f.Text("search"), Before: timeField(f, "before")}
	typed, confirming := f.Text("confirm"), f.Has("step", "confirm")
	f.forget("search", "confirm")
	if !req.Before.IsZero() {
		f.set("before", req.Before.Format("2006-01-02T15:04:05"))
	}
	page := func(a *answer, err error) (*answer, error) {
		if err != nil {
			return nil, err
		}
		return a.under("Erasures", at("/erasures")), nil
	}
	if confirming {
		count, _ := strconv.Atoi(f.Text("events")) // it is only shown again
		view.Preview = &client.ErasurePreview{Events: count, Estimated: f.Has("estimated", "true")}
		switch {
		case view.Proof != "" && equal(view.Proof, v.session.mac("erase "+typed)):
			req.Search = typed
		case view.Proof != "":
			f.bad("confirm", "Enter the number or address exactly as you did before.")
		case typed != eraseWord:
			f.bad("confirm", "Type "+eraseWord+" exactly as shown.")
		}
	}
	if f.Failed() {
		return page(v.show(view).with(http.StatusUnprocessableEntity), nil)
	}
	if confirming {
		job, err := v.api.Erase(v.ctx(), req)
		if err != nil {
			return page(v.invalid(view, f, err))
		}
		return v.done(at("/erasures/{}", job.ErasureID), "The erasure has started."), nil
	}
	if req == (client.ErasureRequest{}) {
		f.Problem = "Enter a phone number or email address, an event ID, or a time."
		return page(v.show(view).with(http.StatusUnprocessableEntity), nil)
	}
	p, err := v.api.PreviewErasure(v.ctx(), req)
	if err != nil {
		return page(v.invalid(view, f, err, "search", "eventId", "before"))
	}
	if view.Preview = &p; req.Search != "" {
		view.Proof = v.session.mac("erase " + req.Search)
	}
	return page(v.show(view).titled("Confirm erasure"), nil)
}

// erasable reports whether a search is for a complete phone number or address.
func erasable(search string) bool {
	_, err := event.NewErasure("", time.Time{}, "", search)
	return search != "" && err == nil
}

// retentionField is the payload retention in an account's form, in seconds.
const retentionField = "payloadRetentionSeconds"

// retentionWords says how long payloads are kept.
func retentionWords(seconds *int64) string {
	const hour, day = 60 * 60, 24 * 60 * 60
	switch {
	case seconds == nil:
		return "As long as the event history"
	case *seconds == 0:
		return "Until delivered"
	case *seconds%day == 0:
		return plural(int(*seconds/day), "day", "days")
	case *seconds%hour == 0:
		return plural(int(*seconds/hour), "hour", "hours")
	}
	return plural(int(*seconds), "second", "seconds")
}

// Retention says how long the account's payloads are kept.
func (a accountView) Retention() string { return retentionWords(a.PayloadRetentionSeconds) }

// Retentions are the usual ones, and the one that the account has.
func (a accountForm) Retentions() []option {
	all := []option{{"", retentionWords(nil)}}
	for _, value := range []string{"0", "3600", "86400", "259200", "604800", "2592000", a.Form.Text(retentionField)} {
		if seconds, err := strconv.ParseInt(value, 10, 64); err == nil && !has(all, value) {
			all = append(all, option{value, retentionWords(&seconds)})
		}
	}
	return all
}

// retentionOf reads the field.
func retentionOf(f *form) model.Opt[int64] {
	if f.Text(retentionField) == "" {
		return model.Null[int64]()
	}
	seconds, err := strconv.ParseInt(f.Text(retentionField), 10, 64)
	if err != nil {
		seconds = -1 // the API says what it may be
	}
	return model.Some(seconds)
}

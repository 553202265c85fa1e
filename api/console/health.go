package console

import (
	"cmp"
	"fmt"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func healthScreens() []screen {
	return []screen{{path: "/profiles/{id}/health", file: "health.html", title: "Health", scope: model.ScopeEventsRead, scripts: chartScripts, get: showHealth}}
}

// healthMost is how many deliveries each list of the page shows.
const healthMost = 10

// healthView is how the deliveries of one profile fare.
type healthView struct {
	ProfileID string
	// Profile is nil when the caller may not see profiles.
	Profile *client.Profile
	statistics
	State, Tone string
	Outcomes    []outcomeShare
	Waiting     []waiting
	Dead        []client.DeadLetter
	Verdict     verdict
	// NowKnown: the nodes were asked with success.
	NowKnown  bool
	Incidents incidentList
	// Missing says what could not be read, and why.
	Missing []string
}

// outcomeShare is how many attempts ended in one way.
type outcomeShare struct {
	Name, Tone string
	Count      int64
	Percent    float64
}

// waiting is a delivery that was tried and waits for its next attempt.
type waiting struct {
	EventID, Channel, Name string
	client.DeliverySummary
	Words string
}

func showHealth(v *visit) (*answer, error) {
	h := healthView{ProfileID: v.param("id"), statistics: statistics{Period: v.period("5m")}}
	if v.can(model.ScopeSubscriptionsRead) {
		p, err := v.api.Profile(v.ctx(), h.ProfileID, client.Read{})
		if err != nil {
			return nil, err
		}
		h.Profile = &p
	}
	stats := ahead(func() (client.Stats, error) {
		return v.api.Stats(v.ctx(), h.Period.length, client.StatsFilter{ProfileID: h.ProfileID})
	})
	series := ahead(func() (event.Series, error) { return v.api.Series(v.ctx(), h.ProfileID, h.Period.charted()) })
	waiting := ahead(func() (client.EventList, error) {
		return v.api.SearchEvents(v.ctx(), event.Filter{ProfileID: h.ProfileID, Status: event.StatusRetrying}, client.Part{Limit: healthMost})
	})
	dead := ahead(func() (client.DeadLetterList, error) {
		return v.api.DeadLetters(v.ctx(), event.DeadFilter{ProfileID: h.ProfileID}, client.Part{Limit: healthMost})
	})
	h.addNow(v)
	h.addStats(v, stats)
	h.addCharts(series)
	h.addWaiting(waiting)
	h.addDead(dead)
	if h.Profile == nil {
		return v.show(h).under("Destinations", at("/destinations")), nil
	}
	a := v.show(h).under("Notification profiles", at("/profiles"))
	return a.under(h.ProfileID, at("/profiles/{}", h.ProfileID)), nil
}

func (h *healthView) missing(what string, err error) bool {
	if err != nil {
		h.Missing = append(h.Missing, what+": "+err.Error())
	}
	return err == nil
}

// addStats adds the figures; a profile that nothing was sent to has none, and
// that is fine too.
func (h *healthView) addStats(v *visit, read func() (client.Stats, error)) {
	st, err := read()
	if !h.missing("statistics", err) {
		return
	}
	p := h.addProfile(v, st, h.ProfileID)
	h.State, h.Tone = h.state(p)
	for name, n := range p.Outcomes {
		if n == 0 {
			continue
		}
		words, tone := outcome(name)
		h.Outcomes = append(h.Outcomes, outcomeShare{words, tone, n, 100 * float64(n) / float64(max(p.Attempts, 1))})
	}
	slices.SortFunc(h.Outcomes, func(a, b outcomeShare) int { return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Name, b.Name)) })
	if n := len(st.Unreachable); n > 0 {
		h.Missing = append(h.Missing, v.unreached("statistics", n))
	}
}

// state says in words how the destination is: by its health, and by its figures where
// that is not known.
func (h *healthView) state(p event.ProfileStats) (words, tone string) {
	ok := p.Outcomes["ok"]
	if h.Profile != nil {
		if word, effect := haltOf(*h.Profile); word != "" {
			return "The profile is " + word + ". " + effect, "warn"
		}
	}
	switch {
	case h.Verdict.Entry.Trouble != "":
		return h.Verdict.Why, h.Verdict.Tone
	case h.Profile != nil && h.Profile.Pulls():
		return pullState(p)
	case p.Attempts == 0 && p.Backlog == 0:
		return "No recent or pending deliveries.", "info"
	case h.Verdict.Well && p.Attempts == 0:
		return "Deliveries are pending their first attempt.", "info"
	case h.Verdict.Well && ok < p.Attempts:
		return "Some attempts failed in this period. There are no current issues.", "ok"
	case p.Attempts == 0:
		return "No attempts in this period. Deliveries are pending their next attempt.", "warn"
	case ok == 0:
		return "All attempts failed.", "bad"
	case ok < p.Attempts && rateTone(p.SuccessRate) != "ok":
		return "Some attempts failed.", "warn"
	}
	return "Deliveries are succeeding.", "ok"
}

func (h *healthView) addNow(v *visit) {
	hooks := v.webhooks("", []string{h.ProfileID})
	missing := hooks.missing(v)
	if missing != "" {
		h.Missing = append(h.Missing, missing)
	}
	h.Verdict, h.NowKnown = hooks.Of(h.ProfileID), hooks.err == nil
	if s := h.Verdict.State; s != nil {
		if h.Incidents.Cards, missing = v.cardsOf("", []event.DestinationState{s.DestinationState}); missing != "" {
			h.Missing = append(h.Missing, missing)
		}
	}
}

func (h *healthView) addCharts(read func() (event.Series, error)) {
	s, err := read()
	if h.missing("chart data", err) {
		h.Charts = chartsOf(s, false)
	}
}

func (h *healthView) addWaiting(read func() (client.EventList, error)) {
	list, err := read()
	if !h.missing("pending deliveries", err) {
		return
	}
	for _, e := range list.Events {
		for _, d := range e.Deliveries {
			if d.ProfileID != h.ProfileID || d.Status != event.StatusRetrying {
				continue
			}
			words, _ := outcome(d.LastOutcome)
			if d.LastStatusCode != 0 {
				words = fmt.Sprintf("returned %d", d.LastStatusCode)
			}
			h.Waiting = append(h.Waiting, waiting{EventID: e.ID, Channel: e.Channel, Name: e.Name, DeliverySummary: d, Words: words})
		}
	}
}

func (h *healthView) addDead(read func() (client.DeadLetterList, error)) {
	list, err := read()
	if h.missing("dead letters", err) {
		// Those of deleted subscriptions, or of an earlier profile with this id, say nothing about its health.
		h.Dead = slices.DeleteFunc(list.DeadLetters, func(d client.DeadLetter) bool { return d.Unwanted != "" })
	}
}

package health

import (
	"cmp"
	"fmt"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func healthScreens() []web.Screen {
	return []web.Screen{{Path: "/profiles/{id}/health", File: "health.html", Title: "Health", Scope: model.ScopeEventsRead, Scripts: ChartScripts, Get: showHealth}}
}

// healthMost is how many deliveries each list of the page shows.
const healthMost = 10

// healthView is the page about the delivery health of one profile.
type healthView struct {
	ProfileID string
	// Profile is nil when the caller may not see profiles.
	Profile *client.Profile
	Statistics
	State, Tone string
	Outcomes    []outcomeShare
	Waiting     []waiting
	Dead        []client.DeadLetter
	// NoneWaiting and NoneDead report whether it is certain that there are none: the list was loaded
	// to its end.
	NoneWaiting, NoneDead bool
	Verdict               verdict
	// NowKnown reports whether the current destination state was loaded.
	NowKnown  bool
	Incidents IncidentList
	// Missing lists the parts that could not be loaded, with the reasons.
	Missing []string
}

// outcomeShare counts the attempts with one outcome.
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

func showHealth(v *web.Visit) (*web.Answer, error) {
	h := healthView{ProfileID: v.Param("id"), Statistics: Statistics{Period: PeriodOf(v, "5m")}}
	if v.Can(model.ScopeSubscriptionsRead) {
		p, err := v.API.Profile(v.Ctx(), h.ProfileID, client.Read{})
		if err != nil {
			return nil, err
		}
		h.Profile = &p
	}
	stats := web.Ahead(func() (client.Stats, error) {
		return v.API.Stats(v.Ctx(), h.Period.Length, client.StatsFilter{ProfileID: h.ProfileID})
	})
	series := web.Ahead(func() (event.Series, error) { return v.API.Series(v.Ctx(), h.ProfileID, h.Period.charted()) })
	waiting := web.Ahead(func() (client.EventList, error) {
		return v.API.SearchEvents(v.Ctx(), event.Filter{ProfileID: h.ProfileID, Status: event.StatusRetrying}, client.Part{Limit: healthMost})
	})
	dead := web.Ahead(func() (client.DeadLetterList, error) {
		return v.API.DeadLetters(v.Ctx(), event.DeadFilter{ProfileID: h.ProfileID}, client.Part{Limit: healthMost})
	})
	h.addNow(v)
	h.addStats(v, stats)
	h.addCharts(series)
	h.addWaiting(waiting)
	h.addDead(dead)
	if h.Profile == nil {
		return v.Show(h).Under("Notification profiles", web.At("/profiles")), nil
	}
	a := v.Show(h).Under("Notification profiles", web.At("/profiles"))
	return a.Under(h.ProfileID, web.At("/profiles/{}", h.ProfileID)), nil
}

func (h *healthView) missing(what string, err error) bool {
	if err != nil {
		h.Missing = append(h.Missing, what+": "+err.Error())
	}
	return err == nil
}

// addStats adds the statistics. A profile without traffic has none, which is not an error.
func (h *healthView) addStats(v *web.Visit, read func() (client.Stats, error)) {
	st, err := read()
	if !h.missing("statistics", err) {
		return
	}
	p := h.AddProfile(v, st, h.ProfileID)
	h.State, h.Tone = h.state(p)
	for name, n := range p.Outcomes {
		if n == 0 {
			continue
		}
		words, tone := Outcome(name)
		h.Outcomes = append(h.Outcomes, outcomeShare{words, tone, n, 100 * float64(n) / float64(max(p.Attempts, 1))})
	}
	slices.SortFunc(h.Outcomes, func(a, b outcomeShare) int { return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Name, b.Name)) })
	if n := len(st.Unreachable); n > 0 {
		h.Missing = append(h.Missing, v.Unreached("statistics", n))
	}
}

// state returns a sentence about the destination, and its tone. It uses the verdict if that names a
// problem, and otherwise the statistics.
func (h *healthView) state(p event.ProfileStats) (words, tone string) {
	ok := p.Outcomes["ok"]
	if h.Profile != nil {
		if word, effect := HaltOf(*h.Profile); word != "" {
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
	case ok < p.Attempts && RateTone(p.SuccessRate) != "ok":
		return "Some attempts failed.", "warn"
	}
	return "Deliveries are succeeding.", "ok"
}

func (h *healthView) addNow(v *web.Visit) {
	hooks := readWebhooks(v, "", []string{h.ProfileID})
	missing := hooks.missing(v)
	if missing != "" {
		h.Missing = append(h.Missing, missing)
	}
	h.Verdict, h.NowKnown = hooks.Of(h.ProfileID), hooks.err == nil
	if s := h.Verdict.State; s != nil {
		if h.Incidents.Cards, missing = cardsOf(v, "", []event.DestinationState{s.DestinationState}); missing != "" {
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
	h.NoneWaiting = list.NextCursor == "" && !list.Incomplete
	for _, e := range list.Events {
		for _, d := range e.Deliveries {
			if d.ProfileID != h.ProfileID || d.Status != event.StatusRetrying {
				continue
			}
			words, _ := Outcome(d.LastOutcome)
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
		h.NoneDead = list.NextCursor == ""
		// Dead letters of deleted subscriptions, or of an earlier profile with this ID, say nothing
		// about the profile's health.
		h.Dead = slices.DeleteFunc(list.DeadLetters, func(d client.DeadLetter) bool { return d.Unwanted != "" })
	}
}

// pullState returns a sentence about how well the receiver of a pull profile keeps up, and its tone.
func pullState(p event.ProfileStats) (words, tone string) {
	switch {
	case p.Dead > 0:
		return "Some events became dead letters before they were confirmed.", "bad"
	case p.Delivered > 0:
		return "The receiver is polling and confirming events.", "ok"
	case p.Backlog > 0:
		return "Events are pending. The receiver has not confirmed any in this period.", "warn"
	}
	return "No confirmed or pending events.", "info"
}

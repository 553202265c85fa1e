package health

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	// maxRecalled is the maximum number of history searches for one set of cards.
	maxRecalled = 8
	// maxQuote is how many characters of a response a card shows.
	maxQuote = 120
)

// IncidentCard is the card of a failing webhook: {{template "incident" (args $ .)}}.
type IncidentCard struct {
	// Account is empty for the page's account.
	Account, AccountName string
	ProfileID            string
	event.Incident
	// Quote is the beginning of the response, if that is readable text.
	Quote  string
	Remedy Remedy
	// Waiting counts the pending deliveries.
	Waiting int
	// Next is the time of the next attempt, or nil if one is under way or none is scheduled.
	Next     *time.Time
	Disabled bool
	Paused   bool
}

// readIncidents returns the cards of the profiles that are failing, in the given order. account is
// empty for the page's account. missing describes the data that could not be loaded.
func readIncidents(v *web.Visit, account string, profileIDs ...string) (cards []IncidentCard, missing string) {
	ids := slices.DeleteFunc(slices.Clone(profileIDs), func(id string) bool { return id == "" })
	if len(ids) == 0 || account == "" && !v.Can(model.ScopeEventsRead) {
		return nil, ""
	}
	st := readWebhooks(v, account, ids)
	if st.err != nil {
		return nil, "destination states: " + st.err.Error()
	}
	var states []event.DestinationState
	for _, id := range ids {
		if i := slices.IndexFunc(st.Destinations, func(d event.DestinationState) bool { return d.ProfileID == id }); i >= 0 {
			states = append(states, st.Destinations[i])
		}
	}
	cards, missing = cardsOf(v, account, states)
	if len(st.Unreachable) > 0 && len(states) < len(ids) {
		missing = "the status of some webhooks, so failures may be missing"
	}
	return cards, missing
}

func apiOf(v *web.Visit, account string) *client.Client {
	if account == "" {
		return v.API
	}
	return v.API.AsAccount(account)
}

// cardsOf is like readIncidents for destination states that are already loaded.
func cardsOf(v *web.Visit, account string, states []event.DestinationState) (cards []IncidentCard, missing string) {
	recalled := map[string]func() (*event.Incident, error){}
	for _, d := range states {
		if d.Incident == nil && d.Blocked != nil && d.Blocked.Reason == event.BlockedRetryLater && len(recalled) < maxRecalled {
			recalled[d.ProfileID] = web.Ahead(func() (*event.Incident, error) { return recallIncident(v, apiOf(v, account), d.ProfileID) })
		}
	}
	for _, d := range states {
		if recall := recalled[d.ProfileID]; recall != nil {
			var err error
			if d.Incident, err = recall(); err != nil {
				missing = "the last attempt of " + d.ProfileID + ": " + err.Error()
			}
		}
		// Nothing can be tried for a disabled account, and its webhooks do not count as failing.
		if d.Incident != nil && (d.Blocked == nil || d.Blocked.Reason != event.BlockedAccountDisabled) {
			cards = append(cards, incidentOf(account, d))
		}
	}
	return cards, missing
}

// recallIncident searches the history for the failure that deliveries are waiting to retry. The
// delivering node has no such incident if it has since taken over or restarted, or if the webhook
// accepts other events. The result's Since is zero.
func recallIncident(v *web.Visit, api *client.Client, profileID string) (*event.Incident, error) {
	var in event.Incident
	list, err := api.SearchEvents(v.Ctx(), event.Filter{ProfileID: profileID, Status: event.StatusRetrying}, client.Part{Limit: 1})
	if err != nil || len(list.Events) == 0 {
		return &in, err
	}
	rec, err := api.Event(v.Ctx(), list.Events[0].ID)
	for _, d := range rec.Deliveries {
		if d.ProfileID != profileID {
			continue
		}
		in.URL = d.URL
		if len(d.Attempts) > 0 {
			in = event.IncidentOf(d.URL, &d.Attempts[len(d.Attempts)-1])
		}
	}
	return &in, err
}

// incidentOf returns the card of a destination. d.Incident must not be nil.
func incidentOf(account string, d event.DestinationState) IncidentCard {
	in := IncidentCard{
		Account: account, ProfileID: d.ProfileID, Incident: *d.Incident, Quote: quoteOf(d.Incident.Response),
		Remedy: remedyFor(*d.Incident), Waiting: d.Pending, Disabled: d.Disabled, Paused: d.Paused,
	}
	if in.StatusCode != 0 && in.ErrorClass == "status" {
		in.Error = http.StatusText(in.StatusCode)
	}
	if !d.Disabled && !d.Paused && d.Pending > 0 {
		in.Next = stateOf(d).Until
	}
	return in
}

// quoteOf shortens a response to one line. It returns "" for markup, because the start of an error
// page says nothing useful.
func quoteOf(response string) string {
	line := strings.Join(strings.Fields(response), " ")
	if strings.HasPrefix(line, "<") {
		return ""
	}
	return format.Clip(line, maxQuote)
}

// IncidentList holds the incident cards of a page: {{template "incidents" (args $ .)}}.
type IncidentList struct {
	Cards []IncidentCard
	// Missing describes the data that could not be loaded, or is empty.
	Missing string
}

// IncidentsOf returns the incident cards of those given profiles of the page's account that are
// failing. The list is empty if the caller may not read events.
func IncidentsOf(v *web.Visit, profileIDs ...string) (l IncidentList) {
	l.Cards, l.Missing = readIncidents(v, "", profileIDs...)
	return l
}

// backTo returns the local path in the form's field "back", or otherwise if that field is empty.
func backTo(v *web.Visit, otherwise string) string {
	return web.LocalPath(cmp.Or(v.Form().Value("back"), otherwise))
}

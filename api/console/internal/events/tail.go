package events

import (
	"strings"

	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

const tailPath = "/events/1/tail"

func tailScreens() []web.Screen {
	return []web.Screen{
		{Path: "/tail", File: "tail.html", Title: "Live tail", Scope: model.ScopeEventsRead, Scripts: []string{"js/tail.js"}, Get: showTail},
		{Path: "/tail/stream", Scope: model.ScopeEventsRead, Get: streamTail},
	}
}

// tailNames are the filters of the tail: the parameters of the API.
var tailNames = []string{"kind", "channel", "event", "status", "profileId", "subscriptionId", "resource", "applicationId", "entityId", "user", "orderingKey"}

var tailKinds = []web.Option{{Value: "", Label: "Events and attempts"}, {Value: "accepted", Label: "Accepted events"}, {Value: "attempt", Label: "Delivery attempts"}}

// tailView is the live tail's page, which loads its rows from the stream.
type tailView struct {
	Form            *web.Form
	Kinds, Statuses []web.Option
	// Src is the URL of the stream. Command is the equivalent belfry tail command.
	Src, Command string
	More         bool
}

func showTail(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(tailNames...)
	return v.Show(tailView{
		Form: f, Kinds: tailKinds, Statuses: statusOptions(v),
		Src: web.Address(web.At("/tail/stream"), f.Query(tailNames...)), Command: tailCommand(f), More: anySet(f, tailNames[4:]...),
	}), nil
}

// tailFlags are the flags of belfry tail, in the order of tailNames.
var tailFlags = []string{"--kind", "--channel", "--event", "--status", "--profile", "--subscription", "--resource", "--application-id", "--entity-id", "--user", "--ordering-key"}

// tailCommand returns the belfry tail command with the form's filters.
func tailCommand(f *web.Form) string {
	var line strings.Builder
	line.WriteString("BELFRY_API_KEY=… belfry tail")
	for i, n := range tailNames {
		if s := f.Text(n); s != "" {
			line.WriteString(" " + tailFlags[i] + " " + format.ShellQuote(s))
		}
	}
	return line.String()
}

// streamTail relays the API's live tail to js/tail.js.
func streamTail(v *web.Visit) (*web.Answer, error) { return v.Relay(tailPath) }

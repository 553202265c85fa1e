package setup

import (
	"slices"

	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

const (
	fieldGroup = "subscriptionGroupId"
	// channelCalls is the one channel whose events have a calls configuration.
	channelCalls = "VOICE_VIDEO"
)

// conditionFields are the fields that depend on the channel. A change of the channel sends them along,
// so that they come back with their input.
var conditionFields = []string{nameApplication, nameEntity, nameCalls, "resources", "users", "keywords", fieldGroup}

// asked says which conditions a subscription's form has, besides the filter.
type asked struct{ Criteria, Calls, Senders, Users, Keywords, Group bool }

// ask chooses the conditions for a channel, which is zero until one is chosen. Keywords need inbound
// messages, and notices have no sender or the like. A platform may post any of these with any other
// event, so operators get them all. Customers get those that a built-in channel has, and no group.
//
// INV console-set-values-shown: a field with a value or an error is shown, whatever the channel.
func (s *subscriptionForm) ask(v *web.Visit, c model.Channel) {
	set := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return len(s.Form.Values(name))+len(s.Form.Errors(name)) > 0 })
	}
	operator := !v.InPortal()
	sent := !c.Reserved && (operator || c.Name != "" && !c.Own)
	s.Asks = asked{
		Criteria: sent || set("criteria", nameApplication, nameEntity, nameCalls) || s.Form.Has(nameEmptyRow, "true"),
		Calls:    sent && (operator || c.Name == channelCalls) || set(nameCalls),
		Senders:  sent || set("resources"),
		Users:    sent || set("users"),
		Keywords: c.Has(routing.InboundMessage) || operator && c.Name == "" || set("keywords"),
	}
	// The portal names a group after its endpoint, and release 0.4 did after its subscription.
	managed := []string{"", v.Param("endpoint"), s.Form.Value("useProfile"), s.ID}
	s.Asks.Group = operator || !slices.Contains(managed, s.Form.Value(fieldGroup)) || len(s.Form.Errors(fieldGroup)) > 0
}

package model

// Routing says how an account's subscriptions without a group share events. Empty is RoutingAll.
type Routing string

const (
	// RoutingAll gives an event to every such subscription that matches.
	RoutingAll Routing = "ALL"
	// RoutingBest puts those subscriptions into one group on each of Infobip's channels, so only the
	// best match gets an event.
	RoutingBest Routing = "BEST"
)

// Validate records a violation at field unless r is empty or known.
func (r Routing) Validate(field string, v *Violations) {
	if r != "" && r != RoutingAll && r != RoutingBest {
		v.Add(field, "must be ALL or BEST")
	}
}

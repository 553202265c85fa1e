package model

// Routing says how an account's subscriptions without a group share events. Empty is RoutingAll.
type Routing string

const (
	// RoutingAll gives an event to each of them that matches.
	RoutingAll Routing = "ALL"
	// RoutingBest makes them one group on each of Infobip's channels.
	RoutingBest Routing = "BEST"
)

// Validate records a violation at field unless r is empty or known.
func (r Routing) Validate(field string, v *Violations) {
	if r != "" && r != RoutingAll && r != RoutingBest {
		v.Add(field, "must be ALL or BEST")
	}
}

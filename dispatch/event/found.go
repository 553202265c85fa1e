package event

import "cmp"

// OnlyUnmatched as the Status of a Filter selects events without deliveries. No delivery
// has it.
const OnlyUnmatched = "UNMATCHED"

// Unmatched says why an event has no deliveries.
type Unmatched struct {
	// NodeID is the node that accepted the event.
	NodeID string `json:"nodeId"`
	// Subscriptions are those that the account has to the event's channel now. An event
	// that asked for no delivery has none.
	Subscriptions []UnmatchedSubscription `json:"subscriptions"`
	// More: there are more than MaxUnmatched.
	More bool `json:"more,omitempty"`
	// ConfigIndex is that of the Event. It is in no response of the API.
	ConfigIndex uint64 `json:"configIndex,omitempty"`
}

// AnyAccount in place of an account has a search look at all. No account has this name.
const AnyAccount = "*"

// Hit is an event that a Term has found.
type Hit struct {
	Account string `json:"account"`
	Ref
}

// Compare orders hits as the list of events does: the newest first.
func (h Hit) Compare(o Hit) int {
	return cmp.Or(o.AcceptedAt.Compare(h.AcceptedAt), cmp.Compare(o.EventID, h.EventID), cmp.Compare(h.Account, o.Account))
}

// Hits is what one source found of a Term.
type Hits struct {
	Hits []Hit `json:"hits"`
	// Upto is the last place that was looked at; zero: everything was.
	Upto Ref `json:"upto,omitzero"`
}

// Found are the newest events that a Term finds on all nodes.
type Found struct {
	Records []Record
	// More: there are further ones, or not all pending events were looked at.
	More        bool
	Unreachable []string // nodes that did not answer
	Coverage
}

package event

import (
	"encoding/json"
	"slices"
	"strings"
	"time"
)

// ReasonErased is the reason that users see for a delivery that an erasure has dropped. It is also the
// suffix of the reason of a dead letter that an erasure has removed. Either is the delivery's last state.
const ReasonErased = "its event was erased"

// RemovedByErasure reports whether an erasure has dropped the delivery, or removed its dead letter.
func (d Delivery) RemovedByErasure() bool { return strings.HasSuffix(d.Reason, ReasonErased) }

// Held returns the event of a pending delivery or a dead letter. It returns false if the outbox has
// neither.
type Held func(account, deliveryID string) (Event, bool)

// Selection decides what a set of erasures removes: the events that they cover, and the data derived from
// those events. It is immutable and safe for concurrent use. A nil Selection selects nothing.
//
// INV event-derived-goes-along: data derived from an event is removed unless the event is known not to
// match. So all nodes agree, also after a restart, whichever removes the event first.
type Selection struct {
	set                 *ErasureSet
	before, termsBefore map[string]time.Time // by account: the latest Before of all erasures, and of those with terms
	held                Held
}

// NewSelection returns the Selection of the erasures xs. held may be nil.
func NewSelection(xs []*Erasure, held Held) *Selection {
	s := &Selection{set: NewErasureSet(xs), before: map[string]time.Time{}, termsBefore: map[string]time.Time{}, held: held}
	for _, x := range xs {
		if x.Before.After(s.before[x.Account]) {
			s.before[x.Account] = x.Before
		}
		if x.Search != "" && x.Before.After(s.termsBefore[x.Account]) {
			s.termsBefore[x.Account] = x.Before
		}
	}
	return s
}

// Has reports whether the selection has an erasure of the account.
func (s *Selection) Has(account string) bool { return s != nil && s.set.Has(account) }

// Selects reports whether an event is to be removed. by lists the indexes of the erasures that cover it.
// It is empty for a notice that is removed because of the event that it quotes.
func (s *Selection) Selects(e *Event, acceptedAt time.Time) (by []int, ok bool) {
	if !s.Has(e.Account) {
		return nil, false
	}
	if by = s.set.Covering(e, acceptedAt); len(by) > 0 {
		return by, true
	}
	n, quotes := quoted(e)
	if quotes && n.EventID == "" { // from below feature level five: it may be about any event
		return nil, acceptedAt.Before(s.before[e.Account])
	}
	return nil, quotes && s.SelectsUnseen(&Event{Account: e.Account, ID: n.EventID}, n.AcceptedAt, n.DeliveryID)
}

// SelectsUnseen is like Selects, for the event of a delivery when the caller does not have its payload. If
// an erasure has terms, the event is selected unless the outbox's copy shows that it contains none of
// them.
func (s *Selection) SelectsUnseen(e *Event, acceptedAt time.Time, deliveryID string) bool {
	if !s.Has(e.Account) {
		return false
	}
	if s.held != nil {
		if whole, ok := s.held(e.Account, deliveryID); ok {
			_, selected := s.Selects(&whole, acceptedAt)
			return selected
		}
	}
	return acceptedAt.Before(s.termsBefore[e.Account]) || len(s.set.Covering(e, acceptedAt)) > 0
}

// Mentions reports whether any of the texts, which belong to an account's event, contains a term of an
// erasure.
func (s *Selection) Mentions(account string, acceptedAt time.Time, texts ...string) bool {
	return s != nil && slices.ContainsFunc(texts, func(text string) bool { return text != "" && len(s.set.Mentioning(account, text, acceptedAt)) > 0 })
}

// HasTerms reports whether an erasure with terms applies to the account's events that were accepted at
// that time.
func (s *Selection) HasTerms(account string, acceptedAt time.Time) bool {
	return s != nil && acceptedAt.Before(s.termsBefore[account])
}

// quotation is the part of the payload of a notice that is about an event.
type quotation struct {
	DeliveryID string    `json:"deliveryId"`
	EventID    string    `json:"eventId"`
	AcceptedAt time.Time `json:"acceptedAt"`
	URL        string    `json:"url"`
	Error      string    `json:"error"`
}

// quoted parses the payload of a notice. ok reports whether the notice quotes data of another event that
// an erasure of that event removes.
func quoted(e *Event) (n quotation, ok bool) {
	if e.Channel != ChannelOperator || json.Unmarshal(e.Payload, &n) != nil {
		return n, false
	}
	return n, n.URL != "" || Unquoted(n.Error) != n.Error
}

// Unquoted cuts the error of an attempt where it may begin to quote the payload. Only the errors of
// expressions do: they name the key that is missing, or the text that is not a date.
func Unquoted(failure string) string {
	what, _, _ := strings.Cut(failure, ": ")
	if strings.HasPrefix(what, "the transform ") || strings.HasPrefix(what, "the computed header ") {
		return what
	}
	return failure
}

package event

import (
	"encoding/json"
	"slices"
	"strings"
	"time"
)

// ReasonErased is why an erasure has dropped a delivery, as shown to users, and ends the reason of a
// dead letter that it has removed. Nothing follows such an end.
const ReasonErased = "its event was erased"

// RemovedByErasure reports whether an erasure has dropped the delivery, or removed its dead letter.
func (d Delivery) RemovedByErasure() bool { return strings.HasSuffix(d.Reason, ReasonErased) }

// Held returns the event of a pending delivery or a dead letter; false: the outbox has neither.
type Held func(account, deliveryID string) (Event, bool)

// Selection says what some erasures remove: the events that they cover, and what was derived
// from those. It does not change, and may be used from any goroutine. A nil one selects nothing.
//
// INV event-derived-goes-along: what is derived from an event goes unless the event is known to
// be spared. So all nodes agree, and after a restart too, whoever removes the event first.
type Selection struct {
	set                 *ErasureSet
	before, termsBefore map[string]time.Time // the latest of each account's erasures, and of those with terms
	held                Held
}

// NewSelection returns what xs select. held may be nil.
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

// Has reports whether it may select something of an account.
func (s *Selection) Has(account string) bool { return s != nil && s.set.Has(account) }

// Selects reports whether an event goes. by are the indexes of the erasures that cover it: none
// for a notice that goes because of the event that it quotes.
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

// SelectsUnseen is Selects for the event of a delivery whose payload is not at hand. Only the
// outbox can show that it has none of the terms.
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

// Mentions reports whether one of some texts of an account's event has a term.
func (s *Selection) Mentions(account string, acceptedAt time.Time, texts ...string) bool {
	return s != nil && slices.ContainsFunc(texts, func(text string) bool { return text != "" && len(s.set.Mentioning(account, text, acceptedAt)) > 0 })
}

// HasTerms reports whether terms are looked for in an account's event.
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

// quoted reads a notice that repeats more of an event than stays after its erasure.
func quoted(e *Event) (n quotation, ok bool) {
	if e.Channel != ChannelOperator || json.Unmarshal(e.Payload, &n) != nil {
		return n, false
	}
	return n, n.URL != "" || Unquoted(n.Error) != n.Error
}

// Unquoted cuts the error of an attempt where it may begin to repeat the payload. Only those of
// expressions do: they name the key that is missing, or the text that is no date.
func Unquoted(failure string) string {
	what, _, _ := strings.Cut(failure, ": ")
	if strings.HasPrefix(what, "the transform ") || strings.HasPrefix(what, "the computed header ") {
		return what
	}
	return failure
}

package event

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"time"
	"unicode"

	"example.com/belfry/dispatch/event/internal/mention"
)

// Erasure says which events of one account are to be erased. Those of EventID and Search that
// are set must both hold. Make it with NewErasure; it may then be used from any goroutine.
type Erasure struct {
	Account string    // as events name it
	Before  time.Time // it covers events accepted before this time
	EventID string    // an event's ID, or the id that a CloudEvent was posted with
	Search  string    // a complete phone number or address; as secret as a payload

	term mention.Term
}

// NewErasure returns the erasure of an account's events that were accepted before a time. Its
// error says that search is no complete phone number or address, and does not repeat it.
func NewErasure(account string, before time.Time, eventID, search string) (*Erasure, error) {
	x := &Erasure{Account: account, Before: before, EventID: eventID, Search: search}
	if search == "" {
		return x, nil
	}
	typed := strings.TrimFunc(search, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
	if x.term = mention.Parse(typed); x.term == nil {
		return nil, errors.New("must be a complete phone number, such as +385911234567, or an email address")
	}
	return x, nil
}

// Covers reports whether the erasure applies to an event. Unlike a search, it looks at the whole
// payload, names of members and longer texts included.
func (x *Erasure) Covers(e *Event, acceptedAt time.Time) bool {
	if e.Account != x.Account || !acceptedAt.Before(x.Before) || !x.names(e) {
		return false
	}
	if x.Search == "" {
		return true
	}
	members := e.searched()
	return x.inPayload(e.Payload) || slices.ContainsFunc(members[:], x.Mentions) || x.Mentions(e.Format)
}

// names reports whether the EventID, if there is one, is an id of the event.
func (x *Erasure) names(e *Event) bool {
	return x.EventID == "" || x.EventID == e.ID || x.EventID == e.postedID()
}

// postedID returns the id that a CloudEvent was posted with; see cloudID.
func (e *Event) postedID() string {
	if _, own, ok := strings.Cut(e.ID, " "); ok {
		return own
	}
	return e.CloudEventID
}

func (x *Erasure) inPayload(p []byte) bool {
	if bytes.IndexByte(p, '\\') >= 0 {
		p = mention.Unescape(p)
	}
	return mention.In(p, x.term)
}

// Mentions reports whether a text, such as a response, an error or a header, has the number or
// address. It is false without a Search.
func (x *Erasure) Mentions(text string) bool { return text != "" && mention.In([]byte(text), x.term) }

// ErasureSet is some erasures, of any accounts. It does not change, and may be used from any
// goroutine. A nil set is empty.
type ErasureSet struct {
	xs       []*Erasure
	accounts map[string]*accountErasures
}

// accountErasures are the indexes of one account's erasures.
type accountErasures struct {
	byID   map[string][]int
	others []int
}

// NewErasureSet returns the set of xs.
func NewErasureSet(xs []*Erasure) *ErasureSet {
	s := &ErasureSet{xs: slices.Clone(xs), accounts: map[string]*accountErasures{}}
	for i, x := range xs {
		a := s.accounts[x.Account]
		if a == nil {
			a = &accountErasures{byID: map[string][]int{}}
			s.accounts[x.Account] = a
		}
		if x.Search == "" && x.EventID != "" {
			a.byID[x.EventID] = append(a.byID[x.EventID], i)
		} else {
			a.others = append(a.others, i)
		}
	}
	return s
}

// Has reports whether the set has an erasure of an account.
func (s *ErasureSet) Has(account string) bool { return s != nil && s.accounts[account] != nil }

// Covering returns the indexes of the erasures that cover an event, in rising order; nil if none does.
func (s *ErasureSet) Covering(e *Event, acceptedAt time.Time) (found []int) {
	if !s.Has(e.Account) {
		return nil
	}
	a := s.accounts[e.Account]
	for _, i := range slices.Concat(a.byID[e.ID], a.byID[e.postedID()], a.others) {
		if s.xs[i].Covers(e, acceptedAt) {
			found = append(found, i)
		}
	}
	slices.Sort(found)
	return found
}

// Mentioning returns the indexes of the erasures that have a term in a text, such as a response,
// an error or a header, that belongs to an account's event. They are in rising order; nil if none has.
func (s *ErasureSet) Mentioning(account, text string, acceptedAt time.Time) (found []int) {
	if !s.Has(account) {
		return nil
	}
	for _, i := range s.accounts[account].others {
		if x := s.xs[i]; acceptedAt.Before(x.Before) && x.Mentions(text) {
			found = append(found, i)
		}
	}
	return found
}

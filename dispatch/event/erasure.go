package event

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"example.com/belfry/dispatch/event/internal/mention"
	"example.com/belfry/fsm/model"
)

// MinErasureValue is the fewest characters of a value to erase by. A shorter value would not identify one
// person.
const MinErasureValue = 6

// ErasureTerms lists the terms of one erasure, which covers the events that contain any of them.
type ErasureTerms struct {
	// Searches lists complete phone numbers and email addresses.
	Searches []string `json:"searches,omitempty"`
	// Values lists IDs to find as a whole JSON value, ordering key or URL segment.
	Values []string `json:"values,omitempty"`
}

// Count returns the number of terms.
func (t ErasureTerms) Count() int { return len(t.Searches) + len(t.Values) }

// Search encodes the terms as one string, which is stored encrypted and passed to NewErasure.
func (t ErasureTerms) Search() string {
	text, _ := json.Marshal(t) //nolint:errchkjson // it has only strings
	return string(text)
}

// CheckErasureSearch returns why a text is not a complete phone number or email address, or "" if it is
// one. The message does not quote the text.
func CheckErasureSearch(typed string) string {
	if msg := model.CheckText(typed, 1, MaxFieldLength); msg != "" {
		return msg
	}
	if _, ok := mention.Parse(trimPasted(typed)); !ok {
		return errIncomplete.Error()
	}
	return ""
}

// CheckErasureValue returns why a text is not a valid value to erase by, or "" if it is one. The message
// does not quote the text.
func CheckErasureValue(typed string) string {
	compared := mention.AppendSpaced(nil, []byte(typed))
	return cmp.Or(model.CheckText(trimPasted(typed), MinErasureValue, MaxFieldLength), model.CheckText(string(compared), MinErasureValue, MaxFieldLength))
}

var errIncomplete = errors.New("must be a complete phone number, such as +385911234567, or an email address")

func trimPasted(typed string) string {
	return strings.TrimFunc(typed, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
}

// parseTerms parses Erasure.Search, which is a single number or address, or the JSON of ErasureTerms. No
// number or address begins like that JSON.
func parseTerms(search string) (terms []mention.Term, _ error) {
	var list ErasureTerms
	if !strings.HasPrefix(search, `{"`) {
		list.Searches = []string{search}
	} else if json.Unmarshal([]byte(search), &list) != nil || list.Count() == 0 {
		return nil, errIncomplete
	}
	for _, typed := range list.Searches {
		t, ok := mention.Parse(trimPasted(typed))
		if !ok {
			return nil, errIncomplete
		}
		terms = append(terms, t)
	}
	for i, typed := range list.Values {
		if msg := CheckErasureValue(typed); msg != "" {
			return nil, fmt.Errorf("values[%d] %s", i, msg)
		}
		terms = append(terms, mention.Value(trimPasted(typed)))
	}
	return terms, nil
}

// Erasure says which events of one account are to be erased. Those of EventID and Search that
// are set must both hold. Make it with NewErasure; it may then be used from any goroutine.
type Erasure struct {
	Account string    // as events name it
	Before  time.Time // it covers events accepted before this time
	EventID string    // an event's ID, or the id that a CloudEvent was posted with
	Search  string    // a complete phone number or address, or ErasureTerms.Search; as secret as a payload

	terms []mention.Term // of Search
}

// NewErasure returns the erasure of an account's events that were accepted before a time. Its
// error says what is wrong with search, and does not repeat it.
func NewErasure(account string, before time.Time, eventID, search string) (*Erasure, error) {
	x := &Erasure{Account: account, Before: before, EventID: eventID, Search: search}
	if search == "" {
		return x, nil
	}
	terms, err := parseTerms(search)
	if err != nil {
		return nil, err
	}
	x.terms = terms
	return x, nil
}

// ByTerm splits x into one erasure for each term, searches before values, or returns x alone if it has no
// terms. Together they cover the same events as x. Each keeps the whole Search, but looks only for its own
// term.
func (x *Erasure) ByTerm() []*Erasure {
	if x.terms == nil {
		return []*Erasure{x}
	}
	xs := make([]*Erasure, len(x.terms))
	for i := range xs {
		one := *x
		one.terms = x.terms[i : i+1]
		xs[i] = &one
	}
	return xs
}

// reaches reports whether an event meets the erasure's conditions on time and EventID.
func (x *Erasure) reaches(e *Event, acceptedAt time.Time) bool {
	return acceptedAt.Before(x.Before) && (x.EventID == "" || x.EventID == e.ID || x.EventID == e.postedID())
}

// postedID returns the id that a CloudEvent was posted with; see cloudID.
func (e *Event) postedID() string {
	if _, own, ok := strings.Cut(e.ID, " "); ok {
		return own
	}
	return e.CloudEventID
}

// mentioned returns the numbers of the erasures in ix whose terms occur in the event.
func (e *Event) mentioned(ix *mention.Index) []int {
	members := e.searched()
	return ix.Find(e.Payload, append(members[:], e.Format)...)
}

// ErasureSet is a set of erasures, of any accounts. It scans an event once, however many terms the
// erasures have. It is immutable and safe for concurrent use. A nil set is empty.
type ErasureSet struct {
	xs       []*Erasure
	accounts map[string]*accountErasures
}

// accountErasures holds the positions in ErasureSet.xs of one account's erasures, grouped by how they
// select events.
type accountErasures struct {
	byID           map[string][]int
	byTime, byTerm []int
	index          func() *mention.Index
	termsBefore    time.Time // no term is looked for in a later event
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
		switch {
		case x.terms != nil:
			a.byTerm = append(a.byTerm, i)
			if x.Before.After(a.termsBefore) {
				a.termsBefore = x.Before
			}
		case x.Search != "": // not made by NewErasure, so it covers nothing
		case x.EventID != "":
			a.byID[x.EventID] = append(a.byID[x.EventID], i)
		default:
			a.byTime = append(a.byTime, i)
		}
	}
	for _, a := range s.accounts {
		a.index = sync.OnceValue(func() *mention.Index {
			var ix mention.Index
			for _, i := range a.byTerm {
				ix.Add(i, s.xs[i].terms)
			}
			return &ix
		})
	}
	return s
}

// Has reports whether the set has an erasure of an account.
func (s *ErasureSet) Has(account string) bool { return s != nil && s.accounts[account] != nil }

// Covering returns the indexes of the erasures that cover an event, in rising order; nil if none does.
// Unlike a search, it looks at the whole payload, longer texts included.
func (s *ErasureSet) Covering(e *Event, acceptedAt time.Time) []int {
	if !s.Has(e.Account) {
		return nil
	}
	a := s.accounts[e.Account]
	var mentioned []int
	if acceptedAt.Before(a.termsBefore) {
		mentioned = e.mentioned(a.index())
	}
	return s.filter(func(x *Erasure) bool { return x.reaches(e, acceptedAt) }, mentioned, a.byID[e.ID], a.byID[e.postedID()], a.byTime)
}

// Mentioning returns the indexes of the erasures that have a term in a text, such as a response,
// an error or a header, that belongs to an account's event. They are in rising order; nil if none has.
func (s *ErasureSet) Mentioning(account, text string, acceptedAt time.Time) []int {
	if !s.Has(account) || !acceptedAt.Before(s.accounts[account].termsBefore) {
		return nil
	}
	return s.filter(func(x *Erasure) bool { return acceptedAt.Before(x.Before) }, s.accounts[account].index().Find(nil, text))
}

// filter returns the indexes in lists for whose erasures holds returns true, sorted and without
// duplicates.
func (s *ErasureSet) filter(holds func(*Erasure) bool, lists ...[]int) (found []int) {
	for _, list := range lists {
		for _, i := range list {
			if holds(s.xs[i]) {
				found = append(found, i)
			}
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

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
	EventID string
	Search  string // a complete phone number or address; as secret as a payload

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
	if e.Account != x.Account || !acceptedAt.Before(x.Before) || x.EventID != "" && x.EventID != e.ID {
		return false
	}
	if x.Search == "" {
		return true
	}
	members := e.searched()
	return x.inPayload(e.Payload) || slices.ContainsFunc(members[:], x.Mentions) || x.Mentions(e.Format)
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

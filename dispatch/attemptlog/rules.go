package attemptlog

import (
	"slices"
	"sync"
	"time"

	"example.com/belfry/dispatch/event"
)

// hideFor is how long an erasure is still applied to new records when it is finished: an attempt
// that was under way may end after it.
const hideFor = 15 * time.Minute

// rules are the erasures that reads and writes apply.
type rules struct {
	mu       sync.Mutex
	known    time.Time // the newest erasure that Hide was told of
	accounts map[string][]*event.Erasure
	named    map[ruleKey]time.Time // when each was last passed
}

type ruleKey struct {
	account, eventID, search string
	before                   int64
}

func keyOf(x *event.Erasure) ruleKey {
	return ruleKey{x.Account, x.EventID, x.Search, instant(x.Before)}
}

// add reports whether upto is new.
func (r *rules) add(upto time.Time, xs []*event.Erasure, now time.Time) (news bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.named == nil {
		r.accounts, r.named = map[string][]*event.Erasure{}, map[ruleKey]time.Time{}
	}
	for _, x := range xs {
		if _, ok := r.named[keyOf(x)]; !ok {
			r.accounts[x.Account] = append(r.accounts[x.Account], x)
		}
		r.named[keyOf(x)] = now
	}
	if news = upto.After(r.known); news {
		r.known = upto
	}
	return news
}

// prune forgets the erasures, and so their terms, that were finished hideFor ago.
func (r *rules) prune(now, erased time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.known.After(erased) {
		return
	}
	for key, at := range r.named {
		if now.Sub(at) < hideFor {
			continue
		}
		delete(r.named, key)
		left := slices.DeleteFunc(slices.Clone(r.accounts[key.account]), func(x *event.Erasure) bool { return keyOf(x) == key })
		if r.accounts[key.account] = left; len(left) == 0 {
			delete(r.accounts, key.account)
		}
	}
}

func (r *rules) upto() time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.known
}

func (r *rules) of(account string) []*event.Erasure {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.accounts[account]
}

// covering returns the first erasure that covers an event; -1: none does.
func covering(xs []*event.Erasure, e *event.Event, acceptedAt time.Time) int {
	return slices.IndexFunc(xs, func(x *event.Erasure) bool { return x.Covers(e, acceptedAt) })
}

// mentions reports whether the attempt of a record has the term of an erasure.
func (s *stored) mentions(xs []*event.Erasure) bool {
	if !s.answered() || !slices.ContainsFunc(xs, func(x *event.Erasure) bool { return x.Search != "" }) {
		return false
	}
	a := *s.entry.Attempt
	if len(s.headers) > 0 && (headerContext{s.event.ID, &a}).decode(s.headers) != nil {
		return true
	}
	return slices.ContainsFunc(xs, func(x *event.Erasure) bool {
		inHeader := func(h event.HeaderField) bool { return x.Mentions(h.Value) }
		return s.entry.AcceptedAt.Before(x.Before) && (x.Mentions(a.Error) || x.Mentions(a.Response) || x.Mentions(string(s.entry.Sent)) ||
			slices.ContainsFunc(a.RequestHeaders, inHeader) || slices.ContainsFunc(a.ResponseHeaders, inHeader))
	})
}

// request names the attempts that were one request.
type request struct {
	account, webhookID string
	at                 int64
}

func (s *stored) request() request {
	return request{s.event.Account, s.entry.Attempt.WebhookID, instant(s.entry.Attempt.At)}
}

// marks is what is to be erased of some records that were written together. It sees all of them
// before it changes one: the first of a request has the body, and each has the response.
type marks struct {
	events   map[identity]bool
	requests map[request]bool
}

// see returns the erasure that covers an event which it has not seen; -1: none.
func (m *marks) see(s *stored, xs []*event.Erasure) (x int) {
	if m.events == nil {
		m.events, m.requests = map[identity]bool{}, map[request]bool{}
	}
	x = -1
	id := s.identity()
	if !m.events[id] {
		if x = covering(xs, &s.event, s.entry.AcceptedAt); x >= 0 {
			m.events[id] = true
		}
	}
	if m.events[id] && s.batched() || s.mentions(xs) {
		m.requests[s.request()] = true
	}
	return x
}

func (m *marks) any() bool { return len(m.events)+len(m.requests) > 0 }

func (m *marks) apply(s *stored) {
	switch {
	case m.events[s.identity()]:
		s.erase()
	case s.entry.Attempt != nil && m.requests[s.request()]:
		s.eraseAttempt()
	}
}

// censor erases in new records what must not be stored.
func (l *Log) censor(items []*item) {
	var m marks
	for _, it := range items {
		if xs := l.rules.of(it.event.Account); len(xs) > 0 {
			m.see(&it.stored, xs)
		}
	}
	var account string
	var unstored bool
	for i, it := range items {
		if m.any() {
			m.apply(&it.stored)
		}
		if i == 0 || it.event.Account != account {
			keep, limited := l.opts.Retention(it.event.Account)
			account, unstored = it.event.Account, limited && keep == 0
		}
		if unstored {
			it.retain(0, timeOf(it.made))
		}
	}
}

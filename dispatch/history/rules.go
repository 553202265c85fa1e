package history

import (
	"slices"
	"sync"
	"time"

	"example.com/belfry/dispatch/event"
)

const (
	// hideFor is how long a finished erasure is still applied to new records, because an attempt in flight may end
	// later. Only the last maxEnded finished erasures are kept for that.
	hideFor  = 15 * time.Minute
	maxEnded = 10_000
	// maxVerdicts limits the cache of batch requests for which reads have decided whether an erasure selects one of
	// their events.
	maxVerdicts = 1024
)

// rules are the erasures that reads and writes apply.
type rules struct {
	held event.Held

	mu      sync.Mutex
	known   time.Time // the newest erasure that Hide was told of
	running []*event.Erasure
	ended   []ended // oldest first
	// reads has the running erasures by account, and writes the recently finished ones too.
	reads, writes map[string]*rule
}

type ended struct {
	*event.Erasure

	at time.Time
}

// rule combines the erasures of one account.
type rule struct {
	*event.Selection

	xs       []*event.Erasure
	mu       sync.Mutex
	verdicts map[request]bool
}

// set makes xs the running erasures.
func (r *rules) set(xs []*event.Erasure, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, x := range notIn(xs, r.running) {
		r.ended = append(r.ended, ended{x, now})
	}
	r.running, r.ended = slices.Clone(xs), slices.Delete(r.ended, 0, max(0, len(r.ended)-maxEnded))
	r.regroup()
}

// add adds xs to the running erasures.
func (r *rules) add(xs []*event.Erasure) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if news := notIn(r.running, xs); len(news) > 0 {
		r.running = append(r.running, news...)
		r.regroup()
	}
}

// notIn returns the erasures of xs that are not in list.
func notIn(list, xs []*event.Erasure) []*event.Erasure {
	has := make(map[*event.Erasure]bool, len(list))
	for _, x := range list {
		has[x] = true
	}
	return slices.DeleteFunc(slices.Clone(xs), func(x *event.Erasure) bool { return has[x] })
}

// prune forgets the erasures, and so their terms, that were finished hideFor ago.
func (r *rules) prune(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	before := len(r.ended)
	if r.ended = slices.DeleteFunc(r.ended, func(x ended) bool { return now.Sub(x.at) >= hideFor }); len(r.ended) < before {
		r.regroup()
	}
}

// regroup rebuilds reads and writes after the erasures have changed. The caller holds mu.
func (r *rules) regroup() {
	all := make([]*event.Erasure, 0, len(r.ended)+len(r.running))
	for _, x := range r.ended {
		all = append(all, x.Erasure)
	}
	r.reads, r.writes = r.grouped(r.running, r.reads), r.grouped(append(all, r.running...), r.writes)
}

// grouped returns one rule for each account in xs. It reuses unchanged rules from old, with the indexes of their
// terms.
func (r *rules) grouped(xs []*event.Erasure, old map[string]*rule) map[string]*rule {
	out := map[string]*rule{}
	for account, own := range byAccount(xs) {
		if out[account] = old[account]; out[account] == nil || !slices.Equal(out[account].xs, own) {
			out[account] = &rule{Selection: event.NewSelection(own, r.held), xs: own, verdicts: map[request]bool{}}
		}
	}
	return out
}

func byAccount(xs []*event.Erasure) map[string][]*event.Erasure {
	out := map[string][]*event.Erasure{}
	for _, x := range xs {
		out[x.Account] = append(out[x.Account], x)
	}
	return out
}

// learn stores upto as the newest known erasure, and reports whether it is newer than the previous one.
func (r *rules) learn(upto time.Time) (news bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if news = upto.After(r.known); news {
		r.known = upto
	}
	return news
}

func (r *rules) upto() time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.known
}

// now returns the current rules. The maps are never modified.
func (r *rules) now() (reads, writes map[string]*rule) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.reads, r.writes
}

// quotes reports whether the attempt of a record contains a search term, or may belong to a selected event whose
// payload was not stored.
func (s *stored) quotes(sel *event.Selection) bool {
	account, at := s.event.Account, s.entry.AcceptedAt
	switch {
	case !s.answered():
		return false
	case s.event.Erased && sel.SelectsUnseen(&s.event, at, s.entry.DeliveryID):
		return true
	case !sel.HasTerms(account, at):
		return false
	}
	a := *s.entry.Attempt
	if len(s.headers) > 0 && (headerContext{s.event.ID, &a}).decode(s.headers) != nil {
		return true
	}
	inHeader := func(h event.HeaderField) bool { return sel.Mentions(account, at, h.Value) }
	return sel.Mentions(account, at, a.Error, a.Response, string(s.entry.Sent)) ||
		slices.ContainsFunc(a.RequestHeaders, inHeader) || slices.ContainsFunc(a.ResponseHeaders, inHeader)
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

// see marks the event and the request of a record if sel selects them. It returns the indexes of the erasures that
// cover the event, unless the event was already marked.
func (m *marks) see(s *stored, sel *event.Selection) (by []int) {
	if m.events == nil {
		m.events, m.requests = map[identity]bool{}, map[request]bool{}
	}
	id := s.identity()
	selected := m.events[id]
	if !selected && !s.event.Erased {
		if by, selected = sel.Selects(&s.event, s.entry.AcceptedAt); selected {
			m.events[id] = true
		}
	}
	if selected && s.batched() || !selected && s.quotes(sel) {
		m.requests[s.request()] = true
	}
	return by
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

// erasesResponse reports whether a rule erases the attempt of a record whose own event it does not select. For a
// batch request it checks the other events, which are the neighbouring records.
func (r *reading) erasesResponse(f *found, rule *rule) bool {
	if !f.answered() || !f.batched() {
		return f.quotes(rule.Selection)
	}
	rule.mu.Lock()
	defer rule.mu.Unlock()
	q := f.request()
	if goes, known := rule.verdicts[q]; known {
		return goes
	}
	var m marks
	end := f.part.Summary().Records
	for _, step := range [...]int{-1, 1} {
		for place := f.place + max(0, step); place >= 0 && place < end && !m.any(); place += step {
			member, ok := r.get(f.part, place)
			if !ok || member.entry.Attempt == nil || member.request() != q {
				break
			}
			member.event.Payload = r.payloadIn(&member)
			m.see(&member.stored, rule.Selection)
		}
	}
	if len(rule.verdicts) == maxVerdicts {
		clear(rule.verdicts)
	}
	if r.err == nil {
		rule.verdicts[q] = m.any()
	}
	return m.any()
}

// Censors reports whether a running or recently finished erasure would erase the records of a new event that is
// accepted at the given time.
func (l *Log) Censors(e *event.Event, acceptedAt time.Time) (selected bool) {
	if _, rules := l.rules.now(); rules[e.Account] != nil {
		_, selected = rules[e.Account].Selects(e, acceptedAt)
	}
	return selected
}

// censor erases in new records what must not be stored.
func (l *Log) censor(items []*item) {
	var m marks
	_, rules := l.rules.now()
	for _, it := range items {
		if r := rules[it.event.Account]; r != nil {
			m.see(&it.stored, r.Selection)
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
			it.retain(horizon{Payloads: it.made})
		} else if at := l.endedAt(&it.entry); !at.IsZero() && l.opts.agreed() && instant(at) <= l.expiry(account, l.opts.Now()).past.Payloads {
			it.eraseEvent() // it makes up for a record of a killed node, which would have lost its payload by now
		}
	}
}

// endedAt returns the time of an unmatched event, or of an end without an attempt. It is zero for other entries.
func (l *Log) endedAt(e *Entry) time.Time {
	switch {
	case l.opts.unmatched:
		return e.AcceptedAt
	case e.Attempt == nil && e.Status.Final():
		return e.NextAt
	}
	return time.Time{}
}

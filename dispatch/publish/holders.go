package publish

import (
	"slices"

	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/fsm/model"
)

// holder is one account's part of a request.
type holder struct {
	account string
	load
}

// holders splits a request by account. Bytes are divided evenly between the
// events.
func (s *proposal) holders() []holder {
	parts := partsOf(len(s.events), func(i int) string { return s.events[i].Event.Account })
	hs := make([]holder, len(parts))
	for i, p := range parts {
		hs[i] = holder{p.account, load{p.n, s.bytes * p.n / len(s.events)}}
	}
	return hs
}

// roomy returns nil, or why a request is refused now: this node has too many
// events in flight, or one of its accounts has its share of them, as in the
// pools of the Dispatcher.
//
// INV publish-queue-bounded: events accepted but not answered are bounded, and
// some room is left for accounts that have little in flight. Over a limit the
// whole request is refused.
func (p *Publisher) roomy(size load, hs []holder) error {
	why := ""
	if p.held.events+size.events > p.opts.MaxQueuedEvents || p.held.bytes+size.bytes > p.opts.MaxQueuedBytes {
		why = "this server has reached its limit of events in progress"
	}
	for _, h := range hs {
		own := p.of[h.account]
		if p.held.events > 0 && (h.events > flow.Room(own.events, p.held.events, p.opts.MaxQueuedEvents) ||
			h.bytes > flow.Room(own.bytes, p.held.bytes, p.opts.MaxQueuedBytes)) {
			why = "the account has reached its share of the events in progress on this server"
		}
	}
	if why == "" {
		return nil
	}
	e := model.Errorf(model.CodeLimit, "%s; retry shortly", why)
	e.RetryAfter = 1
	return e
}

// keep counts an accepted request.
func (p *Publisher) keep(size load, hs []holder) {
	p.held = load{p.held.events + size.events, p.held.bytes + size.bytes}
	for _, h := range hs {
		own := p.of[h.account]
		p.of[h.account] = load{own.events + h.events, own.bytes + h.bytes}
	}
	p.metrics.queued.Set(float64(p.held.events))
}

// release undoes keep.
func (p *Publisher) release(s *proposal) {
	p.held.sub(s)
	for _, h := range s.holders() {
		own := p.of[h.account]
		if own = (load{own.events - h.events, own.bytes - h.bytes}); own == (load{}) {
			delete(p.of, h.account)
			continue
		}
		p.of[h.account] = own
	}
	p.metrics.queued.Set(float64(p.held.events))
}

// overtakes reports whether a request that was just counted takes the express line: what is in progress fills a
// group, but neither the request does, nor the part of one of its accounts.
//
// INV publish-express: an account that has little in progress does not queue behind one that has much.
func (p *Publisher) overtakes(size load, hs []holder) bool {
	much := func(h holder) bool { return p.groupsIn(p.of[h.account]) > 0 }
	return p.groupsIn(p.held) > 0 && p.groupsIn(size) == 0 && !slices.ContainsFunc(hs, much)
}

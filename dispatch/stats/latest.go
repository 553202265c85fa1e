package stats

import (
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
)

// Webhook is a profile of an account, or all URLs that came with its events.
type Webhook struct{ Account, ProfileID string }

// Latest is how a webhook fared most recently.
type Latest struct {
	// Success is its last successful attempt; zero: none within Window.
	Success time.Time
	// Dead counts the deliveries that were given up within event.HealthWindow.
	Dead int
}

// Latest says how the webhooks of an account fared, or those of all for "": on this
// node, and on the others as far as the copies tell.
func (r *Recorder) Latest(account string) map[Webhook]Latest {
	now := r.opts.Now()
	first, recent := spanOf(now, Window).first, byMinute.period(now.Add(-event.HealthWindow))
	start := microsOf(byMinute.start(first))
	within := func(at micros) time.Time {
		if at < start {
			return time.Time{}
		}
		return at.time()
	}
	all := map[Webhook]Latest{}
	r.t.visit(account, func(h *held) {
		for _, p := range h.pairs {
			if newest, _ := p.cells[byMinute].next(); p.profile == ofAccount || newest.period < first {
				continue
			}
			var s sum
			for c := range p.cells[byMinute].since(recent) {
				if !timeline.Leads(byMinute.start(c.period), now) {
					s.add(c.figures)
				}
			}
			all[Webhook{h.name, p.profile}] = Latest{Success: within(p.marks.ok), Dead: int(s.at(atDead))}
		}
	})
	return all
}

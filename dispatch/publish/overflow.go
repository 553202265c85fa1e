package publish

import (
	"fmt"
	"math"
	"strconv"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
)

// maxPartsExcess is how many deliveries beyond its backlog limit an account may get from the parts of a
// request that began below it.
const maxPartsExcess = 8 * MaxTargets

// shares reports the pending deliveries of destinations. It is an outbox.Set.
type shares interface {
	PendingIn(account string, keys []outbox.LaneKey) (destinations int, pending []int)
}

// spill handles a request with an account that has reached the limit of its
// backlog: its own or, while the cluster is at its limit, its share of that.
// Only the destinations that have their share of the limit are then full. A
// request that also goes elsewhere, in whatever account, is accepted, and its
// deliveries to full destinations become dead letters at once. So is one that must be accepted.
//
// INV publish-destinations-independent: a destination that accepts nothing does
// not keep events from others.
//
// INV publish-parts-share-backlog: once a part of a request has deliveries, no
// backlog refuses the rest.
func (g *admission) spill(s *proposal, of shares, request *parts, must bool) error {
	full := map[outbox.LaneKey]bool{} // those of other accounts are not full
	var refusal error
	for _, p := range partsOf(len(s.events), func(i int) string { return s.events[i].Event.Account }) {
		own, share := g.shareOf(p.account)
		if excess := own - min(share, g.MaxAccountBacklog); excess < 0 || request.divided() && request.belowLimit[p.account] && excess < maxPartsExcess {
			continue
		}
		keys, targets := s.lanes(p.account)
		if len(keys) == 0 {
			continue
		}
		destinations, pending := of.PendingIn(p.account, keys)
		for i, is := range g.full(own, share, destinations, pending) {
			full[keys[i]] = is
		}
		if refusal == nil {
			refusal = g.refuseFull(targets, pending, own)
		}
	}
	if refusal == nil {
		return nil
	}
	if !must && !s.goesBeyond(full) {
		return refusal
	}
	for i := range s.events {
		e := &s.events[i]
		for j, t := range e.Targets {
			if full[laneOf(e.Event.Account, t)] && e.Queues(j) {
				e.Overflow = append(e.Overflow, j)
				s.overflow++
			}
		}
	}
	return nil
}

// belowLimit reports, for each account that has events in es, whether it is below its backlog limit.
func (g *admission) belowLimit(es []*event.Event) map[string]bool {
	below := map[string]bool{}
	for _, p := range partsOf(len(es), func(i int) string { return es[i].Account }) {
		own, share := g.shareOf(p.account)
		below[p.account] = own < min(share, g.MaxAccountBacklog)
	}
	return below
}

// goesBeyond reports whether the request has a delivery to a destination that
// is not full.
func (s *proposal) goesBeyond(full map[outbox.LaneKey]bool) bool {
	for i := range s.events {
		for j, t := range s.events[i].Targets {
			if s.events[i].Queues(j) && !full[laneOf(s.events[i].Event.Account, t)] {
				return true
			}
		}
	}
	return false
}

// lanes returns the destinations of the account's events, each with its first
// target. Dead letters from the start add to no backlog, and are left out.
func (s *proposal) lanes(account string) (keys []outbox.LaneKey, targets []outbox.Target) {
	known := map[outbox.LaneKey]bool{}
	for i := range s.events {
		if s.events[i].Event.Account != account {
			continue
		}
		for j, t := range s.events[i].Targets {
			if k := laneOf(account, t); !known[k] && s.events[i].Queues(j) {
				known[k] = true
				keys, targets = append(keys, k), append(targets, t)
			}
		}
	}
	return keys, targets
}

func laneOf(account string, t outbox.Target) outbox.LaneKey {
	return outbox.LaneKey{Partition: t.Partition, Account: account, Destination: t.Destination()}
}

// shareOf returns the pending deliveries of an account and its share of the
// limit of all; below that limit there is no bound. Whatever is pending beyond
// it reduces the shares, down to nothing where the reserve ends.
//
// INV publish-fair-backlog: within the reserve, no account below its share is
// refused because of others.
func (g *admission) shareOf(account string) (own, share int) {
	own, all := g.backlog.Backlog(account)
	if all < g.MaxBacklog {
		return own, math.MaxInt
	}
	return own, g.backlog.Share(g.MaxBacklog - backlogReserve*(all-g.MaxBacklog))
}

// full reports which destinations have their share, once the account has
// reached its own limit or its share of the limit of all. Shares are equal.
// What the account has beyond its own limit reduces them, so that it never
// reaches twice the limit, however many of its destinations fail.
func (g *admission) full(own, share, destinations int, pending []int) []bool {
	for _, n := range pending {
		if n == 0 {
			destinations++
		}
	}
	if own >= g.MaxAccountBacklog {
		share = min(share, 2*g.MaxAccountBacklog-own)
	}
	share = max(1, share/max(1, destinations))
	full := make([]bool, len(pending))
	for i, n := range pending {
		full[i] = n >= share
	}
	return full
}

// refuseFull names the destination with the most pending deliveries, and the
// remedy.
func (g *admission) refuseFull(targets []outbox.Target, pending []int, own int) error {
	most := 0
	for i, n := range pending {
		if n > pending[most] {
			most = i
		}
	}
	others := ""
	if n := len(targets) - 1; n > 0 {
		others = fmt.Sprintf(" (and %d others)", n)
	}
	limit := "the account's limit is " + strconv.Itoa(g.MaxAccountBacklog)
	if own < g.MaxAccountBacklog { // without the share, which would reveal the backlog of others
		limit = "the account has reached its share of what the service can hold"
	}
	return refuse(backlogWait, "%d deliveries are pending for %s%s, out of %d in the account, and %s: if the webhook is down, fix it or correct the URL; if the profile is paused or not enabled, resume or enable it",
		pending[most], nameOf(targets[most].Destination()), others, own, limit)
}

// overflowError is the reason given in dead letters that overflowed.
func (g *admission) overflowError() string {
	return fmt.Sprintf("too many deliveries were pending for this destination: it reached its share of the account's limit of %d", g.MaxAccountBacklog)
}

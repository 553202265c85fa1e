package publish

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// makeRoom applies the limits on dead letters and pending deliveries to a matched request. Neither refuses a notice,
// nor the rest of a request of which a part is stored. The former does not refuse repeated events either.
func (p *Publisher) makeRoom(s *proposal, request *parts) error {
	if len(s.events) == 0 {
		return nil
	}
	must := s.events[0].Event.Channel == event.ChannelOperator || request != nil && request.stored
	//mutant:dead-letters-unlimited
	if !must && p.opts.Groups.DeadLoad().Reaches(p.admission.DeadLetters) {
		for _, of := range partsOf(len(s.events), func(i int) string { return s.events[i].Event.Account }) {
			delivers := func(e outbox.AcceptedEvent) bool {
				return len(e.Targets) > 0 && e.Event.Account == of.account && (!e.Event.GivenID || !p.Repeats(&e.Event))
			}
			if err := p.refuseDead(of.account); err != nil && slices.ContainsFunc(s.events[of.first:], delivers) {
				if of.n < len(s.events) {
					err.Field = "/" + strconv.Itoa(s.at[of.first]) + "/accountId"
				}
				return err
			}
		}
	}
	return p.admission.spill(s, p.opts.Groups, request, must)
}

// refuseDead returns the refusal of an account that has its share of the dead letters, or nil. Those of disabled and
// deleted profiles count for half of the share at most, up to what one failing webhook can leave behind: the whole limit
// and a full backlog.
//
// INV publish-dead-letters-refuse: at the limit, only accounts that have their share are refused, and none because of a
// disabled profile.
func (p *Publisher) refuseDead(account string) *model.Error {
	limit := p.admission.DeadLetters
	room := p.opts.Groups.DeadRoom(account, limit)
	if !room.Own.Reaches(room.Share) {
		return nil
	}
	hoards := room.Own.Count >= limit.Count+2*int64(p.admission.MaxAccountBacklog)
	held, counted, largest := p.opts.Groups.DeadByDestination(account), outbox.Load{}, ""
	for _, to := range outbox.Largest(held, room.Share) {
		if id := outbox.ProfileOf(to); id != "" && !hoards {
			if profile, err := p.opts.Profile(account, id); err != nil || profile.Disabled {
				continue
			}
		}
		counted, largest = counted.Plus(held[to]), cmp.Or(largest, to)
		if counted.Reaches(room.Share.Over(2)) { // without the share, which would reveal the dead letters of others
			return refuse(backlogWait, "%s has %d dead letters, out of %d in the account, and the account has reached its share of what the service can keep: "+
				"repair the webhook and recover its events, disable its profile, or discard the dead letters", nameOf(largest), held[largest].Count, room.Own.Count)
		}
	}
	return nil
}

// nameOf returns the words for a destination in a refusal.
func nameOf(destination string) string {
	if id := outbox.ProfileOf(destination); id != "" {
		return "the webhook of profile " + strconv.Quote(id)
	}
	return "the webhook.url at " + outbox.OriginOf(destination)
}

// stopKeeping ends the collecting of the disabled profiles that an accepted request has added to, once their account has
// half of its share of the dead letters. After an error the next such request tries again.
//
// INV publish-kept-leaves-room: disabled profiles leave half of an account's share to its others.
func (p *Publisher) stopKeeping(ctx context.Context, s *proposal) {
	limit := p.admission.DeadLetters
	if !p.opts.Groups.DeadLoad().Reaches(limit.Over(2)) { // so no account has half of its share
		return
	}
	asked := map[[2]string]bool{}
	for i := range s.events {
		e := &s.events[i]
		for _, j := range e.Kept {
			k := [2]string{e.Event.Account, e.Targets[j].ProfileID}
			if asked[k] {
				continue
			}
			asked[k] = true
			if room := p.opts.Groups.DeadRoom(k[0], limit); !room.Own.Reaches(room.Share.Over(2)) {
				continue
			}
			if err := p.opts.StopKeeping(ctx, k[0], k[1]); err != nil {
				p.log.Debug("a disabled profile goes on collecting events", "account", model.AccountOf(k[0]), "profile", k[1], "error", err)
				return
			}
		}
	}
}

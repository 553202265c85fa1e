package query

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/fsm/model"
)

const (
	// MaxHealth is how many entries each list of Health has.
	MaxHealth = 200
	// maxAged is for how many webhooks Health reads how long their deliveries have waited.
	maxAged = 2000
	// healthFor is how long the health of all accounts is reused.
	healthFor = 2 * time.Second
)

// overall is the latest health of all accounts, which every page of every operator asks for.
type overall struct {
	mu       sync.Mutex
	health   event.Health
	switches uint64 // of the index that it was made with
}

// Health says what needs attention in an account, or in all for "". It asks no other
// node and needs no quorum. Its cost grows with the webhooks that have pending deliveries
// or figures, not with the accounts. The caller must not change the lists.
func (s *Service) Health(account string) (event.Health, error) {
	if account != "" {
		return s.health(account)
	}
	s.overall.mu.Lock()
	defer s.overall.mu.Unlock()
	// Pages show at once when a profile is disabled, enabled, paused, resumed or deleted, and changes of an account.
	if switches := s.o.Index.Snapshot().Switches() + s.o.PlainHTTP.Changes(); switches != s.overall.switches || s.o.Now().Sub(s.overall.health.At).Abs() >= healthFor {
		h, err := s.health("")
		if err != nil {
			return h, err
		}
		s.overall.health, s.overall.switches = h, switches
	}
	return s.overall.health, nil
}

func (s *Service) health(account string) (event.Health, error) {
	h := event.Health{At: s.o.Now().UTC()}
	s.addRefusals(&h, account)
	h.Unmatched = slices.DeleteFunc(s.o.Stats.Matching.Stopped(h.At, account), func(u event.Unmatching) bool { return s.account(u.Account).deleted })
	if len(h.Unmatched) > MaxHealth {
		h.Unmatched, h.Truncated = h.Unmatched[:MaxHealth], true
	}
	i := -1
	for _, c := range s.suspects(account) {
		// Of the many that are just busy, only those are looked up that may be listed.
		if (i < maxAged || troubles[c.rank] != event.TroubleBacklog) && s.deleted(c.Webhook) {
			continue
		}
		i++
		h.Pending += c.pending
		switch troubles[c.rank] {
		case event.TroubleFailing:
			h.Failing++
		case event.TroublePlainHTTP:
			h.PlainHTTP++
		case event.TroubleDegraded:
			h.Degraded++
		case event.TroubleDisabled:
			if c.halt.reason != "" {
				h.Disabled++
			}
		case event.TroubleBacklog, event.TroublePaused: // a backlog may be just busy: only its age tells
		}
		if len(h.Webhooks) == MaxHealth || i >= maxAged {
			h.Truncated = true
			continue
		}
		w, err := c.describe()
		if err != nil {
			return h, err
		}
		if w.Trouble != event.TroubleBacklog || s.overdue(w, h.At) {
			h.Webhooks = append(h.Webhooks, w)
		}
	}
	return h, nil
}

// CountMatches tells Health which of the events that this node has accepted have matched.
func (s *Service) CountMatches(es []*event.Event, receipts []event.Receipt) {
	s.o.Stats.Matching.Count(s.o.Now(), es, receipts)
}

// overdue reports whether deliveries have waited for longer than is usual.
func (s *Service) overdue(w event.WebhookHealth, now time.Time) bool {
	age := now.Sub(w.WaitingSince)
	if w.WaitingSince.IsZero() || age < event.BacklogAge {
		return false
	}
	p, err := s.o.Config.Profile(model.AccountOf(w.Account), w.ProfileID)
	return err != nil || !p.Pulls() || age >= event.PullBacklogAge
}

// troubles are in the order of the list. What belfry disabled comes first, what a person disabled last.
var troubles = []event.Trouble{event.TroubleDisabled, event.TroubleFailing, event.TroublePlainHTTP, event.TroubleDegraded, event.TroubleBacklog, event.TroublePaused, event.TroubleDisabled}

// suspect is a webhook that has pending deliveries, has failed lately, uses plain HTTP, or is disabled or paused.
type suspect struct {
	stats.Webhook
	latest  stats.Latest
	failing bool
	lost    bool // it has recent dead letters that are not known to be recovered
	pending int
	lane    outbox.LaneSurvey // its worst
	rank    int               // in troubles
	halt    halt
	account standing
	remedy  string // if it uses plain HTTP
}

// deadLetterCache reads the numbers of dead letters once for each account.
type deadLetterCache struct {
	s    *Service
	held map[string]map[string]outbox.Load // by account and destination
}

// hasUnrecovered reports false only if the recent dead letters of a webhook are known to be recovered or discarded.
func (c deadLetterCache) hasUnrecovered(w stats.Webhook) bool {
	if w.ProfileID == "" { // it stands for many destinations
		return true
	}
	if c.held[w.Account] == nil {
		c.held[w.Account] = c.s.o.Outbox.DeadByDestination(w.Account)
	}
	p := event.ProfileStats{ProfileID: w.ProfileID, DeadLetters: int(c.held[w.Account][profileLane(w.Account, w.ProfileID).Destination].Count)}
	err := c.s.subtractNamesakes(w.Account, &p)
	return err != nil || p.DeadLetters > 0
}

// suspects returns them worst first.
func (s *Service) suspects(account string) []*suspect {
	latest, found := s.o.Stats.Latest(account), map[stats.Webhook]*suspect{}
	dead := deadLetterCache{s, map[string]map[string]outbox.Load{}}
	for k, l := range latest {
		if l.Dead > 0 && dead.hasUnrecovered(k) {
			found[k] = &suspect{Webhook: k, latest: l, lost: true}
		}
	}
	of := func(k stats.Webhook) *suspect {
		if found[k] == nil {
			found[k] = &suspect{Webhook: k, latest: latest[k]}
		}
		return found[k]
	}
	for _, w := range s.failingWebhooks(account) {
		of(stats.Webhook{Account: w.Account, ProfileID: w.ProfileID}).failing = true
	}
	for l := range s.o.Outbox.Survey(account) {
		c := of(stats.Webhook{Account: l.Account, ProfileID: outbox.ProfileOf(l.Destination)})
		c.pending += l.Pending
		if l.Retrying && !c.lane.Retrying || l.Retrying == c.lane.Retrying && l.Pending > c.lane.Pending {
			c.lane = l
		}
	}
	for k, h := range s.halted(account) {
		of(k).halt = h
	}
	for _, w := range s.o.PlainHTTP.Profiles(account) {
		of(stats.Webhook{Account: w.Account, ProfileID: w.ProfileID}).remedy = w.Remedy
	}
	accounts := map[string]standing{}
	for k, c := range found {
		var known bool
		if c.account, known = accounts[k.Account]; !known {
			c.account = s.account(k.Account)
			accounts[k.Account] = c.account
		}
		if c.account.deleted || c.account.disabled && c.pending == 0 && c.halt.trouble == "" {
			delete(found, k)
		}
		c.rank = slices.Index(troubles, c.trouble())
		if c.halt.trouble == event.TroubleDisabled && c.halt.reason == "" {
			c.rank = len(troubles) - 1
		}
	}
	return slices.SortedFunc(maps.Values(found), func(a, b *suspect) int {
		if by := cmp.Or(a.rank-b.rank, b.pending+b.latest.Dead-a.pending-a.latest.Dead); by != 0 {
			return by
		}
		return cmp.Or(strings.Compare(a.Account, b.Account), strings.Compare(a.ProfileID, b.ProfileID))
	})
}

// deleted reports whether the figures or deliveries of a profile have outlived it.
func (s *Service) deleted(w stats.Webhook) bool {
	if w.ProfileID == "" {
		return false
	}
	_, err := s.o.Profile(w.Account, w.ProfileID)
	return model.CodeOf(err) == model.CodeNotFound
}

func (c *suspect) trouble() event.Trouble {
	switch {
	case c.halt.trouble != "":
		return c.halt.trouble
	case c.account.disabled:
		return event.TroublePaused
	case c.remedy != "":
		return event.TroublePlainHTTP
	case c.failing:
		return event.TroubleFailing
	case c.lane.Retrying, c.lost:
		return event.TroubleDegraded
	}
	return event.TroubleBacklog
}

// describe reads the oldest delivery, which may be on disk.
func (c *suspect) describe() (event.WebhookHealth, error) {
	w := event.WebhookHealth{
		Account: c.Account, ProfileID: c.ProfileID, Trouble: troubles[c.rank], Pending: c.pending, Dead: max(c.latest.Dead, c.halt.missed), LastSuccessAt: c.latest.Success,
		AccountDisabled: c.account.disabled, DisabledBy: c.halt.by, DisabledAt: c.halt.at, DisabledReason: c.halt.reason, KeptUntil: c.halt.keptUntil, Remedy: c.remedy,
	}
	if c.pending == 0 {
		return w, nil
	}
	d, ok, err := c.lane.Oldest()
	if ok {
		w.WaitingSince, w.Channel, w.Event = d.SeriesAt.UTC(), d.Event.Channel, d.Event.Name
	}
	return w, err
}

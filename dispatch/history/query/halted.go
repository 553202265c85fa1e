package query

import (
	"context"
	"iter"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/fsm/model"
)

// halt is why nothing is delivered to a profile; zero: it is neither disabled nor paused.
type halt struct {
	trouble    event.Trouble
	by, reason string
	at         time.Time
	keptUntil  time.Time
	missed     int // dead letters, if belfry has disabled it
}

// halted yields the disabled and the paused profiles of an account, or of all for "". They come
// from the config, so every node knows them, also after a restart.
func (s *Service) halted(account string) iter.Seq2[stats.Webhook, halt] {
	return func(yield func(stats.Webhook, halt) bool) {
		for owner, id := range s.o.Index.Snapshot().Halted(model.AccountOf(account)) {
			var a model.Account
			p, err := s.o.Config.Profile(owner, id)
			if err == nil {
				a, err = s.o.Account(owner)
			}
			if err != nil || !p.Halted() { // changed this moment
				continue
			}
			h := halt{trouble: event.TroublePaused}
			if p.Disabled {
				h.trouble, h.reason, h.keptUntil = event.TroubleDisabled, p.DisabledReason, p.KeptUntil
				h.by, h.at = p.Disabling()
			}
			if h.reason != "" {
				h.missed = s.o.Outbox.Missed(a.EventName(), id, p.CreatedAt).DeadLetters
			}
			if !yield(stats.Webhook{Account: a.EventName(), ProfileID: id}, h) {
				return
			}
		}
	}
}

// standing is what the config says of an account.
type standing struct{ disabled, deleted bool }

// account reads an account by its EventName.
func (s *Service) account(name string) standing {
	a, err := s.o.Account(model.AccountOf(name))
	if model.CodeOf(err) == model.CodeNotFound || err == nil && a.EventName() != name {
		return standing{deleted: true}
	}
	return standing{disabled: a.Disabled}
}

// Missed counts the events that a profile has missed, as outbox.Set.Missed does. It first waits up to a second for
// this node's replicas to catch up.
func (s *Service) Missed(account, profileID string, since time.Time) event.Missed {
	s.replicasCurrent(context.Background(), account, catchUpTime)
	return s.o.Outbox.Missed(account, profileID, since)
}

// haltNote says what becomes of an event that matches a profile; empty: it is delivered.
func haltNote(p *model.Profile) string {
	switch {
	case p.Paused:
		return "the endpoint is paused: the event stays pending until it is resumed"
	case !p.Disabled:
		return ""
	}
	return "the endpoint was disabled automatically: the event is kept as a dead letter, to be recovered when it is enabled"
}

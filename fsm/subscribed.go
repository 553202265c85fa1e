package fsm

import (
	"fmt"
	"strings"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// Counters say how many subscriptions use an own channel or name a declared event type. A
// referrer row for each name would make 28 million rows of 100,000 subscriptions to 280 types.
//
// INV fsm-catalogue-in-use: no subscription is on a channel, or names an event type, that was deleted,
// and no subscription's list of events is ever emptied.

const countUses = "uses"

// maxNamedTypes is how many event types an error names.
const maxNamedTypes = 10

// uses counts the subscriptions that name an event type, or with "" those of an own channel.
func (t *txn) uses(channel, event string) int { return counter(t.tx, countUses, key(channel, event)) }

// unnamed refuses to remove event types that subscriptions name.
func (t *txn) unnamed(channel string, events []string) error {
	var used []string
	for _, name := range events {
		if n := t.uses(channel, name); n > 0 {
			used = append(used, fmt.Sprintf("%s (%s)", name, counted(n, "subscription")))
		}
	}
	if len(used) == 0 {
		return nil
	}
	if more := len(used) - maxNamedTypes; more > 0 {
		used = append(used[:maxNamedTypes], fmt.Sprintf("and %s more", grouped(more)))
	}
	return model.Errorf(model.CodeInUse, "event types of channel %s are in use and cannot be removed: %s. Keep them with archived: true instead", channel, strings.Join(used, ", "))
}

// checkSubscribed validates a subscription against the catalogue as this transaction has it.
// What old names stays allowed; nil: s is new.
func (t *txn) checkSubscribed(s model.Subscription, old *model.Subscription) error {
	row, declared := channelAt(t.tx, s.Channel)
	ch, _ := model.BuiltInAt(t.level()).Channel(s.Channel)
	if row.Own {
		ch = model.Channel{Name: s.Channel, Own: true}
	}
	var v model.Violations
	model.ValidateSubscriptionOn(ch, row.Events, s, "", &v)
	if !declared || !v.Empty() {
		return v.Err()
	}
	closed := !t.head.AllowArchived
	if closed && row.Archived && old == nil {
		return model.Invalid("channel", "is archived and accepts no new subscriptions")
	}
	had := namedBy(old)
	for i, e := range s.Events {
		if _, isPattern := model.EventPrefix(e.Event); had[e.Event] || isPattern && ch.Own {
			continue
		}
		at := fmt.Sprintf("events[%d]", i)
		switch raw := t.tx.Bucket(bCluster).Get(key(kEventType, s.Channel, e.Event)); {
		case raw == nil && !ch.Has(e.Event):
			v.Add(at, "is not an event type of this channel")
		case closed && raw != nil && (row.Archived || rawMember(raw, "archived") != nil):
			v.Add(at, "%s is archived and accepts no new subscriptions", e.Event)
		}
	}
	return v.Err()
}

// recount moves the counters from one version of a subscription to another; nil: there is none.
func (t *txn) recount(channel string, old, now *model.Subscription) {
	row, declared := channelAt(t.tx, channel)
	if !declared && t.uses(channel, "") == 0 { // an earlier step may have deleted it
		return
	}
	had, has := namedBy(old), namedBy(now)
	move := func(event string) {
		k := key(channel, event)
		switch {
		case had[event] && !has[event] && t.uses(channel, event) > 0:
			t.bump(countUses, k, -1)
		case has[event] && !had[event] && (event == "" && row.Own || t.tx.Bucket(bCluster).Get(key(kEventType, channel, event)) != nil):
			t.bump(countUses, k, 1)
		}
		had[event] = has[event] // a name can come with several formats
	}
	move("")
	for _, s := range []*model.Subscription{old, now} {
		if s != nil {
			for _, e := range s.Events {
				move(e.Event)
			}
		}
	}
}

// namedBy is the set of a subscription's events, and of "" for its channel.
func namedBy(s *model.Subscription) map[string]bool {
	names := map[string]bool{}
	if s != nil {
		names[""] = true
		for _, e := range s.Events {
			names[e.Event] = true
		}
	}
	return names
}

// hasSubscriptions reports whether any account subscribes to a channel. It scans the accounts, because
// built-in channels have no counter.
func hasSubscriptions(tx *bbolt.Tx, channel string) bool {
	for account := range scan(tx, bAccount, nil) {
		for range subscriptions.all(tx, prefix(string(account), channel)) {
			return true
		}
	}
	return false
}

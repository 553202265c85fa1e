// Package room says how full the history, the backlog and the dead letters are, and discards dead letters.
package room

import (
	"cmp"
	"context"
	"math"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/query"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

const (
	// rateWindow is the period whose deliveries make today's rate.
	rateWindow = 24 * time.Hour
	// discardFor is how long one call of Discard starts further commands.
	discardFor = 2 * time.Second
)

// Room reads the parts of this node that the queries read. Unlike these, it names accounts by their ids.
type Room struct {
	// Parts need Account, Profile, Attempts, Outbox, Stats and Now.
	Parts *query.Options
	// DeadLimit is the limit on the dead letters of all accounts.
	DeadLimit outbox.Load
}

// HistoryFrom returns how far back this node's history of an account reaches, or that of every account for "".
func (r Room) HistoryFrom(account string) time.Time {
	a, _ := r.Parts.Account(cmp.Or(account, model.DefaultAccount)) // the default one is as old as the cluster
	from, name := a.CreatedAt, a.EventName()
	if account == "" {
		name = event.AnyAccount
	}
	for _, g := range r.Parts.Attempts.Gaps(name) {
		if g.Horizon() && g.To.After(from) {
			from = g.To
		}
	}
	return from.UTC()
}

// Fillers returns the destinations of an account, or of all for "", that fill the room for dead letters. There are
// none below half of the limit.
func (r Room) Fillers(account string) (all []event.Filler) {
	for _, f := range r.Parts.Outbox.DeadFillers(r.DeadLimit) {
		id := model.AccountOf(f.Account)
		if account != "" && id != account {
			continue
		}
		if a, err := r.Parts.Account(id); err == nil && a.EventName() == f.Account {
			all = append(all, r.filler(a, f))
		}
	}
	return all
}

func (r Room) filler(a model.Account, f outbox.Filler) event.Filler {
	out := event.Filler{
		Account: a.ID, AccountName: a.Name, ProfileID: outbox.ProfileOf(f.Destination), Origin: outbox.OriginOf(f.Destination), DeadLetters: f.Count, Bytes: f.Bytes,
		Remedy: "Repair the endpoint and recover its events, disable it, or discard its dead letters.",
	}
	if out.ProfileID == "" {
		out.Remedy = "Repair the host and replay its dead letters, stop posting events for it, or discard them."
	} else if p, err := r.Parts.Profile(f.Account, out.ProfileID); err == nil && p.Disabled {
		out.Remedy = "Repair and enable the endpoint and recover its events, or discard its dead letters."
	}
	return out
}

// Left returns the room of all accounts together.
func (r Room) Left() event.Room {
	o := r.Parts
	first, _ := o.Account(model.DefaultAccount)
	_, pending := o.Outbox.Backlog("")
	var accepted, finished int64
	for _, m := range o.Stats.Series(event.AnyAccount, "", rateWindow).Minutes {
		accepted, finished = accepted+m.Accepted, finished+m.Delivered+m.Dead+m.Dropped
	}
	// The statistics count a delivery when it ends. Pending ones may be older than the window.
	rate := float64(finished+min(accepted, int64(pending))) / max(time.Minute, min(rateWindow, o.Now().Sub(first.CreatedAt))).Seconds()
	dead, limit := o.Outbox.DeadLoad(), r.DeadLimit
	fit := limit.Count
	if dead.Bytes > 0 { // later ones are taken to be of the same size
		fit = min(fit, int64(float64(limit.Bytes)/float64(dead.Bytes)*float64(dead.Count)))
	}
	space := func(count, limit int64) event.Space {
		x := event.Space{Count: count, Limit: limit}
		if rate > 0 {
			x.LastsSeconds = new(math.Floor(float64(max(0, limit-count)) / rate))
		}
		return x
	}
	return event.Room{DeliveriesPerSecond: rate, Backlog: space(int64(pending), int64(o.MaxBacklog)), DeadLetters: space(dead.Count, fit)}
}

// Discard removes the dead letters of a profile, of an origin of events' own URLs, or else all of an account.
// Unless before is zero, later ones stay. more reports whether some may be left.
func (r Room) Discard(ctx context.Context, account, profileID, origin string, before time.Time) (n int, more bool, _ error) {
	a, err := r.Parts.Account(account)
	if err != nil {
		return 0, false, err
	}
	var destination string
	if profileID != "" || origin != "" {
		destination = outbox.Target{ProfileID: profileID, URL: origin}.Destination()
	}
	for began := time.Now(); ; {
		var removed int
		removed, more, err = r.Parts.Outbox.Discard(ctx, a.EventName(), destination, before, r.Parts.Now())
		n += removed
		if err != nil || !more || time.Since(began) >= discardFor {
			return n, more, err
		}
	}
}

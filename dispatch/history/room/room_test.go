package room

import (
	"strconv"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/query"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/fsm/model"
)

// cutLog has lost the oldest records of all accounts for room, unless at is zero.
type cutLog struct {
	query.Attempts
	at time.Time
}

func (l *cutLog) Gaps(string) []event.Gap {
	if l.at.IsZero() {
		return nil
	}
	return []event.Gap{{Reason: event.GapNoRoom, To: l.at}, {Reason: event.GapDamaged, From: l.at, To: l.at.Add(time.Minute)}}
}

func TestRoom(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 11, 23, 14, 0, 0, 0, time.UTC)
	groups := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
	o, founded := &query.Options{Outbox: groups.Set, Attempts: &cutLog{}, Now: func() time.Time { return now }}, now.Add(-1000*time.Second)
	o.Stats = stats.New(stats.Options{Now: o.Now})
	o.Profile = func(string, string) (model.Profile, error) { return model.Profile{}, nil }
	o.Account = func(id string) (model.Account, error) {
		return model.Account{ID: id, Meta: model.Meta{CreatedAt: founded}}, nil
	}
	o.MaxBacklog = 500
	r := Room{Parts: o, DeadLimit: outbox.Load{Count: 4 * outbox.MaxPurge, Bytes: 1 << 40}}
	kill := func(account, batch string, to outbox.Target, count int) {
		for i := range count {
			to.DeliveryID = account + batch + strconv.Itoa(i)
			groups.Must(0, &outbox.Accept{At: now, Events: []outbox.AcceptedEvent{{Event: event.Event{Account: account, ID: to.DeliveryID}, Targets: []outbox.Target{to}, Kept: []int{0}}}})
		}
	}
	if left := r.Left(); left.Backlog.LastsSeconds != nil || !r.HistoryFrom("").Equal(founded) {
		t.Errorf("a new cluster: %+v from %v", left, r.HistoryFrom(""))
	}
	o.Attempts = &cutLog{at: now}
	if from := r.HistoryFrom("shop"); !from.Equal(now) {
		t.Errorf("the history was cut at %v, and reaches back to %v", now, from)
	}

	kill("shop", "a", outbox.Target{ProfileID: "p"}, 2*outbox.MaxPurge-2)
	kill("bank", "a", outbox.Target{ProfileID: "p"}, 1)
	if got := r.Fillers(""); got != nil {
		t.Errorf("one below half: %+v", got)
	}
	kill("shop", "b", outbox.Target{ProfileID: "q"}, 1)
	if got := r.Fillers("shop"); len(got) != 1 || got[0].ProfileID != "p" || got[0].DeadLetters != 2*outbox.MaxPurge-2 || len(r.Fillers("")) != 1 || r.Fillers("bank") != nil {
		t.Errorf("at half: %+v, and bank sees %+v", got, r.Fillers("bank"))
	}

	for i := range 100 {
		id := "slow-" + strconv.Itoa(i)
		groups.Must(0, &outbox.Accept{At: now, Events: []outbox.AcceptedEvent{{Event: event.Event{Account: "slow", ID: id}, Targets: []outbox.Target{{DeliveryID: id, ProfileID: "p"}}}}})
	}
	o.Stats.Accepted("slow", 150)
	o.Stats.Deliveries("fast", "p", event.StatusDelivered, 1900)
	if left := r.Left(); left.DeliveriesPerSecond != 2 || *left.Backlog.LastsSeconds != 200 || *left.DeadLetters.LastsSeconds != outbox.MaxPurge {
		t.Errorf("at two a second: %+v", left)
	}
	r.DeadLimit.Bytes = o.Outbox.DeadLoad().Bytes
	if left := r.Left().DeadLetters; left.Limit != left.Count || *left.LastsSeconds != 0 {
		t.Errorf("at the limit on bytes: %+v", left)
	}

	for _, step := range []struct {
		profile, origin string
		before          time.Time
		want            int
	}{{before: now}, {origin: "https://a.example"}, {profile: "p", want: 2*outbox.MaxPurge - 2}, {want: 1}} {
		if got, more, err := r.Discard(t.Context(), "shop", step.profile, step.origin, step.before); got != step.want || more || err != nil {
			t.Errorf("%+v: discarded %d, more: %v, %v", step, got, more, err)
		}
	}
	if left := r.Left().DeadLetters; left.Count != 1 {
		t.Errorf("%d dead letters are left, want that of bank", left.Count)
	}
}

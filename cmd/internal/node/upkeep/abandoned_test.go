package upkeep

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// probed is an account whose profile "p" has a full room of dead letters, and what a test changes about it.
type probed struct {
	*deadGroup
	account  model.Account
	profile  model.Profile
	days     int
	began    time.Time
	unwanted string // the id of a delivery
	resent   []string
}

func (p *probed) ReadAccount(string) (model.Account, error) { return p.account, nil }

func (p *probed) Profile(_, _ string) (model.Profile, error) { return p.profile, nil }

func (p *probed) DeadLetters(_ context.Context, account string, f event.DeadFilter, before time.Time, limit int) (event.DeadPage, error) {
	page, err := p.groups.DeadLetters(account, f, before, limit)
	for i := range page.DeadLetters {
		if d := &page.DeadLetters[i]; d.DeliveryID == p.unwanted {
			d.Unwanted = event.ReasonUnsubscribed
		}
	}
	return page, err
}

func (p *probed) Replay(_ context.Context, _, deliveryID string) error {
	p.resent = append(p.resent, deliveryID)
	return nil
}

// answers records a request to the webhook that has succeeded, or left a dead letter.
func (p *probed) answers(ok bool) {
	var c outbox.OutageChange
	c.Signs = slices.Grow(c.Signs, 1)[:1]
	s := &c.Signs[0]
	s.Account, s.ProfileID, s.At, s.Reading.Elapsed = "acme", "p", time.Now(), time.Since(p.began).Truncate(time.Minute)+time.Minute
	if !ok {
		s.Kind = 4 // outage.Final
	}
	p.groups.Must(0, &outbox.Settle{At: time.Now(), Outages: c})
}

// A webhook fails once, and gets no further event. Each case changes something a minute before the five days are over.
func TestAbandonedProbe(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		change func(*probed)
		want   []string // in the next two hours
	}{
		"refused":          {func(*probed) {}, []string{"d3", "d3"}},
		"one is unwanted":  {func(p *probed) { p.unwanted = "d3" }, []string{"d2", "d2"}},
		"it failed lately": {func(p *probed) { time.AfterFunc(time.Minute, func() { p.answers(false) }) }, []string{"d3"}},
		"it has recovered": {func(p *probed) { p.answers(true) }, nil},
		"there is room": {func(p *probed) {
			p.groups.Must(0, &outbox.Revive{At: time.Now(), Account: "acme", IDs: []string{"d1"}})
		}, nil},
		"six days":         {func(p *probed) { p.days = 6 }, nil},
		"never":            {func(p *probed) { p.days = 0 }, nil},
		"paused":           {func(p *probed) { p.profile.Paused = true }, nil},
		"disabled":         {func(p *probed) { p.profile.Disabled = true }, nil},
		"polled":           {func(p *probed) { p.profile.Delivery = model.DeliveryPull }, nil},
		"account disabled": {func(p *probed) { p.account.Disabled = true }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				p := &probed{deadGroup: newDeadGroup(t, nil, noHistory), days: 5, began: time.Now()}
				p.die("acme", outbox.Target{ProfileID: "p"}, 3)
				p.answers(false)
				probe := AbandonedProbe{
					Outboxes: p.groups.Set, Letters: p, Accounts: p, DeadLimit: outbox.Load{Count: 3, Bytes: 1 << 30}, Now: time.Now, Logger: hclog.NewNullLogger(),
					Defaults: func() (model.ProfileDefaults, error) { return model.ProfileDefaults{DisableAfterDays: p.days}, nil },
				}
				run := func(d time.Duration) {
					ctx, cancel := context.WithTimeout(t.Context(), d)
					defer cancel()
					probe.Run(ctx)
				}
				run(5*24*time.Hour - time.Minute)
				if len(p.resent) != 0 {
					t.Fatalf("%v were resent before the five days were over", p.resent)
				}
				tc.change(p)
				run(150 * time.Minute)
				if !slices.Equal(p.resent, tc.want) {
					t.Errorf("resent %v, want %v", p.resent, tc.want)
				}
			})
		})
	}
}

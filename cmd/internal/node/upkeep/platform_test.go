package upkeep

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// twoPlatforms is a config in which the accounts "one" and "two" listen, and "acme" has profiles that are gone.
type twoPlatforms struct {
	model.View
	gone int
	at   time.Time
}

func (twoPlatforms) Index() uint64 { return 1 }

func (twoPlatforms) ReadAccount(id string) (model.Account, error) {
	return model.Account{ID: id, Name: "Acme Ltd"}, nil
}

func (c twoPlatforms) profile(id string) model.Profile {
	return model.Profile{Account: "acme", ID: id, URL: "https://user:secret@hooks.acme.example/secret?secret", Disabled: true, DisabledReason: model.ReasonGone, DisabledAt: c.at}
}

func (twoPlatforms) Subscriptions(string) iter.Seq[model.Subscription] {
	return slices.Values([]model.Subscription{
		{Account: "one", Channel: event.ChannelOperator, ID: "s", ProfileID: "hook", AllAccounts: true}, {Account: "two", Channel: event.ChannelOperator, ID: "s", AllAccounts: true},
	})
}

func (c twoPlatforms) Profiles(string) iter.Seq[model.Profile] {
	return func(yield func(model.Profile) bool) {
		for i := 0; i < c.gone && yield(c.profile(fmt.Sprint("p", i))); {
			i++
		}
	}
}

type platformAccounts struct{ twoPlatforms }

func (a platformAccounts) Profile(_, id string) (model.Profile, error) {
	if id == "deleted" {
		return model.Profile{}, model.Errorf(model.CodeNotFound, "no such profile")
	}
	return a.profile(id), nil
}

var deadLimit = outbox.Load{Count: 4000, Bytes: 1 << 30}

// listening gives every account but "deaf" a subscription.
func listening(account, _ string, _ model.SubscriptionFilter, _, _ int) (p model.Page[model.Subscription], _ error) {
	if account != "deaf" {
		p.Total = 1
	}
	return p, nil
}

// look publishes all that is due, and has the event groups remove it.
func (p *Platform) look(t *testing.T, o *owners) {
	t.Helper()
	for range 2 {
		if err := errors.Join(p.tellOwners(t.Context(), o), p.publishDue(t.Context())); err != nil {
			t.Fatal(err)
		}
		o.wait()
	}
}

func noHistory(context.Context, string, string) (event.Record, error) {
	return event.Record{}, model.Errorf(model.CodeNotFound, "no such event")
}

// choosyPublisher takes one batch at a time, and none for the account that is full.
type choosyPublisher struct {
	mu    sync.Mutex
	full  string
	taken map[string][]*event.Event // by account
}

func (p *choosyPublisher) PublishInParts(_ context.Context, es []*event.Event) ([]event.Receipt, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch account := es[0].Account; {
	case account == p.full:
		return nil, model.Errorf(model.CodeLimit, "full")
	case len(es) > platformBatch:
		return nil, model.Errorf(model.CodeTooLarge, "too many deliveries")
	default:
		p.taken[account] = append(p.taken[account], es...)
		return nil, nil
	}
}

// INV node-platform-loses-nothing and node-platform-no-event-data, for the notices that come from the configuration.
func TestPlatform_disabledAndCertificates(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		config, x := twoPlatforms{gone: platformBatch + 1, at: time.Now()}, index.New()
		x.Restored(config)
		p := NewPlatform(PlatformOptions{
			Outboxes: outbox.Single(dispatchtest.OpenOutbox(t), nil), Index: x, Accounts: platformAccounts{config}, Account: config.ReadAccount, Subscriptions: listening, DeadLimit: deadLimit,
			Expiry: &Expiry{Config: certified{fakeCertificates{ends: map[string][]time.Time{"acme": {time.Now().Add(7 * 24 * time.Hour)}}}}, IdempotencyWindow: 24 * time.Hour},
			Now:    time.Now, Logger: hclog.NewNullLogger(),
		})
		to := &choosyPublisher{full: "one", taken: map[string][]*event.Event{}}
		recorded := false
		p.Connect(to, func(ctx context.Context, account, id string) (event.Record, error) {
			if recorded {
				return event.Record{}, nil
			}
			return noHistory(ctx, account, id)
		})
		term := func(d time.Duration) {
			ctx, cancel := context.WithTimeout(t.Context(), d)
			defer cancel()
			if err := p.Run(ctx, 1); err != nil {
				t.Fatal(err)
			}
		}
		want := config.gone + 2 // a client certificate and an authority
		term(90 * time.Second)
		if len(to.taken["one"]) != 0 || len(to.taken["two"]) != want {
			t.Fatalf("the accounts have %d and %d notices, want 0 and %d", len(to.taken["one"]), len(to.taken["two"]), want)
		}
		if own := to.taken["acme"]; len(own) != want || string(own[0].Payload) != `{"profileId":"p0","reason":"the webhook answered 410 Gone"}` {
			t.Fatalf("acme has %d notices of its own, want %d; the first is %s", len(own), want, own[0].Payload)
		}
		to.full = ""
		term(2 * time.Second)
		recorded = true
		term(2 * time.Second)
		if len(to.taken["one"]) != want || len(to.taken["acme"]) != 2*want {
			t.Errorf("%d and %d notices, though the history has the first %d", len(to.taken["one"]), len(to.taken["acme"]), want)
		}
		for account, es := range to.taken {
			payloads := map[string]string{} // by id
			for _, e := range es {
				if before, repeated := payloads[e.ID]; repeated && before != string(e.Payload) || strings.Contains(string(e.Payload), "secret") {
					t.Errorf("%s after %s", e.Payload, before)
				}
				payloads[e.ID] = string(e.Payload)
			}
			if len(payloads) != want {
				t.Errorf("%s has %d different notices, want %d", account, len(payloads), want)
			}
		}
		for _, name := range []string{event.NoticeFailing, event.NoticeRecovered, event.NoticeDisabled, event.NoticeCertificate, event.NoticeFilling} {
			if got := string(p.Sample("one", "hook", name)); !strings.Contains(got, `"event":"`+name) || !strings.Contains(got, `"accountId":"belfry-test-`) || p.Sample("one", "other", name) != nil {
				t.Errorf("the sample of %s is %s", name, got)
			}
		}
		for i, want := range map[int]string{
			0:           `{"accountId":"acme","accountName":"Acme Ltd","at":"2000-01-01T00:00:00Z","event":"profile.disabled","host":"hooks.acme.example","profileId":"p0","reason":"the webhook answered 410 Gone"}`,
			config.gone: `{"accountId":"acme","accountName":"Acme Ltd","certificateId":"c0","days":7,"event":"certificate.expiring","validUntil":"2000-01-08T00:00:00Z"}`,
		} {
			if got := string(to.taken["one"][i].Payload); got != want {
				t.Errorf("got  %s\nwant %s", got, want)
			}
		}
	})
}

// INV node-platform-loses-nothing: a notice stays in its event group until the last listener has it.
func TestPlatform_outages(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		config, x := twoPlatforms{}, index.New()
		groups := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
		p := NewPlatform(PlatformOptions{
			Outboxes: groups.Set, Index: x, Accounts: platformAccounts{config}, Account: config.ReadAccount, Subscriptions: listening, DeadLimit: deadLimit,
			Expiry: &Expiry{Config: certified{}}, Now: time.Now, Logger: hclog.NewNullLogger(),
		})
		to := &choosyPublisher{full: "one", taken: map[string][]*event.Event{}}
		p.Connect(to, noHistory)
		go func() { _ = p.Run(t.Context(), 1) }()
		after := func(d time.Duration, one, two int, pending uint64) {
			t.Helper()
			time.Sleep(d)
			synctest.Wait()
			if waiting, _ := p.backlog(); len(to.taken["one"]) != one || len(to.taken["two"]) != two || waiting != pending {
				t.Fatalf("the accounts have %d and %d notices and %d wait, want %d, %d and %d", len(to.taken["one"]), len(to.taken["two"]), waiting, one, two, pending)
			}
		}

		const failing, deadLetter = platformBatch + 1, 4 // outage.Final, which only package dispatch can name
		var c outbox.OutageChange
		c.Signs = slices.Grow(c.Signs, failing+1)[:failing+1]
		for i := range c.Signs {
			s := &c.Signs[i]
			s.Account, s.ProfileID, s.Kind, s.At = "acme", fmt.Sprint("p", i), deadLetter, time.Now()
			s.Outcome, s.StatusCode, s.ErrorClass = "temporary", 500, "status"
		}
		c.Signs[failing].ProfileID = "deleted"
		groups.Must(0, &outbox.Settle{At: time.Now(), Outages: c})
		after(time.Minute, 0, 0, 0) // nobody listens yet
		x.Restored(config)
		after(time.Minute, 0, failing, failing+1)
		to.mu.Lock()
		to.full = ""
		to.mu.Unlock()
		after(forgetInterval, failing, failing, 0)
		if _, _, kept := groups.Outage(outbox.OutageKey{Account: "acme", ProfileID: "deleted"}); kept {
			t.Error("the failures of a deleted profile are kept")
		}
		const want = `{"accountId":"acme","accountName":"Acme Ltd","at":"2000-01-01T00:00:00Z","errorClass":"status","event":"destination.failing","failingSince":"2000-01-01T00:00:00Z",` +
			`"host":"hooks.acme.example","outcome":"temporary","profileId":"p0","reason":"the server returned 500","statusCode":500}`
		if got := string(to.taken["one"][0].Payload); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	})
}

// Accounts are told though no platform listens. One that is refused loses nothing, and holds up no other.
func TestPlatform_accounts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		groups := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
		now, o := time.Now(), newOwners()
		p := NewPlatform(PlatformOptions{
			Outboxes: groups.Set, Index: index.New(), Accounts: platformAccounts{}, Subscriptions: listening, DeadLimit: deadLimit, Expiry: &Expiry{Config: certified{}},
			Now: func() time.Time { return now }, Logger: hclog.NewNullLogger(),
		})
		to := &choosyPublisher{full: "full", taken: map[string][]*event.Event{}}
		p.Connect(to, func(_ context.Context, _, id string) (event.Record, error) {
			return event.Record{Event: event.Event{ID: id, Erased: id == "erased"}, Deliveries: []event.Delivery{{DeliveryID: "d", URL: "https://own/x"}}}, nil
		})
		look := func() {
			p.forgot = time.Time{}
			p.look(t, o)
		}
		now = now.Add(hostExpiry)
		for _, of := range [][3]string{{"full", "p"}, {"acme", "deleted"}, {"acme", "p"}, {"acme", "", "e"}, {"acme", "", "erased"}} {
			var c outbox.OutageChange
			c.Signs = slices.Grow(c.Signs, 1)[:1]
			s := &c.Signs[0]
			s.Account, s.ProfileID, s.Host, s.Delivery.EventID, s.Delivery.DeliveryID = of[0], of[1], of[2], of[2], "d"
			s.Kind, s.At, s.Outcome, s.StatusCode = 4, time.Now(), "temporary", 500 // outage.Final
			groups.Must(0, &outbox.Settle{At: now, Outages: c})
			look()
		}
		var got []string
		for _, e := range to.taken["acme"] {
			got = append(got, string(e.Payload))
		}
		const at, why = `"at":"2000-01-01T00:00:00Z",`, `"error":"the server returned 500",`
		want := []string{
			`{` + at + why + `"outcome":"temporary","profileId":"p","statusCode":500}`,
			`{"acceptedAt":"0001-01-01T00:00:00Z",` + at + `"deliveryId":"d",` + why + `"eventId":"e","outcome":"temporary","statusCode":500,"url":"https://own/x"}`,
			`{` + at + why + `"outcome":"temporary","statusCode":500,"url":""}`,
		}
		if !slices.Equal(got, want) || len(to.taken["full"]) != 0 {
			t.Errorf("got %s", got)
		}
		to.full = ""
		look()
		if pending, _ := p.backlog(); len(to.taken["full"]) != 1 || len(to.taken["acme"]) != len(want) || pending != 0 {
			t.Errorf("the accounts have %d and %d notices, and %d wait", len(to.taken["full"]), len(to.taken["acme"]), pending)
		}
		for _, runs := range []int{4, 2} { // hosts are forgotten
			groups.Outages(0, func(l *outbox.OutageLedger) {
				if len(l.Subjects()) != runs {
					t.Errorf("the runs are %v, want %d", l.Subjects(), runs)
				}
			})
			now = now.Add(1)
			look()
		}
	})
}

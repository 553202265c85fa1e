package upkeep

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
)

// deadGroup is an event group in which deliveries die, with the duty that reports them.
type deadGroup struct {
	*Platform
	groups *dispatchtest.Groups
	died   int
}

func newDeadGroup(t *testing.T, to Publisher, history History) *deadGroup {
	t.Helper()
	groups := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
	p := NewPlatform(PlatformOptions{
		Outboxes: groups.Set, Index: index.New(), Accounts: platformAccounts{}, Subscriptions: listening, DeadLimit: deadLimit, Expiry: &Expiry{Config: certified{}},
		Now: time.Now, Logger: hclog.NewNullLogger(),
	})
	p.Connect(to, history)
	return &deadGroup{Platform: p, groups: groups}
}

// die makes n dead letters for a target. Their events and deliveries are numbered from 1.
func (m *deadGroup) die(account string, to outbox.Target, n int) {
	c := &outbox.Accept{At: time.Now(), OverflowError: "too many"}
	for range n {
		m.died++
		to.DeliveryID = fmt.Sprint("d", m.died)
		e := event.Event{Account: account, ID: fmt.Sprint("e", m.died), Channel: "SMS", Name: "CLICK", Payload: []byte(`{}`)}
		c.Events = append(c.Events, outbox.AcceptedEvent{Event: e, Targets: []outbox.Target{to}, Overflow: []int{0}})
	}
	m.groups.Must(0, c)
}

// INV node-platform-loses-nothing: each leader publishes some of the notices, and cannot have them removed.
func TestPlatform_deathsOverTerms(t *testing.T) {
	t.Parallel()
	to := &choosyPublisher{taken: map[string][]*event.Event{}}
	m := newDeadGroup(t, to, noHistory)
	for range 3 {
		m.die("acme", outbox.Target{ProfileID: "p"}, 250)
		m.die("deaf", outbox.Target{ProfileID: "p"}, 250)
		o := newOwners()
		if err := m.tellOwners(t.Context(), o); err != nil {
			t.Fatal(err)
		}
		o.wait()
	}
	o := newOwners()
	m.look(t, o)
	m.look(t, o)
	counts, sum := map[string]int{}, 0
	for _, e := range to.taken["acme"] {
		n := struct{ Count int }{1}
		if err := json.Unmarshal(e.Payload, &n); err != nil {
			t.Fatal(err)
		}
		if counts[e.ID] == 0 {
			counts[e.ID], sum = n.Count, sum+n.Count
		}
		if counts[e.ID] != n.Count {
			t.Errorf("%s is repeated as %s, not with the count %d", e.ID, e.Payload, counts[e.ID])
		}
	}
	if pending, _ := m.backlog(); sum != 750 || pending != 0 || len(o.told) != 0 || len(to.taken["deaf"]) != 0 {
		t.Errorf("%d dead letters were reported, and %d to an account that does not listen; %d notices wait", sum, len(to.taken["deaf"]), pending)
	}
}

// A notice has what is left of its dead letter.
func TestPlatform_deadNotice(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const url = "https://own/x?token=k51c9"
		to := &choosyPublisher{taken: map[string][]*event.Event{}}
		m := newDeadGroup(t, to, func(ctx context.Context, account, id string) (event.Record, error) {
			if id == "e6" {
				return noHistory(ctx, account, id)
			}
			e := event.Event{ID: id, Channel: "SMS", Name: "CLICK", Erased: id == "e5"}
			return event.Record{Event: e, AcceptedAt: time.Now().UTC(), Deliveries: []event.Delivery{{DeliveryID: "d" + id[1:], URL: url}}}, nil
		})
		m.die("acme", outbox.Target{ProfileID: "p", SubscriptionIDs: []string{"s"}}, 1)
		m.die("acme", outbox.Target{URL: url}, 5)
		m.groups.Hide(func(e *event.Event, _ time.Time) (bool, error) { return e.ID == "e3", nil })
		m.groups.Must(0, &outbox.Erase{At: time.Now(), IDs: []string{"d4", "d5", "d6"}})
		m.look(t, newOwners())
		const form = `{"acceptedAt":%q,"attempts":0,"channel":%q,"deliveryId":"d%d","error":%q,"event":%q,"eventId":"e%[3]d","outcome":"overflow",%[6]s}`
		const day, own = "2000-01-01T00:00:00", `"statusCode":0,"subscriptionIds":null,"url":`
		want := []string{
			fmt.Sprintf(form, day+"Z", "SMS", 1, "too many", "CLICK", `"profileId":"p","statusCode":0,"subscriptionIds":["s"]`),
			fmt.Sprintf(form, day+".000000001Z", "SMS", 2, "too many", "CLICK", own+`"https://own/x?token=********"`),
			fmt.Sprintf(form, day+".000000002Z", "SMS", 3, "", "CLICK", own+`""`),                   // it is being erased
			fmt.Sprintf(form, day+"Z", "SMS", 4, "", "CLICK", own+`"https://own/x?token=********"`), // only the history has it
			fmt.Sprintf(form, day+"Z", "SMS", 5, "", "CLICK", own+`""`),                             // it was erased
			fmt.Sprintf(form, "0001-01-01T00:00:00Z", "", 6, "", "", own+`""`),
		}
		if got := payloads(to.taken["acme"]); !slices.Equal(got, want) {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	})
}

// From half the limit, the account and the platform are told once a day which endpoint fills it.
func TestPlatform_filling(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		to := &choosyPublisher{taken: map[string][]*event.Event{}}
		m, o := newDeadGroup(t, to, noHistory), newOwners()
		m.opts.Account, m.opts.DeadLimit.Count = twoPlatforms{}.ReadAccount, 20
		m.opts.Index.Restored(twoPlatforms{})
		after := func(d time.Duration, account string) []*event.Event {
			time.Sleep(d)
			m.look(t, o)
			return slices.DeleteFunc(slices.Clone(to.taken[account]), func(e *event.Event) bool { return e.Name != event.NoticeFilling })
		}
		m.die("acme", outbox.Target{ProfileID: "deleted"}, 5)
		m.die("own", outbox.Target{URL: "https://user:secret@own.example/secret"}, 3)
		m.die("own", outbox.Target{ProfileID: "p"}, 1)
		if got := after(0, "one"); len(got) != 0 {
			t.Fatalf("below half the limit: %s", payloads(got))
		}
		m.die("own", outbox.Target{URL: "https://own.example/other"}, 1)
		const remedy = `"remedy":"` + event.RemedyFilling + `"`
		for account, want := range map[string][]string{
			"acme": {`{"bytes":2570,"deadLetters":5,"profileId":"deleted",` + remedy + `}`},
			"own":  {`{"bytes":2056,"deadLetters":4,` + remedy + `,"url":"https://own.example"}`},
			"one": {
				`{"accountId":"acme","accountName":"Acme Ltd","bytes":2570,"deadLetters":5,"event":"deadletters.filling","profileId":"deleted",` + remedy + `}`,
				`{"accountId":"own","accountName":"Acme Ltd","bytes":2056,"deadLetters":4,"event":"deadletters.filling",` + remedy + `}`,
			},
		} {
			if got := payloads(after(fillingInterval, account)); !slices.Equal(got, want) {
				t.Errorf("%s has got %s\nwant %s", account, got, want)
			}
		}
		o = newOwners() // another leader
		after(time.Hour, "acme")
		if got := after(fillingPeriod, "acme"); len(got) != 3 || got[0].ID != got[1].ID || got[1].ID == got[2].ID {
			t.Errorf("got %s, want a repeat and the notice of the next day", payloads(got))
		}
	})
}

func payloads(es []*event.Event) (all []string) {
	for _, e := range es {
		all = append(all, string(e.Payload))
	}
	return all
}

// slowPublisher takes five seconds for an account that is not "quick", and tells the accounts that it has served.
type slowPublisher chan string

func (p slowPublisher) PublishInParts(_ context.Context, es []*event.Event) ([]event.Receipt, error) {
	if es[0].Account != "quick" {
		time.Sleep(5 * time.Second)
	}
	p <- es[0].Account
	return nil, nil
}

// INV node-notices-by-account, up to maxOwners.
func TestPlatform_slowAccounts(t *testing.T) {
	t.Parallel()
	for slow, waits := range map[int]bool{maxOwners - 1: false, maxOwners: true} {
		synctest.Test(t, func(t *testing.T) {
			to := make(slowPublisher, slow+1)
			m := newDeadGroup(t, to, noHistory)
			for i := range slow {
				m.die(fmt.Sprint("slow", i), outbox.Target{ProfileID: "p"}, 1)
			}
			go func() { _ = m.Run(t.Context(), 1) }()
			synctest.Wait()
			m.die("quick", outbox.Target{ProfileID: "p"}, 1)
			if first := <-to; (first != "quick") != waits {
				t.Errorf("beside %d slow accounts, %s is served first", slow, first)
			}
			time.Sleep(time.Minute)
			if pending, _ := m.backlog(); len(to) != slow || pending != 0 {
				t.Errorf("%d more were served, want %d; %d notices wait", len(to), slow, pending)
			}
		})
	}
}

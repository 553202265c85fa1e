package outbox

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/fsm/model"
)

func TestOutages_command(t *testing.T) {
	t.Parallel()
	at := time.Unix(1, 0).UTC()
	subject := OutageSubject{Key: outage.Key{Account: "a", ProfileID: "p"}, Created: 7}
	c := &Settle{
		At: at, Settlements: []Settlement{{DeliveryID: "d", Status: event.StatusDelivered}},
		Outages: OutageChange{
			Signs:  []outage.Observation{{Subject: subject, Kind: outage.Retry, At: at, Failure: outage.Failure{Outcome: "o", StatusCode: 5, ErrorClass: "e"}, Settlement: 1}},
			Forget: []OutageSubject{subject}, Report: true, Told: 9,
		},
	}
	const golden = "0216020001016400000200ffdb8ff9ce030000010161017007030200016f050165010101610170070109"
	if got := hex.EncodeToString(Encode(c)); got != golden {
		t.Errorf("encoded as %s", got)
	}
	for _, c.Bundles = range [][]Bundle{nil, {{WebhookID: "w", Members: []Member{{DeliveryID: "d"}}}}} {
		got, err := Decode(Encode(c))
		if diff := cmp.Diff(Command(c), got); diff != "" || err != nil {
			t.Errorf("decoded: %v\n%s", err, diff)
		}
	}
	deaths := &Settle{At: at, Settlements: c.Settlements, Outages: OutageChange{
		Deaths:     []outage.SettledDeath{{Death: outage.DeathOf(&event.Event{Account: "a", ID: "e"}, "d", "p", 3, &event.Failure{Outcome: "o", StatusCode: 5})}},
		DeathsTold: []DeathsTold{{Account: "a", Number: 9}},
	}}
	if got := hex.EncodeToString(Encode(deaths)); got != "0216020001016400000200ffdb8ff9ce0300000000040001016101700165016403016f05000001016109" {
		t.Errorf("deaths are encoded as %s", got)
	}
	if stamp, ok := Stamp(Encode(c)); !ok || !stamp.Equal(at) {
		t.Errorf("stamped %v", stamp)
	}
	c.Outages.Signs[0].Settlement = 2
	if _, err := Decode(Encode(c)); err == nil {
		t.Error("an observation of a settlement that the command lacks is decoded")
	}
}

// An observation counts with its settlement: at level 4, from the owner, and once. So does a death, at level 6.
// What they leave survives crashes, failed flushes and snapshots.
func TestOutages_model(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3) {
		failing, flushes := true, 0
		o := Options{Path: filepath.Join(t.TempDir(), "outbox.db"), Hooks: Hooks{BeforeCommit: func() error {
			if flushes++; failing && flushes%2 == 0 {
				return errors.New("the disk is full")
			}
			return nil
		}}}
		m, want := &meter{t: t, r: rand.New(rand.NewPCG(seed, 0)), s: openTest(t, o), now: testEpoch}, outage.New()
		m.apply(&Raise{Level: model.LevelThree})
		for i := range 450 {
			if i == 20 {
				m.apply(&Raise{Level: model.LevelFour})
			}
			if i == 150 {
				m.apply(&Raise{Level: model.LevelFive})
				want.Level = model.LevelFive
			}
			if i == 300 {
				m.apply(&Raise{Level: model.LevelSix})
				want.Level = model.LevelSix
			}
			m.now = m.now.Add(time.Second)
			id, epoch := fmt.Sprint("d", i), m.r.Uint64N(5)/4
			m.apply(&Accept{At: m.now, Events: []AcceptedEvent{{Event: given(id), ForgetAt: m.now, Targets: []Target{{DeliveryID: id, ProfileID: "p"}}}}})
			seen := outage.Observation{Kind: []outage.Kind{outage.Success, outage.Final}[m.r.IntN(2)], At: m.now, Settlement: 1}
			seen.Account, seen.ProfileID = "acme", fmt.Sprint(m.r.IntN(5))
			c := &Settle{At: m.now, Settlements: []Settlement{{DeliveryID: id, Status: event.StatusDelivered, Attempt: 1, Epoch: epoch}}}
			c.Outages = OutageChange{Signs: []outage.Observation{seen}, Report: true, Told: want.Backlog().Last * m.r.Uint64N(10) / 9}
			if i >= 150 {
				c.Outages.ToAccounts = i%3 == 0
				c.Outages.Signs[0].Reading = outage.Reading{Tenure: m.r.Uint64N(2), Elapsed: time.Duration(i) * outage.Tick}
			}
			if i >= 250 {
				addDeaths(m, want, c)
			}
			for try := range 2 {
				m.apply(c)
				if i >= 20 {
					want.Apply(&c.Outages, m.now, func(int) bool { return epoch == 0 && try == 0 })
				}
			}
			switch m.r.IntN(15) {
			case 0, 1:
				_ = m.s.Flush() // every other one fails
			case 2:
				m.s.crash()
				m.s = openTest(t, o)
				m.s.ApplyBatch(m.log)
			}
			sameOutages(t, want, m.s)
		}
		failing = false
		replica, restored := openTest(t, Options{}), openTest(t, Options{})
		replica.ApplyBatch(m.log)
		if err := restored.Restore(io.NopCloser(bytes.NewReader(snapshotOf(t, m.s)))); err != nil || want.Backlog().Last == 0 || want.Deaths.Waiting() == 0 {
			t.Fatal(err, want.Backlog())
		}
		sameDigest(t, m.s, replica)
		sameOutages(t, want, restored)
	}
}

// addDeaths accepts an event with two deliveries that may be dead from the start, and makes a death of c's settlement.
func addDeaths(m *meter, want *OutageLedger, c *Settle) {
	s := &c.Settlements[0]
	id := "born" + s.DeliveryID
	e := AcceptedEvent{Event: given(id), ForgetAt: m.now, Targets: []Target{{DeliveryID: id, ProfileID: "full"}, {DeliveryID: id + "k", ProfileID: "off"}}, Overflow: []int{0}, Kept: []int{1}}
	if m.r.IntN(3) == 0 {
		e.Event.Channel = event.ChannelOperator
	} else if want.Level == model.LevelSix {
		want.Died(new(outage.DeathOf(&e.Event, id, "full", 0, &event.Failure{Outcome: OutcomeOverflow})))
	}
	m.apply(&Accept{At: m.now, Events: []AcceptedEvent{e}, OverflowError: "full"})

	s.Status, s.Failure = event.StatusDead, event.Failure{Outcome: "temporary", StatusCode: 500}
	c.Outages.Deaths = []outage.SettledDeath{{Death: outage.DeathOf(&e.Event, s.DeliveryID, "p", 1, &s.Failure)}}
	if told := want.Deaths.Reported()["acme"]; len(told) > 0 && m.r.IntN(4) == 0 {
		c.Outages.DeathsTold = []DeathsTold{{Account: "acme", Number: told[m.r.IntN(len(told))].Number}}
	}
}

func sameOutages(t *testing.T, want *OutageLedger, s *Store) {
	t.Helper()
	describe := func(l *OutageLedger) (lines []any) {
		for i := range 5 {
			run, _ := l.Run(outage.Key{Account: "acme", ProfileID: fmt.Sprint(i)})
			lines = append(lines, run)
		}
		for _, n := range append(l.Notices(0, outage.MaxNotices), l.Accounts.Notices(0, outage.MaxNotices)...) {
			lines = append(lines, n)
		}
		return append(lines, l.Backlog(), l.Accounts.Backlog(), l.Deaths.Reported(), l.Deaths.Waiting())
	}
	Single(s, nil).Outages(0, func(got *OutageLedger) {
		if diff := cmp.Diff(describe(want), describe(got), cmp.AllowUnexported(outage.Run{}, DeathNotice{})); diff != "" {
			t.Fatalf("outages (-want +got):\n%s", diff)
		}
	})
}

package outbox

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/raft"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// meter applies random commands, and counts what their answers say.
type meter struct {
	t       *testing.T
	r       *rand.Rand
	s       *Store
	log     []*raft.Log
	now     time.Time
	pending map[string]string // the accounts of deliveries
	tally   uint64
	want    map[string][]event.UsageDay
}

var metered = []string{"acme", "bank"}

func (m *meter) apply(c Command) []byte {
	m.log = append(m.log, &raft.Log{Index: uint64(len(m.log) + 1), Type: raft.LogCommand, Data: Encode(c)})
	answer, ok := m.s.Apply(m.log[len(m.log)-1]).([]byte)
	if !ok {
		m.t.Fatalf("%+v is refused", c)
	}
	return answer
}

func (m *meter) count(account string, u event.UsageDay) {
	days, today := m.want[account], m.now.Truncate(24*time.Hour)
	if len(days) == 0 || !days[len(days)-1].Day.Equal(today) {
		days = append(days, event.UsageDay{Day: today, Account: account})
	}
	days[len(days)-1].Add(u)
	m.want[account] = days
}

func (m *meter) accept(account string) {
	id := fmt.Sprint("d", len(m.log))
	e := AcceptedEvent{Event: given(fmt.Sprint(m.r.IntN(40))), ForgetAt: m.now.Add(time.Hour), Targets: []Target{{DeliveryID: id, ProfileID: "p"}}}
	e.Event.Account = account
	u := event.UsageDay{Accepted: 1}
	switch m.r.IntN(6) {
	case 0:
		e.Kept, u.Dead = []int{0}, 1
	case 1:
		e.Overflow, u.Dead = []int{0}, 1
	case 2:
		e.Event.Channel, u.SystemEvents = event.ChannelOperator, 1
	}
	if rs, _ := DecodeResults(m.apply(&Accept{At: m.now, Events: []AcceptedEvent{e}})); rs[0].Status == event.Accepted {
		m.count(account, u)
		if u.Dead == 0 {
			m.pending[id] = account
		}
	}
}

func (m *meter) end(id string) {
	how := m.r.IntN(4)
	status, u := []event.Status{event.StatusDelivered, event.StatusDead, event.StatusDropped, ""}[how], []event.UsageDay{{Delivered: 1}, {Dead: 1}, {Dropped: 1}, {Dropped: 1}}[how]
	var c Command = &Erase{At: m.now, IDs: []string{id}}
	if status != "" {
		c = &Settle{At: m.now, Settlements: []Settlement{{DeliveryID: id, Status: status, Attempt: 1, Epoch: m.r.Uint64N(5) / 4}}}
	}
	if vs, _ := DecodeVerdicts(m.apply(c)); vs[0] == Settled && m.pending[id] != "" {
		m.count(m.pending[id], u)
		delete(m.pending, id)
	}
}

func (m *meter) step(o Options) {
	account := metered[m.r.IntN(len(metered))]
	switch n := m.r.IntN(20); {
	case n < 7:
		m.accept(account)
	case n < 14:
		m.end(fmt.Sprint("d", len(m.log)-m.r.IntN(8)))
	case n < 16:
		number := max(m.tally+m.r.Uint64N(3), 2) - 1 // the one before, the same or the next
		m.apply(&Tally{At: m.now, Sender: 7, Number: number, Entries: []Tallied{{Acceptance{account, 3, 1}, m.now, ""}}})
		if number > m.tally {
			m.count(account, event.UsageDay{Accepted: 3, SystemEvents: 1})
			m.tally = number
		}
	case n == 16:
		m.now = m.now.AddDate(0, 0, m.r.IntN(15))
		m.apply(&Erase{At: m.now})
	case n == 17:
		_ = m.s.Flush() // every other one fails
	case n == 18:
		m.s.crash()
		m.s = openTest(m.t, o)
		m.s.ApplyBatch(m.log)
	}
}

// INV outbox-usage-exact.
//
//test:long seed[1-4]
func TestUsage_model(t *testing.T) {
	t.Parallel()
	for seed := range uint64(5) {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			t.Parallel()
			failing, flushes := true, 0
			o := Options{Path: filepath.Join(t.TempDir(), "outbox.db"), Hooks: Hooks{BeforeCommit: func() error {
				if flushes++; failing && flushes%2 == 0 {
					return errors.New("the disk is full")
				}
				return nil
			}}}
			m := &meter{t: t, r: rand.New(rand.NewPCG(seed, 0)), s: openTest(t, o), now: testEpoch, pending: map[string]string{}, want: map[string][]event.UsageDay{}}
			m.apply(&Raise{Level: model.FeatureLevel})
			for range 400 {
				m.step(o)
				m.check(m.s, m.now.AddDate(0, 0, -event.UsageDays))
			}
			failing = false
			replica, restored := openTest(t, Options{}), openTest(t, Options{})
			replica.ApplyBatch(m.log)
			if err := restored.Restore(io.NopCloser(bytes.NewReader(snapshotOf(t, m.s)))); err != nil {
				t.Fatal(err)
			}
			sameDigest(t, m.s, replica)
			m.check(restored, m.now.AddDate(0, 0, -event.UsageDays))
		})
	}
}

// check compares the usage from a day on.
func (m *meter) check(s *Store, first time.Time) {
	m.t.Helper()
	set, oldest := Single(s, nil), first.Truncate(24*time.Hour)
	var names []string
	for _, account := range metered {
		want := slices.DeleteFunc(slices.Clone(m.want[account]), func(u event.UsageDay) bool { return u.Day.Before(oldest) })
		got, err := set.Usage(account, first, m.now.AddDate(100, 0, 0))
		if diff := cmp.Diff(want, got); err != nil || diff != "" && len(want)+len(got) > 0 {
			m.t.Fatalf("after %d commands, %v (-want +got):\n%s", len(m.log), err, diff)
		}
		if len(want) > 0 {
			names = append(names, account)
		}
	}
	if got, err := set.Billed(first, m.now); err != nil || !slices.Equal(got, names) {
		m.t.Fatalf("%s are billed, want %s: %v", got, names, err)
	}
}

// A clock that was ahead neither removes usage nor moves it.
func TestUsage_days(t *testing.T) {
	t.Parallel()
	d := keeping(t, Options{})
	post := func(day int) {
		d.accept(testEpoch.AddDate(0, 0, day), given(fmt.Sprint(day)), 0, time.Hour, fmt.Sprint(day))
	}
	post(1000)
	for day := range maxUsageDays - 1 {
		post(day)
	}
	for _, oldest := range []int{0, 1} {
		err := d.s.Flush()
		days, failed := Single(d.s, nil).Usage("acme", testEpoch, testEpoch.AddDate(9000, 0, 0))
		if err != nil || failed != nil || len(days) != maxUsageDays-1 || days[0].Day.YearDay() != testEpoch.AddDate(0, 0, oldest).YearDay() {
			t.Errorf("%+v, %v, %v", days, err, failed)
		}
		post(maxUsageDays - 1)
	}
}

func TestUsage_beginsAtLevelFour(t *testing.T) {
	t.Parallel()
	d := keepingAt(t, model.LevelThree, Options{}, MaxDeadLetters)
	d.accept(testEpoch, given("e"), 0, time.Hour, "d")
	if _, refused := d.apply(&Tally{Number: 1}).(*model.Error); !refused {
		t.Error("a Tally is applied")
	}
	d.apply(&Raise{Level: model.LevelFour})
	d.settle(testEpoch, Settlement{DeliveryID: "d", Status: event.StatusDelivered, Attempt: 1})
	if days, err := Single(d.s, nil).Usage("acme", testEpoch, testEpoch); err != nil || len(days) != 1 || days[0].Accepted != 0 || days[0].Delivered != 1 {
		t.Errorf("%+v, %v", days, err)
	}
}

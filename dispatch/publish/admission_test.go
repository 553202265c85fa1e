package publish

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

type fakeBacklog map[string]int

func (b fakeBacklog) Backlog(account string) (own, all int) {
	for _, n := range b {
		all += n
	}
	return b[account], all
}

// Share is the lowest number that comes to total, where each account has so many
// or what it has.
func (b fakeBacklog) Share(total int) int {
	for n := 0; ; n++ {
		sum := 0
		for _, has := range b {
			sum += min(has, n)
		}
		if sum >= total || n > total {
			return n
		}
	}
}

// INV publish-refusal-takes-nothing, at each limit and one above.
func TestAdmission_limits(t *testing.T) {
	t.Parallel()
	full := model.Errorf(model.CodeUnavailable, "the disk is full")
	for _, tc := range []struct {
		name    string
		a       Admission
		backlog fakeBacklog
		events  int
		want    model.Code
		after   int
	}{
		{name: "nothing pending", events: 1},
		{name: "own backlog below", backlog: fakeBacklog{"acme": 9}, events: 1000},
		{name: "own backlog is decided later", backlog: fakeBacklog{"acme": 10}, events: 1},
		{name: "all below", backlog: fakeBacklog{"acme": 9, "b": 5, "c": 5}, events: 1},
		{name: "another's backlog", backlog: fakeBacklog{"b": 11}, events: 1},
		{name: "all at the limit is decided later", backlog: fakeBacklog{"b": 20}, events: 1},
		{name: "all one below the end of the reserve", backlog: fakeBacklog{"b": 29}, events: 1},
		{name: "all at the end of the reserve", backlog: fakeBacklog{"b": 30}, events: 1, want: model.CodeLimit, after: backlogWait},
		{name: "disk", a: Admission{Disk: func() error { return full }}, events: 1, want: model.CodeUnavailable},
		{name: "the largest request is within any rate", a: Admission{AccountRate: 5}, events: event.MaxBatchEvents},
		{name: "one above", a: Admission{AccountRate: 5}, events: event.MaxBatchEvents + 1, want: model.CodeLimit, after: 1},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			tc.a.MaxAccountBacklog, tc.a.MaxBacklog = 10, 20
			tc.a.AccountRate = max(tc.a.AccountRate, 1)
			err := newAdmission(tc.a, tc.backlog).admit(eventsOf("acme", tc.events))
			if code := model.CodeOf(err); code != tc.want {
				t.Fatalf("got %v, want code %q", err, tc.want)
			}
			if e, ok := errors.AsType[*model.Error](err); ok && tc.after > 0 && e.RetryAfter != tc.after {
				t.Errorf("retry after %d s, want %d", e.RetryAfter, tc.after)
			}
		})
	}
}

func TestAdmission_rate(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := newAdmission(Admission{AccountRate: 2000, MaxAccountBacklog: 1, MaxBacklog: 1}, fakeBacklog{})
		must := func(account string, n int, want string) {
			t.Helper()
			got := ""
			if e, ok := errors.AsType[*model.Error](g.admit(eventsOf(account, n))); ok {
				got = fmt.Sprint(e.Code, " ", e.RetryAfter)
			}
			if got != want {
				t.Errorf("%d events of %s: got %q, want %q", n, account, got, want)
			}
		}
		must("a", 1000, "")
		must("a", 1000, "")
		must("a", 1000, "limit 1")
		must("b", 1000, "")
		time.Sleep(499 * time.Millisecond)
		must("a", 1000, "limit 1")
		time.Sleep(time.Millisecond)
		must("a", 1000, "")
		for i := range 3 * maxRates {
			must(fmt.Sprint("x", i), 1, "")
		}
		if n := g.rates.Len(); n > maxRates {
			t.Errorf("%d rates are remembered, the limit is %d", n, maxRates)
		}
	})
}

// What the accounts of others have waiting is not told.
func TestAdmission_noFigures(t *testing.T) {
	t.Parallel()
	g := newAdmission(Admission{AccountRate: 2000, MaxAccountBacklog: 100, MaxBacklog: 7}, fakeBacklog{"a": 1, "b": 9})
	if err := g.admit(eventsOf("a", 1)); model.CodeOf(err) != model.CodeLimit || strings.ContainsAny(err.Error(), "0123456789") {
		t.Errorf("got %v", err)
	}
}

func eventsOf(account string, n int) []*event.Event {
	es := make([]*event.Event, n)
	for i := range es {
		es[i] = &event.Event{Account: account}
	}
	return es
}

// A request of several accounts counts against the rate of each, and against none
// when one of them refuses it.
func TestAdmission_severalAccounts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := newAdmission(Admission{AccountRate: 1000, MaxAccountBacklog: 1, MaxBacklog: 1}, fakeBacklog{})
		admit := func(want string, parts ...[]*event.Event) {
			t.Helper()
			got := ""
			if e, ok := errors.AsType[*model.Error](g.admit(slices.Concat(parts...))); ok {
				got = fmt.Sprint(e.Code, " ", e.Field)
			}
			if got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		admit("", eventsOf("a", 300), eventsOf("b", 300), eventsOf("a", 300))
		admit("limit /1/accountId", eventsOf("b", 1), eventsOf("a", 401), eventsOf("b", 699))
		admit("", eventsOf("b", 700), eventsOf("a", 400)) // nothing was counted of what was refused
		admit("limit ", eventsOf("b", 1))
	})
}

// INV publish-batch-gets-its-turn: while two accounts post as fast as they may, a request that has
// events of both passes when it is repeated as told, and their rates hold.
func TestAdmission_batchBesideFloods(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const perSecond = 100
		g := newAdmission(Admission{AccountRate: perSecond, MaxAccountBacklog: 1, MaxBacklog: 1}, fakeBacklog{})
		began, taken := time.Now(), 0
		flood := func(d time.Duration) {
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
				for g.admit(eventsOf("a", 1)) == nil {
					taken++
				}
				for g.admit(eventsOf("b", 1)) == nil {
					continue
				}
			}
		}
		flood(time.Second)
		batch := slices.Concat(eventsOf("quiet", 5), eventsOf("a", 150), eventsOf("b", 20))
		for tries := 0; ; tries++ {
			e, refused := errors.AsType[*model.Error](g.admit(batch))
			if !refused {
				break
			}
			if tries == 2 {
				t.Fatalf("refused for the third time: %v", e)
			}
			flood(time.Duration(e.RetryAfter) * time.Second)
		}
		flood(2 * keepFor)
		if want := event.MaxBatchEvents + int(time.Since(began).Seconds())*perSecond - 150; taken > want || taken < want-2 {
			t.Errorf("the account had %d events of its own accepted, want %d", taken, want)
		}
	})
}

func TestPartsOf(t *testing.T) {
	t.Parallel()
	for accounts, want := range map[string]string{
		"": "[]", "aaa": "[{a 0 3}]", "abab": "[{a 0 2} {b 1 2}]", "abcacb": "[{a 0 2} {b 1 2} {c 2 2}]",
	} {
		if got := fmt.Sprint(partsOf(len(accounts), func(i int) string { return accounts[i : i+1] })); got != want {
			t.Errorf("%s: %s, want %s", accounts, got, want)
		}
	}
	const many = 40
	parts := partsOf(3*many, func(i int) string { return fmt.Sprint(i % many) })
	for i, p := range parts {
		if want := (part{fmt.Sprint(i), i, 3}); p != want || len(parts) != many {
			t.Errorf("%+v of %d, want %+v", p, len(parts), want)
		}
	}
}

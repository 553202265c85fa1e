package outbox

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// postponed returns a lane with the requests a, b+c and d, due in 3, 2 and 1 hours. a and d
// have the same ordering key.
func postponed(t *testing.T, o Options) *driver {
	t.Helper()
	d := drive(t, openTest(t, o))
	for i, id := range []string{"a", "b", "c", "d"} {
		e, hours := given(id), []int{3, 2, 2, 1}[i]
		e.OrderingKey = []string{"k", "x", "y", "k"}[i]
		d.accept(testEpoch, e, 1, time.Hour, id)
		d.settle(testEpoch, Settlement{DeliveryID: id, Status: event.StatusRetrying, Attempt: 1, NextAt: testEpoch.Add(time.Duration(hours) * time.Hour), WebhookID: fmt.Sprint("w", hours)})
	}
	return d
}

// dueRequests lists the requests that can be taken at testEpoch.
func dueRequests(t *testing.T, s *Store) string {
	t.Helper()
	var requests []string
	for b := take(t, s, testEpoch, 1, 1); len(b.Deliveries) > 0; b = take(t, s, testEpoch, 1, 1) {
		requests = append(requests, strings.Join(ids(b.Deliveries), "+")+":"+b.Deliveries[0].WebhookID)
	}
	return strings.Join(requests, " ")
}

// INV outbox-hasten-keeps-requests.
func TestHasten(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		c    Hasten
		want string
	}{
		"all, oldest first":   {Hasten{Select: SelectAll}, "a:w3 b+c:w2 d:w1"},
		"but what is spared":  {Hasten{Select: SelectAll, Spare: time.Hour}, "a:w3 b+c:w2"},
		"the next":            {Hasten{Select: SelectNext}, "d:w1"},
		"a member of a batch": {Hasten{IDs: []string{"c"}}, "b+c:w2"},
		"behind its key":      {Hasten{IDs: []string{"d"}, Order: OrderKey}, "a:w3 d:w1"},
		"behind all":          {Hasten{IDs: []string{"b"}, Order: OrderStrict}, "a:w3 b+c:w2"},
		"unknown":             {Hasten{IDs: []string{"z"}, Order: OrderStrict}, ""},
	} {
		d := postponed(t, Options{})
		tt.c.At, tt.c.Lane = testEpoch, pLane
		d.apply(&tt.c)
		if got := dueRequests(t, d.s); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestHasten_limit(t *testing.T) {
	t.Parallel()
	for _, n := range []int{MaxHasten, MaxHasten + 1} {
		d := driveAt(t, 0, openTest(t, Options{}))
		c := &Hasten{At: testEpoch, Lane: pLane, Select: SelectAll}
		if _, refused := d.apply(c).(*model.Error); !refused {
			t.Error("it was applied below feature level 2")
		}
		d.apply(&Raise{Level: model.FeatureLevel})
		for i := range n {
			id := fmt.Sprint(i)
			d.accept(testEpoch, given(id), 1, time.Hour, id)
			d.settle(testEpoch, Settlement{DeliveryID: id, Status: event.StatusRetrying, Attempt: 1, NextAt: testEpoch.Add(time.Hour + time.Duration(i))})
		}
		h, err := decodeHastened(d.apply(c).([]byte))
		if got := len(take(t, d.s, testEpoch, n, 1<<30).Deliveries); err != nil || got != MaxHasten || (h.Next > 0) != (n > MaxHasten) {
			t.Fatalf("of %d, %d are due: %+v, %v", n, got, h, err)
		}
		c.From = h.Next
		d.apply(c)
		if got := len(take(t, d.s, testEpoch, n, 1<<30).Deliveries); got != n-MaxHasten {
			t.Errorf("of %d, the second command made %d due", n, got)
		}
	}
}

// A replica that restarts after every command ends like one that has all in memory.
// INV outbox-step-once.
func TestResend_replicasAgree(t *testing.T) {
	t.Parallel()
	file := Options{Path: filepath.Join(t.TempDir(), "outbox.db")}
	warm, cold := postponed(t, Options{}), postponed(t, file)
	first := event.Ref{AcceptedAt: testEpoch.Add(-time.Hour), EventID: "old"}
	step := &Resend{At: testEpoch, Account: "acme", Step: Step{JobID: "j", To: first, Replayed: 1, Left: 4, Incomplete: true}, Events: []ResentEvent{{
		Event: given("old"), AcceptedAt: first.AcceptedAt, Copies: []Copy{
			{Target: Target{DeliveryID: "o", ProfileID: "p"}, Attempts: MaxReplayAttempt, Alone: true},
			{Target: Target{DeliveryID: "a", ProfileID: "p"}},
			{Target: Target{DeliveryID: "x", ProfileID: "p"}, Attempts: MaxReplayAttempt + 1},
		},
	}}}
	for _, c := range []Command{
		&StartReplay{At: testEpoch, Job: event.ReplayJob{ID: "j", Account: "acme", Rate: 1, Filter: event.DeadFilter{Status: event.StatusAny}}},
		step, step, &Hasten{At: testEpoch, Lane: pLane, Select: SelectAll},
	} {
		if a, b := fmt.Sprint(warm.apply(c)), fmt.Sprint(cold.apply(c)); a != b {
			t.Errorf("%T: %s and %s", c, a, b)
		}
		if cold.s.Flush() != nil || cold.s.Close() != nil {
			t.Fatal("the file cannot be written")
		}
		cold.s = openTest(t, file)
	}
	_, a, _ := warm.s.DigestAt(t.Context())
	if _, b, err := cold.s.DigestAt(t.Context()); err != nil || a != b {
		t.Errorf("the digests differ: %v", err)
	}
	if j, _ := cold.s.ReplayJob("acme", "j"); j.Replayed != 1 || j.Total != 5 || !j.Incomplete || cold.s.ReplayPosition("acme", "j") != first {
		t.Errorf("job: %+v", j)
	}
	if ds, err := cold.s.Event("acme", "old"); err != nil || len(ds) != 1 || !ds[0].AcceptedAt.Equal(first.AcceptedAt) || ds[0].Base != MaxReplayAttempt {
		t.Errorf("the resent event: %+v, %v", ds, err)
	}
	if got := dueRequests(t, cold.s); got != "a:w3 b+c:w2 d:w1 o:o" {
		t.Errorf("due: %s", got)
	}
}

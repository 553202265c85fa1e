package query

import (
	"context"
	"fmt"
	"slices"
	"strings"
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

// delivered is a history that has the same delivered events for every account.
type delivered struct {
	emptyLog
	Deliveries
	since time.Time
	sizes []int // of their payloads, oldest first
}

func (h delivered) ref(i int) event.Ref {
	return event.Ref{AcceptedAt: h.since.Add(time.Duration(i)), EventID: fmt.Sprint("e", i)}
}

func (delivered) Orphaned(*outbox.Delivery) string { return "" }

func (h delivered) Scan(string, *event.Filter, event.Ref, int) (event.Scan, error) {
	all := event.Scan{Done: true}
	for i := range slices.Backward(h.sizes) {
		all.Refs = append(all.Refs, h.ref(i))
	}
	return all, nil
}

func (h delivered) Lookup(account, eventID string) (event.Record, bool) {
	for i, size := range h.sizes {
		if at := h.ref(i); at.EventID == eventID {
			return event.Record{
				Event:      event.Event{Account: account, ID: eventID, Channel: "SMS", Payload: []byte(strings.Repeat("1", size))},
				AcceptedAt: at.AcceptedAt,
				Deliveries: []event.Delivery{{DeliveryID: account + eventID, ProfileID: "p", Status: event.StatusDelivered}},
			}, true
		}
	}
	return event.Record{}, false
}

// stepsOf runs one job for each of some accounts over events of the given sizes, for a
// minute, and returns the steps that resent something. Call it in a bubble.
func stepsOf(t *testing.T, accounts, rate int, sizes []int, change ...func(*Options)) (steps []*outbox.Resend) {
	t.Helper()
	gs := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
	gs.Logs[0].Set(func(c outbox.Command) (bool, error) {
		if r, ok := c.(*outbox.Resend); ok && len(r.Events) > 0 {
			steps = append(steps, r)
		}
		return false, nil
	})
	history := delivered{since: time.Now().UTC().Add(-time.Hour), sizes: sizes}
	s := serviceOf(Options{
		Outbox: gs.Set, Deliveries: history, Attempts: history, Index: index.New(), Peers: func() []string { return nil },
		Profile: func(string, string) (model.Profile, error) { return model.Profile{}, nil }, Room: func(string) error { return nil },
	})
	for _, f := range change {
		f(&s.o)
	}
	for i := range accounts {
		id := fmt.Sprint(i)
		gs.Must(0, &outbox.StartReplay{At: time.Now(), Job: event.ReplayJob{ID: id, Account: id, Rate: rate, Filter: event.DeadFilter{Status: event.StatusDelivered}}})
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	s.RunReplays(ctx, 0, hclog.NewNullLogger())
	return steps
}

func TestRunReplays_maxStepBytes(t *testing.T) {
	t.Parallel()
	const quarter = maxStepBytes / 4
	for fourth, want := range map[int][]int{quarter - 1: {5, 1}, quarter: {4, 2}} {
		synctest.Test(t, func(t *testing.T) {
			var got []int
			for _, s := range stepsOf(t, 1, event.MaxReplayRate, []int{quarter, quarter, quarter, fourth, 1, 1}) {
				got = append(got, len(s.Events))
			}
			if !slices.Equal(got, want) {
				t.Errorf("with %d bytes in four events the steps have %v events, want %v", 3*quarter+fourth, got, want)
			}
		})
	}
}

func TestRunReplays_disabledAccount(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		disabled := func(at time.Time) bool { return at.Sub(began) > 2*time.Second && at.Sub(began) < 30*time.Second }
		steps := stepsOf(t, 1, 1, slices.Repeat([]int{1}, 10), func(o *Options) {
			o.Account = func(id string) (model.Account, error) {
				return model.Account{ID: id, Disabled: disabled(time.Now())}, nil
			}
		})
		if len(steps) != 10 || slices.ContainsFunc(steps, func(r *outbox.Resend) bool { return disabled(r.At) }) {
			t.Errorf("%d steps, want 10 and none while the account is disabled", len(steps))
		}
	})
}

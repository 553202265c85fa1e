package query

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// nodeLog is the history of one node.
type nodeLog struct {
	emptyLog
	Deliveries
	records []event.Record
}

func (*nodeLog) Orphaned(*outbox.Delivery) string { return "" }

func (h *nodeLog) Scan(_ string, f *event.Filter, after event.Ref, _ int) (event.Scan, error) {
	all := event.Scan{Done: true}
	for i := range h.records {
		rec := &h.records[i]
		if at := (event.Ref{AcceptedAt: rec.AcceptedAt, EventID: rec.ID}); at.After(after) && f.MatchesRecord(rec, rec.AcceptedAt) && timeline.HasKeys(f, &rec.Event) {
			all.Refs = append(all.Refs, at)
		}
	}
	return all, nil
}

func (h *nodeLog) Lookup(_, eventID string) (event.Record, bool) {
	if i := slices.IndexFunc(h.records, func(r event.Record) bool { return r.ID == eventID }); i >= 0 {
		return h.records[i], true
	}
	return event.Record{}, false
}

// resender has two nodes, each of which has delivered every other event to a STRICT profile.
type resender struct {
	*Service
	groups  *dispatchtest.Groups
	logs    [2]nodeLog
	created map[string]time.Time // subscriptions
	job     event.ReplayJob
}

func newResender(t *testing.T, account string) *resender {
	t.Helper()
	return newResenderAt(t, account, model.FeatureLevel)
}

func newResenderAt(t *testing.T, account string, level uint64) *resender {
	t.Helper()
	r := &resender{
		groups: dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutboxAt(t, level)}}),
		job:    event.ReplayJob{ID: "j", Account: account, Rate: 70, Filter: event.DeadFilter{Status: event.StatusAny}},
	}
	o := Options{Outbox: r.groups.Set, Deliveries: &r.logs[1], Attempts: &r.logs[1], Index: index.New()}
	o.Caller, o.Peers = peers{"n2": serviceOf(o)}, func() []string { return []string{"n2"} }
	o.Deliveries, o.Attempts, o.Room = &r.logs[0], &r.logs[0], func(string) error { return nil }
	o.Profile = func(string, string) (model.Profile, error) { return model.Profile{Ordering: model.OrderingStrict}, nil }
	o.Subscription = func(_, _, id string) (model.Subscription, error) {
		if at, ok := r.created[id]; ok {
			return model.Subscription{ID: id, Meta: model.Meta{CreatedAt: at}}, nil
		}
		return model.Subscription{}, model.Errorf(model.CodeNotFound, "there is none")
	}
	r.Service = serviceOf(o)
	return r
}

func deliveryID(n int) string { return fmt.Sprintf("019b0000-0000-7%03x-8000-000000000000", n) }

// add adds the n-th event. Event ids fall while those of deliveries rise.
func (r *resender) add(n int, at time.Time, status event.Status, subscriptionIDs ...string) event.Record {
	rec := event.Record{
		Event: event.Event{Account: r.job.Account, ID: fmt.Sprintf("e%04d", 9999-n), Channel: "SMS", Payload: []byte(`{}`)}, AcceptedAt: at,
		Deliveries: []event.Delivery{{DeliveryID: deliveryID(n), ProfileID: "p", SubscriptionIDs: subscriptionIDs, Status: status}},
	}
	r.logs[n%2].records = append(r.logs[n%2].records, rec)
	return rec
}

// lead runs the jobs of a group for a while, as one leader would.
func (r *resender) lead(t *testing.T, group int, d time.Duration) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	r.RunReplays(ctx, group, hclog.NewNullLogger())
}

// copies notes the ids of the deliveries that are resent in a group.
func (r *resender) copies(group int) *[]string {
	ids := new([]string)
	r.groups.Logs[group].Set(func(c outbox.Command) (bool, error) {
		if step, ok := c.(*outbox.Resend); ok {
			for _, e := range step.Events {
				*ids = append(*ids, e.Copies[0].Target.DeliveryID)
			}
		}
		return false, nil
	})
	return ids
}

// INV query-resend-in-order, with instants that are larger and smaller than a page, and
// with changes of the leader within them.
func TestRunReplays_inOrder(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r, at := newResender(t, "a"), time.Now().UTC().Add(-time.Hour)
		var want []string
		for i, size := range []int{1, 150, 2*walkPage + 10, 1, walkPage - 12, 5, walkPage} {
			for range size {
				want = append(want, r.add(len(want), at.Add(time.Duration(i)), event.StatusDelivered).Deliveries[0].DeliveryID)
			}
		}
		got := r.copies(0)
		r.groups.Must(0, &outbox.StartReplay{At: time.Now(), Job: r.job})
		for range 4 {
			r.lead(t, 0, 3950*time.Millisecond)
			if job, _ := r.ReplayJob(t.Context(), "a", "j"); job.Total != len(want) {
				t.Errorf("the total is %d, want %d", job.Total, len(want))
			}
		}
		if !slices.Equal(*got, want) {
			t.Errorf("resent %v", *got)
		}
	})
}

// A job that release 0.2 left within an instant finishes that by event ids.
func TestRunReplays_begunByEventIDs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r, at := newResender(t, "a"), time.Now().UTC().Add(-time.Hour)
		for n := range 6 {
			r.add(n, at.Add(time.Duration(n/3)), event.StatusDelivered)
		}
		got := r.copies(0)
		r.groups.Must(0, &outbox.StartReplay{At: time.Now(), Job: r.job})
		r.groups.Must(0, &outbox.Resend{At: time.Now(), Account: "a", Step: outbox.Step{JobID: "j", To: event.Ref{AcceptedAt: at, EventID: "e9997"}}})
		r.lead(t, 0, time.Minute)
		if want := []string{deliveryID(1), deliveryID(0), deliveryID(3), deliveryID(4), deliveryID(5)}; !slices.Equal(*got, want) {
			t.Errorf("resent %v, want %v", *got, want)
		}
	})
}

// A dead letter in a group that the account has left waits for the copy of an older event.
func TestRunReplays_inOrderAcrossGroups(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		account := "a"
		for outbox.GroupOf(account, 2) == 0 {
			account += "a"
		}
		r, at := newResender(t, account), time.Now().UTC()
		r.add(0, at.Add(-time.Second), event.StatusDelivered)
		dead := r.add(1, at, event.StatusDead)
		r.groups.Must(0, &outbox.Accept{At: at, Events: []outbox.AcceptedEvent{{Event: dead.Event, Targets: []outbox.Target{{DeliveryID: deliveryID(1), ProfileID: "p"}}}}})
		r.groups.Must(0, &outbox.Settle{At: at, Settlements: []outbox.Settlement{{DeliveryID: deliveryID(1), Status: event.StatusDead, Attempt: 1}}})
		r.groups.Grow(2)
		r.groups.Must(1, &outbox.StartReplay{At: at, Job: r.job})
		var leader sync.WaitGroup
		defer leader.Wait()
		leader.Go(func() { r.lead(t, 1, time.Hour) })
		time.Sleep(time.Minute)
		if old, home := r.groups.Store(0).Pending(), r.groups.Store(1).Pending(); old != 0 || home != 1 {
			t.Errorf("%d deliveries wait in the old group and %d in the new one, want 0 and 1", old, home)
		}
		r.groups.Must(1, &outbox.Settle{At: time.Now(), Settlements: []outbox.Settlement{
			{DeliveryID: deliveryID(0), Partition: profileLane(account, "p").Partition, Status: event.StatusDelivered, Attempt: 1},
		}})
		time.Sleep(time.Minute)
		if job, _ := r.ReplayJob(t.Context(), account, "j"); r.groups.Store(0).Pending() != 1 || job.State != event.ReplayDone || job.Replayed != 2 {
			t.Errorf("the dead letter did not follow: %+v", job)
		}
	})
}

// INV query-resend-same-profile: a subscription that was created again is another one.
func TestResend_namesakes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r, at := newResender(t, "a"), time.Now().UTC().Add(-time.Hour)
		r.created = map[string]time.Time{"same": at, "again": at.Add(time.Millisecond)}
		lost := r.add(0, at, event.StatusDelivered, "again", "deleted")
		r.add(1, at, event.StatusDelivered, "again", "deleted", "same")
		if _, err := r.Resend(t.Context(), "a", deliveryID(0), lost.ID); model.CodeOf(err) != model.CodeConflict {
			t.Errorf("a resend for a namesake: %v", err)
		}
		r.groups.Must(0, &outbox.StartReplay{At: time.Now(), Job: r.job})
		r.lead(t, 0, time.Minute)
		if d, _, _ := r.groups.Delivery("a", deliveryID(1)); r.groups.Store(0).Pending() != 1 || !slices.Equal(d.Target.SubscriptionIDs, []string{"same"}) {
			t.Errorf("%d were resent, one for %v", r.groups.Store(0).Pending(), d.Target.SubscriptionIDs)
		}
	})
}

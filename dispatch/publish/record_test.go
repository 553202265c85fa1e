package publish

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// recorder is the figures and the history of a node.
type recorder struct {
	mu       sync.Mutex
	accepted int
	dead     int
	entries  []history.Entry
}

func (l *recorder) Accepted(_ string, n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.accepted += n
}

func (l *recorder) Deliveries(_, _ string, _ event.Status, n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dead += n
}

func (l *recorder) Record(_ *event.Event, e history.Entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = append(l.entries, e)
}

func (l *recorder) String() string {
	synctest.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	return fmt.Sprintf("%d accepted, %d dead, %d records", l.accepted, l.dead, len(l.entries))
}

func recorded(l *recorder) func(*desk) {
	return func(d *desk) {
		d.opts.Figures, d.opts.History = l, l
		d.subscribe("s", "shop")
	}
}

func (d *desk) wantRecorded(l *recorder, want string, billed int64) {
	d.t.Helper()
	got := l.String()
	days, err := outbox.Single(d.store, nil).Usage("acme", time.Now(), time.Now())
	if days = append(days, event.UsageDay{}); err != nil || got != want || days[0].Accepted != billed {
		d.t.Errorf("%s and %d billed, %v; want %s and %d", got, days[0].Accepted, err, want, billed)
	}
}

func noAnswer(outbox.Command) (bool, error) {
	return true, model.Errorf(model.CodeUnknownOutcome, "no answer")
}

func TestPublish_booksWhatWasAppliedWithoutAnswer(t *testing.T) {
	l := &recorder{}
	atDesk(t, recorded(l), func(d *desk) {
		d.switchTo("shop", gone)
		one := sms("DELIVERY", "1", `{}`)
		d.group.Set(noAnswer)
		_, err := d.publish(one)
		d.wantError(err, model.CodeUnknownOutcome)
		d.group.Set(nil)
		d.wantReceipts("DUPLICATE/1", one)
		d.wantRecorded(l, "1 accepted, 1 dead, 1 records", 1)
		ds, err := d.store.Event("acme", "1")
		if e := l.entries[0]; err != nil || e.DeliveryID != ds[0].ID || !e.AcceptedAt.Equal(ds[0].AcceptedAt) || e.Status != event.StatusDead || e.Reason == "" {
			d.t.Errorf("recorded %+v of %+v, %v", e, ds, err)
		}
	})
}

// lateProposer has the outcome of each command unknown, and applies it after a delay.
type lateProposer struct {
	*desk
	delay time.Duration
}

func (p lateProposer) Propose(_ context.Context, cmd []byte) (uint64, []byte, error) {
	time.AfterFunc(p.delay, func() { _, _, _ = p.group.Propose(p.t.Context(), cmd) })
	return 0, nil, model.Errorf(model.CodeUnknownOutcome, "no answer")
}

func TestPublish_booksWhatIsAppliedLate(t *testing.T) {
	t.Parallel()
	for delay, want := range map[time.Duration]string{lateWait - 1: "1 accepted, 0 dead, 0 records", lateWait + 1: "0 accepted, 0 dead, 0 records"} {
		t.Run(delay.String(), func(t *testing.T) {
			l := &recorder{}
			atDesk(t, func(d *desk) {
				recorded(l)(d)
				d.proposeThrough(lateProposer{d, delay})
			}, func(d *desk) {
				_, err := d.publish(sms("DELIVERY", "1", `{}`))
				d.wantError(err, model.CodeUnknownOutcome)
				time.Sleep(2 * lateWait)
				d.wantRecorded(l, want, 1)
			})
		})
	}
}

// An event that is posted again resumes its delivery.
func TestPublish_makeUpResumesTheDelivery(t *testing.T) {
	l := &recorder{}
	atDesk(t, recorded(l), func(d *desk) {
		es := []*event.Event{sms("DELIVERY", "1", `{}`), sms("DELIVERY", "2", `{}`)}
		d.switchTo("shop", gone)
		d.must(es...)
		time.Sleep(time.Minute)
		d.switchTo("shop", model.Profile{})
		d.wantReceipts("ACCEPTED/1 ACCEPTED/1", es...)
		d.wantRecorded(l, "2 accepted, 2 dead, 2 records", 2)
		for i, e := range es {
			ds, err := d.store.Event("acme", e.ID)
			if err != nil || len(ds) != 1 || !slices.ContainsFunc(ds, func(o outbox.Delivery) bool {
				return o.ID == l.entries[i].DeliveryID && o.AcceptedAt.Equal(l.entries[i].AcceptedAt) && o.Status == event.StatusPending
			}) {
				d.t.Errorf("%+v resumes %+v, %v", ds, l.entries[i], err)
			}
		}
	})
}

package query

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// Another account begins an erasure whenever a step has been read.
func TestResend_besideErasures(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r, at := newResender(t, "a"), time.Now().UTC().Add(-time.Hour)
		single := r.add(0, at, event.StatusDelivered)
		r.add(1, at, event.StatusDelivered)
		erasures := 0
		r.o.Room = func(string) error {
			erasures++
			r.groups.Must(0, &outbox.Erase{At: time.Now(), Accounts: []string{"b"}})
			time.Sleep(time.Millisecond)
			return nil
		}
		if _, err := r.Resend(t.Context(), "a", deliveryID(0), single.ID); err != nil {
			t.Error(err)
		}
		r.groups.Must(0, &outbox.StartReplay{At: time.Now(), Job: r.job})
		r.lead(t, 0, time.Second)
		if r.groups.Store(0).Pending() != 2 || erasures != 2 {
			t.Errorf("%d were resent in %d tries", r.groups.Store(0).Pending(), erasures)
		}
	})
}

// INV outbox-erased-stays-erased: an event that is erased between the read and the proposal does not
// reach the log, and the others are resent.
func TestResend_erasedMeanwhile(t *testing.T) {
	t.Parallel()
	for _, job := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			r, at := newResender(t, "a"), time.Now().UTC().Add(-time.Hour)
			recs := []event.Record{r.add(0, at, event.StatusDelivered), r.add(1, at, event.StatusDelivered)}
			r.o.Room = func(string) error {
				if e := &r.logs[0].records[0].Event; !e.Erased {
					e.Erase()
					r.groups.Must(0, &outbox.Erase{At: time.Now()})
				}
				return nil
			}
			got := r.copies(0)
			if job {
				r.groups.Must(0, &outbox.StartReplay{At: time.Now(), Job: r.job})
				r.lead(t, 0, time.Second)
			} else {
				for i, want := range []model.Code{model.CodeConflict, ""} {
					if _, err := r.Resend(t.Context(), "a", deliveryID(i), recs[i].ID); model.CodeOf(err) != want {
						t.Errorf("resend %d: %v", i, err)
					}
				}
			}
			if !slices.Equal(*got, []string{deliveryID(1)}) || r.groups.Store(0).Pending() != 1 {
				t.Errorf("job %t: proposed %v", job, *got)
			}
		})
	}
}

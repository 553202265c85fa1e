package query

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
)

// A dead letter is for a deleted profile with the same id, and only another node's history says when it died.
// Its last attempt does not: it may expire much later, and that node's clock may be wrong.
func TestRecovery_diedOnAnotherNode(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ accepted, tried, died int }{ // minutes after the job's From
		"expired within the range": {-10, -9, 2},
		"tried by a fast clock":    {1, 100_000, 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				r := newRecoverer(t, "a")
				at := func(minutes int) time.Time { return r.since.Add(time.Duration(minutes) * time.Minute) }
				r.hold("e", c.accepted, c.died, event.StatusDead, "of a namesake")
				rec, _ := r.o.Deliveries.Lookup("a", "e")
				d := &rec.Deliveries[0]
				d.Held, d.EndedAt, d.Attempts = false, at(c.died), []event.Attempt{{Attempt: 1, At: at(c.tried)}}
				r.logs[1].records = append(r.logs[1].records, rec)

				n := r.count()
				r.start("j")
				r.lead(t, 0, time.Minute)
				if n.Kinds.Failed != 1 || !slices.Equal(r.ids(), []string{"e"}) {
					t.Errorf("counted %+v and %d earlier, and sent %v", n.Kinds, n.Earlier, r.ids())
				}
			})
		})
	}
}

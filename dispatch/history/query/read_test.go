package query

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/model"
)

// eachRead runs a test for every way to ask for event e1. shown reports whether the answer has it.
func eachRead(t *testing.T, test func(t *testing.T, c *trio, shown func() (bool, event.Coverage))) {
	t.Helper()
	list := func(f event.Filter) func(context.Context, *trio) (bool, event.Coverage, error) {
		return func(ctx context.Context, c *trio) (bool, event.Coverage, error) {
			page, err := c.Search(ctx, "a", f, event.Ref{}, 10)
			return len(page.Records) == 1, page.Coverage, err
		}
	}
	for name, read := range map[string]func(context.Context, *trio) (bool, event.Coverage, error){
		"look-up": func(ctx context.Context, c *trio) (bool, event.Coverage, error) {
			rec, err := c.Event(ctx, "a", "e1")
			if missing, ok := errors.AsType[*event.NotInHistoryError](err); ok {
				return false, missing.Coverage, nil
			}
			return len(rec.Deliveries) == 1, rec.Coverage, err
		},
		"list":       list(event.Filter{}),
		"list by id": list(event.Filter{EventID: "e1"}),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newTrio(t)
			test(t, c, func() (bool, event.Coverage) {
				shown, coverage, err := read(t.Context(), c)
				if err != nil {
					t.Fatal(err)
				}
				return shown, coverage
			})
		})
	}
}

// INV query-reads-add-up: the only holder answers once, and is silent when a check has the history read again.
func TestInquiry_read_holderFallsSilent(t *testing.T) {
	t.Parallel()
	eachRead(t, func(t *testing.T, c *trio, shown func() (bool, event.Coverage)) {
		t.Helper()
		c.logs[2].record = tried(event.StatusDelivered)
		c.o.Recall = func(_ context.Context, away []string) time.Time {
			delete(c.peers, "n3")
			if slices.Contains(away, "n3") {
				c.logs[0].record = tried(event.StatusDelivered)
			}
			return time.Now()
		}
		if ok, coverage := shown(); !ok || coverage.Incomplete {
			t.Errorf("shown: %v, with %+v", ok, coverage)
		}
	})
}

// INV query-reads-add-up: the delivery is pending at first, and a silent node ends it after the check.
func TestInquiry_read_endsBetweenPasses(t *testing.T) {
	t.Parallel()
	c := newTrio(t)
	delete(c.peers, "n3")
	c.logs[0].record = tried(event.StatusRetrying)
	c.logs[0].record.Deliveries[0].Held, c.logs[0].record.Deliveries[0].HeldAttempts = true, 1
	c.o.Recall = func(context.Context, []string) time.Time { c.logs[0].record = event.Record{}; return time.Now() }
	if rec, err := c.Event(t.Context(), "a", "e1"); err != nil || rec.Deliveries[0].Status != event.StatusRetrying {
		t.Errorf("%+v, %v", rec, err)
	}
}

// INV query-all-recall: n3 is dead, and n1 has restarted since. So n2 alone remembers what n3 did last.
func TestInquiry_read_recalledByAnotherNode(t *testing.T) {
	t.Parallel()
	eachRead(t, func(t *testing.T, c *trio, shown func() (bool, event.Coverage)) {
		t.Helper()
		c.o.Recall = func(context.Context, []string) time.Time { return time.Time{} }
		other := &c.peers["n2"].o
		other.Recall = func(_ context.Context, away []string) time.Time {
			if !slices.Equal(away, []string{"n3"}) {
				t.Errorf("n2 checks for %v", away)
			}
			c.logs[1].record = tried(event.StatusDelivered)
			return time.Now()
		}
		if ok, coverage := shown(); ok || coverage.Incomplete {
			t.Errorf("with all nodes, shown: %v, with %+v", ok, coverage)
		}
		delete(c.peers, "n3")
		if ok, _ := shown(); !ok {
			t.Error("the record that n2 has recreated is not shown")
		}
	})
}

// A node that does not check what a dead one did last is silent too.
func TestInquiry_recall_unanswered(t *testing.T) {
	t.Parallel()
	c := newTrio(t)
	delete(c.peers, "n3")
	c.o.Caller = failing{c, methodRecall}
	c.o.Recall = func(context.Context, []string) time.Time { return time.Time{} }
	page, err := c.Search(t.Context(), "a", event.Filter{}, event.Ref{}, 10)
	if err != nil || !page.Incomplete || !slices.Equal(page.Unreachable, []string{"n2", "n3"}) {
		t.Errorf("%+v, %v", page, err)
	}
}

// A peer catches up before its check, or it may not know what the previous process did last.
func TestAnnounceStart(t *testing.T) {
	t.Parallel()
	c := newTrio(t)
	var did []string
	other := &c.peers["n2"].o
	other.Outbox = c.groups.Set
	other.CatchUp = func(context.Context, int) error { did = append(did, "catch up"); return nil }
	other.Recall = func(_ context.Context, of []string) time.Time {
		did = append(did, "check "+strings.Join(of, " "))
		return time.Time{}
	}
	AnnounceStart(t.Context(), c, "n1", []string{"n2", "gone"})
	if !slices.Equal(did, []string{"catch up", "check n1"}) {
		t.Errorf("n2 did %q", did)
	}
}

// failing passes on all calls but those of one method.
type failing struct {
	peercall.Caller

	method string
}

func (n failing) Call(ctx context.Context, nodeID, method string, body []byte) ([]byte, error) {
	if method == n.method {
		return nil, model.Errorf(model.CodeUnavailable, "the connection broke")
	}
	return n.Caller.Call(ctx, nodeID, method, body)
}

// INV query-gaps-named: a node that does not tell its gaps is silent.
func TestInquiry_gaps_unanswered(t *testing.T) {
	t.Parallel()
	c := newTrio(t)
	c.o.Caller = failing{c, methodGaps}
	page, err := c.Search(t.Context(), "a", event.Filter{}, event.Ref{}, 10)
	if err != nil || !page.Incomplete || !slices.Equal(page.Unreachable, []string{"n2", "n3"}) {
		t.Errorf("%+v, %v", page, err)
	}
}

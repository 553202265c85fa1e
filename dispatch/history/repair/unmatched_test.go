package repair

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
)

// tally has a process of a node count n events of the account a, one at a time.
func (r *replica) tally(node string, n int, recorded bool) {
	c := &outbox.Tally{At: time.Now(), NodeID: node, Sender: 1, Number: uint64(r.next + 1)}
	r.mu.Lock()
	for range n {
		r.next++
		c.Entries = append(c.Entries, outbox.Tallied{Acceptance: outbox.Acceptance{Account: "a", Events: 1}, At: c.At, Last: fmt.Sprint(r.next)})
		r.has[fmt.Sprint("a/", r.next)] = recorded
	}
	r.mu.Unlock()
	r.apply(c)
}

func (r *replica) restart(node string) { r.apply(&outbox.Tally{NodeID: node, Sender: 2, Number: 1}) }

func (r *replica) wantGaps(away []string, n int) {
	r.t.Helper()
	r.Repair(r.t.Context(), away)
	if own, other := r.Gaps("a", away), r.Gaps("b", away); len(own) != n || len(other) > 0 {
		r.t.Errorf("the gaps are %v, and %v of another account; want %d", own, other, n)
	}
}

// INV repair-unmatched-found-or-gap.
func TestBuffer_unmatchedOfAKilledNode(t *testing.T) {
	watch(t, 0, func(r *replica) {
		r.tally("n2", 3*batch, true)
		time.Sleep(3 * time.Second)
		at := time.Now()
		r.tally("n2", 1, false)
		r.wantGaps(nil, 0)
		r.wantGaps([]string{"n2"}, 1)
		r.wantGaps([]string{"n2"}, 1)
		r.want(0, 0)
		if r.asked != 2*batch {
			t.Errorf("%d were looked up", r.asked)
		}
		r.restart("n2")
		r.wantGaps(nil, 0)
		r.want(0, 1)
		if r.losses[0].Account != "a" || r.losses[0].Gap != (event.Gap{Reason: event.GapLost, From: at.Add(-tallySkew).UTC(), To: at.Add(tallySkew).UTC()}) {
			t.Errorf("lost: %+v", r.losses)
		}
	})
}

// INV repair-unmatched-found-or-gap: another node asks for the gaps while the check is under way.
func TestBuffer_unmatchedOfARestartedNodeUntilTheCheck(t *testing.T) {
	watch(t, 0, func(r *replica) {
		r.tally("n2", 1, false)
		answers := r.holdAnswers()
		r.restart("n2")
		if gaps := r.Gaps("a", nil); len(gaps) != 1 {
			t.Errorf("during the check, the gaps are %v", gaps)
		}
		close(answers)
		r.wantGaps(nil, 0)
		r.want(0, 1)
	})
}

// INV repair-own-before-flush: no check has settled the previous process, which may not even be known to have ended.
func TestBuffer_ownUnmatchedBeforeAFlush(t *testing.T) {
	watch(t, 0, func(r *replica) {
		r.tally("n1", 1, true)
		r.tally("n1", 1, false)
		r.want(0, 0)
		r.flush()
		r.want(0, 1)
		r.restart("n1")
		r.apply(&outbox.Tally{NodeID: "n1", Sender: 2, Number: 2, Entries: []outbox.Tallied{{Acceptance: outbox.Acceptance{Account: "a", Events: 1}, Last: "under way"}}})
		r.flush()
		r.want(0, 1)
	})
}

// No check can settle the previous process of n2, and this node may be the last that knows its counts.
func TestBuffer_unfoundUnmatchedBeforeAFlush(t *testing.T) {
	watch(t, 0, func(r *replica) {
		r.partial = true
		r.tally("n2", 1, true)
		r.tally("n2", 1, false)
		r.wantGaps([]string{"n2", "n3"}, 1)
		r.flush()
		r.want(0, 0)
		r.restart("n2")
		r.wantGaps([]string{"n2", "n3"}, 1)
		r.want(0, 0)
		r.flush()
		r.want(0, 1)
	})
}

func TestBuffer_unmatchedOfANodeThatWasOnlyAway(t *testing.T) {
	watch(t, 0, func(r *replica) {
		r.tally("n2", 1, false)
		r.wantGaps([]string{"n2"}, 1)
		r.wantGaps(nil, 0)
		r.wantGaps([]string{"n2"}, 1) // the request may have been under way
		time.Sleep(Quiet + 2*interval)
		r.tally("n2", 1, true)
		r.restart("n2")
		r.want(0, 0)
	})
}

// INV repair-kept-until-quiet: it has answered from its memory.
func TestBuffer_unmatchedOfANodeThatIsKilledWhenItIsBack(t *testing.T) {
	watch(t, 0, func(r *replica) {
		r.tally("n2", 1, false)
		r.wantGaps([]string{"n2"}, 1)
		r.has["a/1"] = true
		r.wantGaps(nil, 0)
		r.lose()
		r.wantGaps([]string{"n2"}, 1)
		r.has["a/1"] = true
		r.wantGaps(nil, 0)
		time.Sleep(Quiet + interval)
		r.want(0, 0)
		if len(r.tallies.of) > 0 {
			t.Error("its counts are still in memory")
		}
	})
}

func TestBuffer_unmatchedOfARemovedNode(t *testing.T) {
	watch(t, 0, func(r *replica) {
		r.tally("removed", MaxTallied+1, false)
		time.Sleep(Quiet + interval)
		r.want(0, MaxTallied)
		if len(r.tallies.of) > 0 {
			t.Error("its counts are still in memory")
		}
	})
}

// INV repair-unmatched-found-or-gap: n2 is silent for one reader. It answers another, or goes on counting.
func TestBuffer_unmatchedOfANodeThatFailsOneCall(t *testing.T) {
	watch(t, 0, func(r *replica) {
		away := []string{"n2"}
		r.tally("n2", 1, false)
		r.Repair(r.t.Context(), away)
		r.has["a/1"] = true
		r.wantGaps(nil, 0)
		if len(r.Gaps("a", away)) != 1 {
			t.Error("another reader has ended the gap")
		}
		r.lose()
		answers := r.holdAnswers()
		go r.Repair(r.t.Context(), away)
		synctest.Wait()
		r.tally("n2", 1, false)
		close(answers)
		synctest.Wait()
		if len(r.Gaps("a", away)) != 1 {
			t.Error("a count during the check has ended the gap")
		}
	})
}

// A reader may have come before the copy that the check finds.
func TestBuffer_unmatchedFoundByTheCheck(t *testing.T) {
	watch(t, 0, func(r *replica) {
		r.tally("n2", 1, true)
		if read := time.Now(); r.Repair(r.t.Context(), []string{"n2"}).Before(read) {
			t.Error("the reader does not read again")
		}
		r.wantGaps([]string{"n2"}, 0)
	})
}

// INV repair-kept-until-quiet: the copy that a check has found is on n3.
func TestBuffer_unmatchedWithAFurtherNodeAway(t *testing.T) {
	watch(t, 0, func(r *replica) {
		r.tally("n2", 1, true)
		r.wantGaps([]string{"n2"}, 0)
		r.lose()
		r.wantGaps([]string{"n2", "n3"}, 1)
	})
}

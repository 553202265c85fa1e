package cluster_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
)

// TestHint_commitIsKnownAtOnce: a follower applies what was committed one way
// after the leader does, not with the next heartbeat or after CommitTimeout.
func TestHint_commitIsKnownAtOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const oneWay = time.Millisecond
		s := newSim(t, 3, changed(func(o *cluster.Options) { o.CommitTimeout = 10 * time.Second }))
		leader := s.WaitLeader("config")
		s.Net.Latency(oneWay, 0)
		for i := range 20 {
			index, _, err := s.config(leader).Propose(t.Context(), fmt.Append(nil, i))
			if err != nil {
				t.Fatal(err)
			}
			begin := time.Now()
			for _, id := range s.others(leader) {
				if err := s.config(id).WaitApplied(t.Context(), index); err != nil {
					t.Fatal(err)
				}
			}
			if d := time.Since(begin); d > 10*oneWay {
				t.Errorf("command %d was applied everywhere %s after the leader", i, d)
			}
			begin = time.Now()
			s.propose(s.others(leader)[0], "config", "forwarded")
			if d := time.Since(begin); d > 12*oneWay {
				t.Errorf("a write at a follower took %s", d)
			}
			time.Sleep(time.Second) // nothing else is under way
		}
		s.Close()
	})
}

// TestHint_term: INV cluster-hint-of-own-term, only who leads notes what to tell, with its term,
// and a hint of a term that is over changes nothing.
func TestHint_term(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3)
		old := s.WaitLeader("config")
		index, _, err := s.config(old).Propose(t.Context(), []byte("x"))
		if err != nil {
			t.Fatal(err)
		}
		term := s.config(old).Term()
		if leading, known := s.config(old).HintForTest(index, term); leading != term || known < index {
			t.Errorf("the leader of term %d tells %d as of term %d", term, known, leading)
		}
		for _, id := range s.others(old) {
			if leading, known := s.config(id).HintForTest(index+100, term); leading == term || known > 100 {
				t.Errorf("the follower %s tells %d as of term %d", id, known, leading)
			}
		}
		s.leads(s.others(old)[0], "config")
		now := s.WaitLeader("config")
		third := s.others(old, now)[0]
		s.Wait("all follow", func() bool {
			id, ok := s.config(third).Leader()
			return ok && id == now && s.config(third).Term() > term
		})
		if known, err := s.config(old).SendHintForTest(third, term, index, term); err != nil || !known {
			t.Errorf("a hint of an old term: %v, %v; who is ahead needs no more", known, err)
		}
		if id, ok := s.config(third).Leader(); !ok || id != now {
			t.Errorf("%s follows %q after a hint of an old term", third, id)
		}
		// An entry that the follower does not have: it must not take it for committed.
		if known, err := s.config(now).SendHintForTest(third, s.config(now).Term(), index+100, term+1); err != nil || known {
			t.Errorf("a hint of an entry that is not there: %v, %v", known, err)
		}
		// What the new leader itself writes may arrive meanwhile, and it may apply that later than a follower.
		after := s.config(third).AppliedIndex()
		if err := s.config(now).Linearize(t.Context()); err != nil {
			t.Fatal(err)
		}
		if committed := s.config(now).AppliedIndex(); after > committed {
			t.Errorf("it applied up to %d on the word of a hint, of %d that are committed", after, committed)
		}
		s.propose(third, "config", "y")
		s.Close()
	})
}

// TestHint_spacing: the last commit of a burst in an event group reaches every follower,
// and one that waits for its own write is not held back.
func TestHint_spacing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3, changed(func(o *cluster.Options) { o.CommitTimeout = 10 * time.Second }))
		followers := s.others(s.WaitLeader("events"))
		s.Net.Latency(100*time.Microsecond, 0)
		writer, other := s.Node(followers[0]).Group("events"), s.Node(followers[1]).Group("events")
		begin := time.Now()
		for range 100 {
			s.propose(followers[0], "events", "x")
		}
		if d := time.Since(begin) / 100; d > 2*time.Millisecond {
			t.Errorf("a write at a follower took %s", d)
		}
		begin = time.Now()
		if err := other.WaitApplied(t.Context(), writer.AppliedIndex()); err != nil || time.Since(begin) > 10*time.Millisecond {
			t.Errorf("the other follower had it after %s: %v", time.Since(begin), err)
		}
		s.Close()
	})
}

// TestHint_canWait: a busy follower hears of a command that can wait with the next one, or a little later.
func TestHint_canWait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSim(t, 3, changed(func(o *cluster.Options) {
			o.CommitTimeout, o.Groups[1].CanWait = 10*time.Second, func(cmd []byte) bool { return string(cmd) == "calm" }
		}))
		leader := s.WaitLeader("events")
		follower := s.others(leader)[0]
		s.Net.Latency(100*time.Microsecond, 0)
		lacks := func(after time.Duration) uint64 {
			time.Sleep(after)
			return s.ledgerOf(leader, "events").length() - s.ledgerOf(follower, "events").length()
		}
		const soon, later = 5 * time.Millisecond, 25 * time.Millisecond
		for i, step := range []struct {
			at, cmd string
			after   time.Duration
			lacks   uint64
		}{
			{leader, "urgent", soon, 0},
			{leader, "calm", soon, 1},
			{leader, "urgent", soon, 0},
			{leader, "calm", later, 0},
			{follower, "calm", 0, 0},
		} {
			began := time.Now()
			s.propose(step.at, "events", step.cmd)
			if took := time.Since(began); took > soon {
				t.Errorf("step %d: the proposal took %s", i, took)
			}
			if n := lacks(step.after); n != step.lacks {
				t.Errorf("step %d: the follower lacks %d commands, want %d", i, n, step.lacks)
			}
		}
		s.Close()
	})
}

// TestHint_beforeTheWrite: INV cluster-hint-as-leader-sends, a follower with a slow disk applies
// what was committed before it writes the entries that came with the news, and no more than that.
func TestHint_beforeTheWrite(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const write = 2 * time.Millisecond
		s := newSim(t, 3, changed(func(o *cluster.Options) { o.CommitTimeout = 10 * time.Second }))
		leader := s.WaitLeader("events")
		slow := s.others(leader)[0]
		s.Disk(slow).Takes(write)
		for range 20 { // it learns its pace
			s.propose(slow, "events", "x")
		}
		// The hint for the first is held back by hintSpacing; the second brings the news.
		s.propose(leader, "events", "first")
		time.Sleep(write + time.Microsecond)
		s.Disk(slow).Pause()
		want := s.ledgerOf(leader, "events").length()
		if have := s.ledgerOf(slow, "events").length(); have != want-1 {
			t.Fatalf("it has applied %d of %d: the test shows nothing", have, want)
		}
		s.propose(leader, "events", "second")
		time.Sleep(time.Microsecond)
		if have := s.ledgerOf(slow, "events").length(); have != want {
			t.Errorf("it has applied %d while it writes the next entry, want %d", have, want)
		}
		s.Disk(slow).Resume()
		s.Close()
	})
}

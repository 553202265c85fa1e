package erasure

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"example.com/belfry/cluster/transport"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func TestSample_keepsTheNewestOfAllNodes(t *testing.T) {
	t.Parallel()
	ref := func(n int) event.Ref {
		return event.Ref{AcceptedAt: time.Unix(int64(n), 0).UTC(), EventID: fmt.Sprint("e", n)}
	}
	of := func(events ...int) *sample {
		s := newSample(1)
		for _, n := range events {
			s.add(0, ref(n))
		}
		return s
	}
	own, other, released := of(3, 9, 1, 9, 5, 2, 4), of(7, 9, 8), of(6, 7)
	for _, answer := range []any{other.encoded(), released.encode(), []byte(nil)} {
		var c encodedSample
		b, err := json.Marshal(answer)
		must(t, err)
		must(t, json.Unmarshal(b, &c))
		own.join(c)
	}
	if want := []event.Ref{ref(9), ref(8), ref(7), ref(5), ref(4)}; own.outcome().Events != 9 || own.outcomes()[0].Events != 9 || !slices.Equal(own.newest, want) {
		t.Errorf("%+v, the newest %v", own.outcome(), own.newest)
	}
}

func TestPreview_ofAList(t *testing.T) {
	inWorld(t, func(w *world) {
		t, n := w.t, w.node("n1")
		w.hold("n1", "a")
		w.hold("n2", "a", "b")
		d := model.ErasureDraft{Account: model.DefaultAccount, Search: model.NewSecret(event.ErasureTerms{Values: []string{number, "nobody"}}.Search()), Terms: 2}
		if _, err := n.Preview(t.Context(), d); model.CodeOf(err) != model.CodeConflict {
			t.Errorf("below the level: %v", err)
		}
		must(t, n.Writer.SetFeatureLevel(t.Context(), model.Actor{}, model.LevelFour))
		if p, err := n.Preview(t.Context(), d); err != nil || p.Events != 2 || !slices.Equal(p.Newest, []string{"b", "a"}) {
			t.Errorf("dry run: %+v, %v", p, err)
		}
		// Release 59fca5ec asks for a bare tally.
		var tally []byte
		b, err := n.Call(t.Context(), "n2", methodCount, []byte(`{"account":"default","before":"2100-01-01T00:00:00Z"}`))
		if err != nil || json.Unmarshal(b, &tally) != nil || len(tally) != 2*8 {
			t.Errorf("the response to a released node: %s, %v", b, err)
		}
		w.erase("x", d)
		w.expect("x", 2, "")
	})
}

func TestPreview_countsEachTerm(t *testing.T) {
	inWorld(t, func(w *world) {
		t, n := w.t, w.node("n1")
		must(t, n.Writer.SetFeatureLevel(t.Context(), model.Actor{}, model.LevelFour))
		w.hold("n1", "a")
		w.hold("n2", "a", "b")
		w.change(func() { w.nodes["n3"].events["c"] = `{"to":"` + number + `","customer":"cus_Q81xT1"}` })
		terms := event.ErasureTerms{Searches: []string{number, "ann@example.com", number[1:]}, Values: []string{"cus_Q81xT1"}}
		d := model.ErasureDraft{Account: model.DefaultAccount, Search: model.NewSecret(terms.Search()), Terms: terms.Count()}
		p, err := n.Preview(t.Context(), d)
		if want := []model.ErasureOutcome{{Events: 3}, {}, {Events: 3}, {Events: 1}}; err != nil || p.Events != 3 || !slices.Equal(p.Terms, want) {
			t.Errorf("%+v, %v", p, err)
		}
		w.node("n3").gaps = []event.Gap{{Reason: event.GapMigrating}}
		if p, err := n.Preview(t.Context(), d); err != nil || !slices.Equal(p.Unreachable, []string{"n3"}) {
			t.Errorf("while n3 migrates its history: %+v, %v", p, err)
		}
	})
}

// Release 0.4 has no tallies of terms, so its events may be those of any.
func TestSample_termsOfAReleasedNode(t *testing.T) {
	t.Parallel()
	own, theirs := newSample(2), newSample(2)
	theirs.join(encodedSample{})
	if len(theirs.outcomes()) != 2 {
		t.Error("a node without events has hidden the counts")
	}
	theirs.join(encodedSample{Tally: make([]byte, 8)})
	theirs.join(newSample(2).encoded())
	own.join(theirs.encoded())
	if own.outcomes() != nil || own.outcome().Events != 1 {
		t.Errorf("%+v, by term %+v", own.outcome(), own.outcomes())
	}
}

func TestSample_longestList(t *testing.T) {
	t.Parallel()
	const exact = maxExactOfTerms / model.MaxErasureTerms
	s := newSample(model.MaxErasureTerms)
	for term, events := range []int{exact, exact + 1, maxExact} {
		for i := range events {
			s.add(term, event.Ref{EventID: fmt.Sprint(i)})
		}
		got := s.outcomes()[term]
		if got.Estimated != (events > exact) || got.Events < max(exact, events*9/10) || got.Events > events*11/10 {
			t.Errorf("%d events are counted as %+v", events, got)
		}
	}
	largest := s.encoded()
	largest.Terms = slices.Repeat(largest.Terms[2:3], model.MaxErasureTerms)
	if b, err := json.Marshal(largest); err != nil || len(b) > transport.MaxBody {
		t.Errorf("the largest reply has %d bytes: %v", len(b), err)
	}
}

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
	own, other, third := of(3, 9, 1, 9, 5, 2, 4), of(7, 9, 8), of(6, 7)
	for _, answer := range []encodedSample{other.encoded(), third.encoded(), of().encoded()} {
		var c encodedSample
		b, err := json.Marshal(answer)
		must(t, err)
		must(t, json.Unmarshal(b, &c))
		own.join(c)
	}
	if want := []event.Ref{ref(9), ref(8), ref(7), ref(6), ref(5)}; own.outcome().Events != 9 || own.outcomes()[0].Events != 9 || !slices.Equal(own.newest, want) {
		t.Errorf("%+v, the newest %v", own.outcome(), own.newest)
	}
}

func TestPreview_ofAList(t *testing.T) {
	inWorld(t, func(w *world) {
		t, n := w.t, w.node("n1")
		w.hold("n1", "a")
		w.hold("n2", "a", "b")
		d := model.ErasureDraft{Account: model.DefaultAccount, Search: model.NewSecret(event.ErasureTerms{Values: []string{number, "nobody"}}.Search()), Terms: 2}
		if p, err := n.Preview(t.Context(), d); err != nil || p.Events != 2 || !slices.Equal(p.Newest, []string{"b", "a"}) {
			t.Errorf("dry run: %+v, %v", p, err)
		}
		w.erase("x", d)
		w.expect("x", 2, "")
	})
}

func TestPreview_countsEachTerm(t *testing.T) {
	inWorld(t, func(w *world) {
		t, n := w.t, w.node("n1")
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

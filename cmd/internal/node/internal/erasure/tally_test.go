package erasure

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func TestSample_keepsTheNewestOfAllNodes(t *testing.T) {
	t.Parallel()
	ref := func(n int) event.Ref {
		return event.Ref{AcceptedAt: time.Unix(int64(n), 0).UTC(), EventID: fmt.Sprint("e", n)}
	}
	of := func(events ...int) (s sample) {
		for _, n := range events {
			s.add(ref(n))
		}
		return s
	}
	own, other, released := of(3, 9, 1, 9, 5, 2, 4), of(7, 9, 8), of(6, 7)
	for _, answer := range []any{counted{other.encode(), other.newest}, released.encode(), []byte(nil)} {
		var c counted
		b, err := json.Marshal(answer)
		must(t, err)
		must(t, json.Unmarshal(b, &c))
		own.join(c)
	}
	if want := []event.Ref{ref(9), ref(8), ref(7), ref(5), ref(4)}; own.outcome().Events != 9 || !slices.Equal(own.newest, want) {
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

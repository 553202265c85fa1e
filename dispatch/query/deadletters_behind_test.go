package query

import (
	"context"
	"errors"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// The replica gets each dead letter only when it catches up.
func TestService_DeadLetters_replicaBehind(t *testing.T) {
	t.Parallel()
	l := newLister(t)
	e := l.numbered(1, "x", "SMS")
	l.o.CatchUp = func(context.Context, int) error { l.dead(e, "p"); return nil }
	if page, err := l.DeadLetters(t.Context(), "a", event.DeadFilter{}, time.Time{}, 10); err != nil || len(page.DeadLetters) != 1 || page.Incomplete {
		t.Errorf("the list: %+v, %v", page, err)
	}
	e = l.numbered(2, "y", "SMS")
	if d, err := l.DeadLetter(t.Context(), "a", catchUpID(e, &model.Profile{ID: "p"}, 2)); err != nil || d.Event.ID != "y" {
		t.Errorf("one dead letter: %+v, %v", d, err)
	}
	l.o.CatchUp = func(context.Context, int) error { return errors.New("no leader") }
	if page, err := l.DeadLetters(t.Context(), "a", event.DeadFilter{}, time.Time{}, 10); err != nil || len(page.DeadLetters) != 2 || !page.Incomplete {
		t.Errorf("without a leader: %+v, %v", page, err)
	}
}

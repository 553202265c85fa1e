package fairshare

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// An account that has all places gives them up to others until it has no more than
// one more than they, and is told of its own alone. INV api-fair-places.
func TestSlots(t *testing.T) {
	t.Parallel()
	p := NewSlots("thing", "wait", 4, 4)
	enter := func(key, want string) context.Context {
		t.Helper()
		ctx, _, err := p.Acquire(t.Context(), key)
		if got := fmt.Sprint(err); err != nil && (want == "" || !strings.Contains(got, want) || model.CodeOf(err) != model.CodeLimit) || err == nil && want != "" {
			t.Fatalf("%s: %v, want %q", key, err, want)
		}
		return ctx
	}
	var greedy []context.Context
	for range 4 {
		greedy = append(greedy, enter("greedy", ""))
	}
	enter("greedy", "the account already has 4 things on this server, which is the limit: wait")
	small := enter("small", "")
	enter("small", "")
	enter("small", "the account has 2 things on this server, which is its current share: wait")
	enter("greedy", "the account has 2 things on this server, which is its current share: wait")
	enter("third", "")
	enter("fourth", "")
	enter("fifth", "this server cannot serve more things at the moment: wait")
	for i, ctx := range greedy {
		if given := errors.Is(context.Cause(ctx), ErrPreempted); given != (i > 0) {
			t.Errorf("the place %d of greedy was given away: %v", i, given)
		}
	}
	if small.Err() != nil || p.n != 4 {
		t.Errorf("the first place of small ended with %v; %d are taken", small.Err(), p.n)
	}
}

// An account alone has half of the room, and leaves some for others; what is given
// back is free again.
func TestBytes(t *testing.T) {
	t.Parallel()
	b := NewBytes(100)
	for i, step := range []struct {
		key  string
		n    int64
		want bool
	}{
		{"greedy", 50, true}, {"greedy", 1, false}, {"small", 26, false}, {"small", 25, true}, {"small", 1, false}, {"third", 13, false}, {"third", 12, true}, {"fourth", 6, true},
	} {
		if got := b.Take(step.key, step.n); got != step.want {
			t.Errorf("step %d: %s gets %d: %v", i, step.key, step.n, got)
		}
	}
	for key, n := range map[string]int64{"greedy": 50, "small": 25, "third": 12, "fourth": 6} {
		b.Give(key, n)
	}
	if b.used != 0 || len(b.keys) != 0 {
		t.Errorf("%d bytes of %v are left", b.used, b.keys)
	}
}

// A key that has released its slots is forgotten.
func TestSlots_released(t *testing.T) {
	t.Parallel()
	s := NewSlots("thing", "wait", 1, 1)
	_, release, err := s.Acquire(t.Context(), "a")
	if err != nil {
		t.Fatal(err)
	}
	release()
	if s.Len() > 0 || len(s.taken) > 0 {
		t.Errorf("%d slots of %d keys are left", s.Len(), len(s.taken))
	}
}

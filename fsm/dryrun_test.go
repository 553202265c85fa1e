package fsm

import (
	"fmt"
	"reflect"
	"runtime"
	"sync"
	"testing"

	"example.com/belfry/fsm/model"
)

// hooked is a step that calls a function first.
type hooked struct {
	CreateSubscription
	first func()
}

func (h hooked) apply(t *txn) (any, error) {
	h.first()
	return h.CreateSubscription.apply(t)
}

// Each attempt of a dry run meets a change, which it lets pass if it is long and has not done so too often.
func TestTogether_dryRunGivesWay(t *testing.T) {
	t.Parallel()
	for size, want := range map[int]int{minYieldStep: 1, minYieldStep + 1: 1 + maxYields} {
		s, attempts := newTogether(t), 0
		var changes sync.WaitGroup
		cs := []Command{hooked{CreateSubscription{Subscription: testSub("a", "first", "p")}, func() {
			changes.Wait() // the one that the last attempt gave way to
			attempts++
			changes.Go(func() {
				mustDo(t, s, CreateSubscription{head(epoch), testSub("a", fmt.Sprint("real", attempts), "p"), nil})
			})
			for s.applyWaiting.TryRLock() {
				s.applyWaiting.RUnlock()
				runtime.Gosched()
			}
		}}}
		for len(cs) < size {
			cs = append(cs, CreateSubscription{Subscription: testSub("a", fmt.Sprint("s", len(cs)), "p")})
		}
		err := s.try(steps(cs...))
		changes.Wait()
		stored, _ := s.ListSubscriptions("a", "SMS", model.SubscriptionFilter{}, 0, 1)
		if err != nil || attempts != want || stored.Total != 1+want {
			t.Errorf("%d steps: %v after %d attempts, want %d; %d subscriptions", size, err, attempts, want, stored.Total)
		}
	}
}

func TestInKeyOrder(t *testing.T) {
	t.Parallel()
	create := func(id string) Command { return CreateSubscription{Subscription: testSub("a", id, "p")} }
	ids := []string{"z", "y", "x", "b", "a"}
	cs := []Command{UpdateProfile{ID: "z"}, create("y"), create("x"), DeleteProfile{ID: "b"}, DeleteProfile{ID: "a"}}
	var prepared []preparedStep
	for i, c := range cs {
		prepared = append(prepared, preparedStep{Command: c, outcome: model.ObjectOutcome{ID: ids[i]}})
	}
	if got, want := inKeyOrder(steps(cs...), prepared), steps(cs[0], cs[2], cs[1], cs[3], cs[4]); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}

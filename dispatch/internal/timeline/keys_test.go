package timeline

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/fsm/model"
)

func has(keys event.Keys, e *event.Event) bool { return HasKeys(&event.Filter{Keys: &keys}, e) }

// The history stores keys, so these values never change.
func TestKeys_stored(t *testing.T) {
	t.Parallel()
	e := &event.Event{
		Channel: "SMS", Name: "DELIVERY", Resource: "+4915550100001", ApplicationID: "a", EntityID: "e", CallsConfigurationID: "c", User: "u", OrderingKey: "k",
		ConfigIndex: 5, Erased: true,
	}
	got := fmt.Sprintf("%x", append(AppendDeliveryKeys(AppendEventKeys(nil, e), "p", "s"), StatusKey(event.StatusDead)))
	if want := "[a3482e4b c0b4bd0f 2d87fadb f0c6cdd ea1ba5e2 580dd40e 8fedfdae 75e2a489 fdfd18fc 270c7c0d e401d492 656a6e67 f37e14d8 20a59eca 61ed4072]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if sign, _ := Sign(e, "s"); sign != 0xab776291ccb9651d {
		t.Errorf("the sign is %#x", sign)
	}
}

func TestMatchedBefore(t *testing.T) {
	t.Parallel()
	indexes := []uint64{1<<32 - 1, 1 << 32, 1<<32 + 1, math.MaxUint64 - 1, math.MaxUint64}
	for i := range uint64(70) {
		indexes = append(indexes, i)
	}
	for _, before := range indexes {
		for _, at := range indexes {
			if got := has(event.Keys{MatchedBefore(before)}, &event.Event{ConfigIndex: at}); got != (at < before) {
				t.Errorf("matched at %d, before %d: %t", at, before, got)
			}
		}
	}
}

func pick[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

func randomEvent(r *rand.Rand) event.Event {
	text := func() string { return pick(r, "", "1", "2") }
	return event.Event{
		Channel: pick(r, "SMS", "shop"), Name: pick(r, "order.paid", "order.sent", "user.new"), Resource: pick(r, "", "1", "4915550100001", "+4915550100001"),
		ApplicationID: text(), EntityID: text(), CallsConfigurationID: text(), User: text(), OrderingKey: text(),
	}
}

// An event has the keys and the sign of a filter exactly if it fits, also where its members have each other's values.
func TestEventKeysOf(t *testing.T) {
	t.Parallel()
	r, fitted := rand.New(rand.NewPCG(1, 1)), 0
	for range 20_000 {
		e, x := randomEvent(r), randomEvent(r)
		some := func(value string) string { return pick(r, "", value) }
		f := event.Filter{
			Channel: some(x.Channel), Name: some(x.Name), Resource: some(x.Resource), ApplicationID: some(x.ApplicationID), EntityID: some(x.EntityID),
			User: some(x.User), OrderingKey: some(x.OrderingKey),
		}
		fits := f.MatchesEvent(&e, e.ReceivedAt)
		if has(EventKeysOf(&f), &e) != fits {
			t.Fatalf("%+v fits %+v: %t, and its keys say otherwise", e, f, fits)
		}
		sign, _ := Sign(&e, "one", "two")
		f.SubscriptionID = pick(r, "", "one", "two")
		if want, mask := SignOf(&f); sign&mask == want != fits {
			t.Fatalf("%+v fits %+v: %t, and its sign says otherwise", e, f, fits)
		}
		if fits {
			fitted++
		}
	}
	if fitted < 1000 {
		t.Errorf("only %d events fitted", fitted)
	}
}

// The keys of subscriptions select every event that these match, also once it is erased, and leave out most others.
func TestSelectedBy(t *testing.T) {
	t.Parallel()
	r, matched, leftOut := rand.New(rand.NewPCG(1, 2)), 0, 0
	for range 20_000 {
		subs := make([]model.Subscription, 1+r.IntN(3))
		for i := range subs {
			x, y := randomEvent(r), randomEvent(r)
			subs[i] = model.Subscription{
				Channel: x.Channel, Events: pick(r, nil, []model.EventRef{{Event: x.Name}}, []model.EventRef{{Event: y.Name}, {Event: "order.*"}}),
				Criteria:  pick(r, nil, []model.Criterion{{ApplicationID: x.ApplicationID, EntityID: x.EntityID}, {EntityID: y.EntityID, CallsConfigurationID: y.CallsConfigurationID}}),
				Resources: pick(r, nil, []string{x.Resource}), Users: pick(r, nil, nil, []string{x.User, y.User}),
			}
		}
		e, keys := randomEvent(r), SelectedBy(subs)
		selected := has(keys, &e)
		if !selected {
			leftOut++
		}
		if !slices.ContainsFunc(subs, func(s model.Subscription) bool { return len(new(index.Filters).Explain(&s, &e)) == 0 }) {
			continue
		}
		matched++
		erased := e
		erased.Erase()
		if !selected || !has(keys, &erased) {
			t.Fatalf("%+v is left out by the keys of %+v", e, subs)
		}
	}
	if matched < 2000 || leftOut < 8000 {
		t.Errorf("%d events matched, and %d were left out", matched, leftOut)
	}
}

func TestSelectedBy_manyKeys(t *testing.T) {
	t.Parallel()
	for users, selected := range map[int]bool{MaxGroupKeys - 1: false, MaxGroupKeys: true} { // one key is for erased events
		s := model.Subscription{Channel: "SMS"}
		for i := range users {
			s.Users = append(s.Users, fmt.Sprint(i))
		}
		if got := has(SelectedBy([]model.Subscription{s}), &event.Event{Channel: "SMS", User: "another"}); got != selected {
			t.Errorf("with %d users, another one's event is selected: %t", users, got)
		}
	}
}

package routing

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"example.com/belfry/fsm/model"
)

// pairwise is Overlaps without an index.
func pairwise(subs []model.Subscription, mode model.Routing) (found []Overlap) {
	all := candidates(subs, mode)
	for i, b := range all {
		for _, a := range all[:i] {
			if a.Channel == b.Channel && a.GroupID == b.GroupID {
				found = append(found, a.overlaps(b)...)
			}
		}
	}
	return found
}

// shadowingByAll is Shadowing without an index.
func shadowingByAll(all []*candidate, r *candidate, events []string) (lost []Overlap) {
	group := slices.DeleteFunc(slices.Clone(all), func(x *candidate) bool {
		return x.Channel != r.Channel || x.GroupID != r.GroupID || x.Filter != "" && x.Filter != r.Filter
	})
	for p := range r.minimalProbes(events) {
		winner, rank := best(group, p)
		if winner == r.Subscription {
			return nil
		}
		if !slices.ContainsFunc(lost, func(o Overlap) bool { return o.Winner == winner }) {
			own, _ := r.match(p)
			lost = append(lost, Overlap{r.GroupID, winner, r.Subscription, rank.Why(own)})
		}
	}
	return lost
}

// drawn returns subscriptions in which each condition is absent, common or always there.
func drawn(rng *rand.Rand, n int) (subs []model.Subscription) {
	one := func(values ...string) string { return values[rng.IntN(len(values))] }
	list := func(values ...string) func() []string {
		share := rng.IntN(3)
		return func() []string {
			if rng.IntN(2) >= share {
				return nil
			}
			return []string{one(values...), one(values...)}[rng.IntN(2):]
		}
	}
	resources, users, entities := list("+441632960100", "441632960100", "+x", "x", ""), list("a", "b", "c", ""), list("a", "b", "c", "")
	words := list("stop", "STOP!", "stop.1", "stop.2", "👍", "👎", "👍👎", "❤️", "stop👍", "™", "👍stop", "a", "a.b", "b", "?", "two words", " ")
	events := list(InboundMessage, InboundMessage, InboundMessage, InboundMessage, "CLICK", "invoice.paid", "invoice.*", "IN*")
	if rng.IntN(3) == 0 {
		events = list("*", "i*", "invoice", "invoice*", "invoice.*", "invoice.paid", "invoice.paid*", "invoice.sent", "item.*", "C*", "CLICK", "a.*", "b.*", "b.c")
	} else if rng.IntN(2) == 0 {
		events = func() []string { return []string{InboundMessage} }
	}
	for i := range n {
		s := model.Subscription{
			ID: strconv.Itoa(i), Channel: "SMS", GroupID: one("", "g", "g", "g"), ProfileID: one("p", "p", "q"), Filter: one("", "", "x", "y"),
			Resources: resources(), Users: users(), Keywords: words(), Meta: model.Meta{CreatedIndex: rng.Uint64N(3)},
		}
		for _, e := range events() {
			s.Events = append(s.Events, model.EventRef{Event: e})
		}
		for _, e := range entities() {
			s.Criteria = append(s.Criteria, model.Criterion{EntityID: e, ApplicationID: one("", "a", "b"), CallsConfigurationID: one("", "", "a", "b")})
		}
		subs = append(subs, s)
	}
	return subs
}

// INV routing-index-changes-nothing.
//
//test:long seeds=120
func TestSet_asPairwise(t *testing.T) {
	t.Parallel()
	for _, seeds := range []uint64{16, 120} {
		t.Run(fmt.Sprint("seeds=", seeds), func(t *testing.T) {
			t.Parallel()
			compareWithPairwise(t, seeds)
		})
	}
}

func compareWithPairwise(t *testing.T, seeds uint64) {
	t.Helper()
	events, shadowed := []string{"CLICK", InboundMessage, "invoice.paid"}, 0
	for seed := range seeds {
		subs, mode := drawn(rand.New(rand.NewPCG(seed, 0)), maxUnsplit+int(seed%60)), []model.Routing{model.RoutingAll, model.RoutingBest}[seed%2]
		want := pairwise(subs, mode)
		if got := slices.Collect(Overlaps(subs, mode)); !slices.Equal(got, want) {
			t.Fatalf("seed %d: overlaps %s, want %s", seed, told(got), told(want))
		}
		set, all := NewSet(subs, mode), candidates(subs, mode)
		for _, r := range all {
			set.Add(r.at)
		}
		for _, r := range all {
			own := slices.DeleteFunc(slices.Clone(want), func(o Overlap) bool {
				return o.Winner.ProfileID == o.Loser.ProfileID || o.Winner != r.Subscription && o.Loser != r.Subscription
			})
			if got := slices.Collect(set.Contests(r.at)); !slices.Equal(got, own) {
				t.Fatalf("seed %d: contests of %s: %s, want %s", seed, r.ID, told(got), told(own))
			}
			untied := func(o Overlap) bool { return o.Why != Rank(0).Why(0) }
			won := func(o Overlap) bool { return o.Winner == r.Subscription }
			for _, x := range []struct {
				wanted   func(own, other Rank) bool
				optional func(Overlap) bool
			}{
				{func(own, other Rank) bool { return own == other }, untied},
				{func(own, other Rank) bool { return own.Score(0) <= other.Score(other) }, won},
			} {
				got := slices.DeleteFunc(slices.Collect(set.ContestsIf(r.at, x.wanted)), x.optional)
				if want := slices.DeleteFunc(slices.Clone(own), x.optional); !slices.Equal(got, want) {
					t.Fatalf("seed %d: contests of %s by rank: %s, want %s", seed, r.ID, told(got), told(want))
				}
			}
			lost := shadowingByAll(all, r, events)
			if got := set.Shadowing(r.at, events); !slices.Equal(got, lost) {
				t.Fatalf("seed %d: shadowing of %s: %s, want %s", seed, r.ID, told(got), told(lost))
			}
			shadowed += len(lost)
		}
	}
	if shadowed == 0 {
		t.Error("no subscription was shadowed")
	}
}

// apart returns n subscriptions that do not overlap, in each way in which they can differ.
func apart(t *testing.T, n int) map[string][]model.Subscription {
	t.Helper()
	const inbound = `"events":[{"event":"INBOUND_MESSAGE"}],`
	all := map[string][]model.Subscription{}
	for _, row := range []string{
		`"criteria":[{"applicationId":"app","entityId":"%[1]d"}]`,
		`"criteria":[{"applicationId":"%[1]d"}]`,
		`"criteria":[{"callsConfigurationId":"%[1]d"}]`,
		`"criteria":[{"applicationId":"%[2]d","entityId":"%[3]d"}]`,
		`"resources":["+441632960%[1]d","shop%[1]d"]`,
		`"resources":["a","b"],"users":["%[1]d"]`,
		`"events":[{"event":"type%[1]d"}]`,
		`"events":[{"event":"type%[1]d.*"}]`,
		`"events":[{"event":"a.%[1]d.*"},{"event":"b%[1]d"}]|"events":[{"event":"a.%[1]d"}]`,
		inbound + `"keywords":["%[4]c"]`,
		inbound + `"keywords":["👍%[4]c"]|` + inbound + `"keywords":["join:%[1]d"]`,
		inbound + `"keywords":["join%[1]d"]`,
		inbound + `"keywords":["join:%[1]d"]`,
		inbound + `"users":["%[1]d"]|"events":[{"event":"CLICK"}],"resources":["%[1]d"]`,
	} {
		for i := range n {
			all[row] = append(all[row], parse(t, fmt.Sprintf(row, i, i/20, i%20, '🌀'+i))...)
		}
	}
	return all
}

func TestSet_comparesFew(t *testing.T) {
	t.Parallel()
	for row, subs := range apart(t, 400) {
		set := NewSet(subs, model.RoutingBest)
		for _, r := range candidates(subs, model.RoutingBest) {
			if n := len(slices.Concat(set.group(r).narrow(nil, 0, r.search)...)); n > maxUnsplit {
				t.Fatalf("%s: subscription %d is compared with %d others", row, r.at, n)
			}
			set.Add(r.at)
		}
	}
}

func TestSet_leavesOutOtherRanks(t *testing.T) {
	t.Parallel()
	subs := append(slices.Repeat(parse(t, `"users":["u"]`), maxUnsplit+1), parse(t, `"resources":["r"],"profileId":"other"`)...)
	set, last := NewSet(subs, model.RoutingBest), len(subs)-1
	for i := range last {
		set.Add(i)
	}
	for rank, want := range map[Rank]int{ByUser: last, ByResource: 0} {
		if got := slices.Collect(set.ContestsIf(last, func(_, other Rank) bool { return other == rank })); len(got) != want {
			t.Errorf("rank %d: %s", rank, told(got))
		}
	}
}

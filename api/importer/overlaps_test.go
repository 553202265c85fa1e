package importer

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// randomChannel returns a channel with local subscriptions, imported ones in any order, and then new ones.
func randomChannel(rng *rand.Rand, n int) (mergedChannel, *list) {
	c := mergedChannel{channel: "SMS", imported: map[string]importedSub{}}
	l := &list{channel: c.channel, current: map[string]map[string]any{}, written: map[string]map[string]any{}}
	some := func() []string { return []string{strconv.Itoa(rng.IntN(4))}[rng.IntN(5)/4:] }
	ages, existing := rng.Perm(n), rng.IntN(n-18)
	mixed := n == 30 || rng.IntN(2) == 0
	slices.SortFunc(ages[existing:], func(a, b int) int { return b - a })
	for i, age := range ages {
		id := strconv.Itoa(i)
		c.subs = append(c.subs, model.Subscription{
			Channel: c.channel, ID: id, GroupID: "g"[rng.IntN(2):], ProfileID: strconv.Itoa(rng.IntN(3)), Resources: some(), Users: some(),
		})
		if i < existing {
			l.current[id] = map[string]any{}
		}
		if i >= existing || !mixed || rng.IntN(3) > 0 {
			c.imported[id] = importedSub{age, i >= existing && rng.IntN(8) == 0}
		}
	}
	return c, l
}

func routerFor(source, target model.Routing, fixed string) *router {
	r := &router{to: &server{}, source: source, target: target, fixedReason: fixed}
	r.to.me.Routing = target
	return r
}

// checkAllPairs repeats the checks of r's plan for every pair. It returns, by ID, the subscriptions that
// must be created before each one.
func checkAllPairs(r *router, ch *checkedChannel) (after map[string][]string) {
	after = map[string][]string{}
	for o := range routing.Overlaps(ch.subs, model.RoutingAll) {
		first, second := ch.idsInOrder(o)
		a, hasFirst := ch.imported[first]
		b, hasSecond := ch.imported[second]
		if o.Winner.ProfileID == o.Loser.ProfileID || !hasFirst && !hasSecond {
			continue
		}
		problem := r.conflictReason(ch, o)
		if problem == "" && isTie(o) {
			after[second] = append(after[second], first)
		}
		if !a.blocked && !b.blocked {
			r.recordOverlap(o, problem)
		}
	}
	return after
}

// The plan is that of a look at every pair, and the limit of counting changes no refusal.
//
// INV cli-import-same-receivers.
func TestRouter_asPairwise(t *testing.T) {
	t.Parallel()
	modes, states := []model.Routing{model.RoutingAll, model.RoutingBest}, map[string]bool{}
	for seed := range uint64(432) {
		rng := rand.New(rand.NewPCG(seed, 0))
		c, l := randomChannel(rng, 30+int(seed/400)*60)
		r := routerFor(modes[seed%2], modes[seed/2%2], "x"[seed/4%2:])
		r.plan([]mergedChannel{c})
		again := func() *router {
			x := *r
			x.refused, x.checked, x.result.Overlaps, x.result.Conflicts = map[[2]string]string{}, map[string]*checkedChannel{}, nil, nil
			return &x
		}
		want := again()
		after := checkAllPairs(want, r.checked[c.channel])
		if !reflect.DeepEqual(r.result, want.result) || !reflect.DeepEqual(r.refused, want.refused) {
			t.Fatalf("seed %d: planned %+v, want %+v", seed, r.result, want.result)
		}
		pairs := len(r.result.Overlaps) + len(r.result.Conflicts)
		for _, limit := range []int{0, max(0, pairs-1), pairs} {
			cut := again()
			cut.checkOverlaps(c, limit)
			if cut.result.OmittedMore != (limit < pairs) || len(cut.refused) != len(want.refused) {
				t.Fatalf("seed %d, %d of %d pairs: more %t, refused %v, want %v", seed, limit, pairs, cut.result.OmittedMore, cut.refused, want.refused)
			}
		}
		for _, s := range c.subs {
			if c.imported[s.ID].blocked {
				continue
			}
			why := want.refused[[2]string{c.channel, s.ID}]
			if i := slices.IndexFunc(after[s.ID], func(id string) bool { return !l.has(id) }); why == "" && i >= 0 {
				why = "subscription " + after[s.ID][i] + " must be created first"
			}
			state, reason := r.checkWritable(l, s.ID)
			if got, _, _ := strings.Cut(reason, ","); got != why {
				t.Fatalf("seed %d: %s is held by %q, want %q", seed, s.ID, got, why)
			}
			states[state] = true
			if state == "" && rng.IntN(8) > 0 {
				l.written[s.ID] = map[string]any{}
			}
		}
	}
	if len(states) != 3 {
		t.Errorf("only the states %v occurred", states)
	}
}

func TestMergedChannel_firstLocalOverlapAsPairwise(t *testing.T) {
	t.Parallel()
	outcomes := map[bool]bool{}
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 0))
		one := func(values ...string) []string { return strings.Fields(values[rng.IntN(len(values))]) }
		draw := func(profile string) model.Subscription {
			return model.Subscription{
				GroupID: ungrouped, ProfileID: profile,
				Resources: one("", "441632960100", "+441632960100"), Users: one("", "u"), Keywords: one("", "", "stop", "stop.1"),
			}
		}
		// Runs of equal subscriptions let the sets grow before an overlap counts.
		c := mergedChannel{imported: map[string]importedSub{}}
		for range 4 {
			s := draw(one("own", "own", "other", "imported", "imported")[0])
			for range 1 + rng.IntN(16) {
				s.ID = strconv.Itoa(len(c.subs))
				c.subs = append(c.subs, s)
				if s.ProfileID == "imported" {
					c.imported[s.ID] = importedSub{}
				}
			}
		}
		for _, orWins := range []bool{false, true} {
			want := find(routing.Overlaps(c.subs, model.RoutingAll), func(o routing.Overlap) bool {
				return o.Winner.ProfileID != o.Loser.ProfileID && (!c.isImported(o.Loser) || orWins && !c.isImported(o.Winner))
			})
			if got := c.firstLocalOverlap(orWins); !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d, orWins %t: %+v, want %+v", seed, orWins, got, want)
			}
			outcomes[want == nil] = true
		}
	}
	if len(outcomes) != 2 {
		t.Errorf("only the outcomes %v occurred", outcomes)
	}
}

// BenchmarkPlan is the part of an import that compares subscriptions with each other.
func BenchmarkPlan(b *testing.B) {
	for _, shape := range []string{"entities", "oneProfile", "allOverlap", "allConflict", "patterns", "ownWin", "missing", "reversed", "swapped"} {
		for _, n := range []int{40_000, 400_000} {
			b.Run(fmt.Sprint(shape, "/", n), func(b *testing.B) {
				c, r := mergedChannel{channel: "SMS", imported: map[string]importedSub{}}, routerFor(model.RoutingBest, model.RoutingBest, "fixed")
				for i := range n {
					s := model.Subscription{Channel: c.channel, ID: strconv.Itoa(i), ProfileID: strconv.Itoa(i)}
					e, firstHalf := importedSub{age: n - i}, i < n/2
					switch shape {
					case "patterns":
						s.Events = []model.EventRef{{Event: s.ID + ".*"}}
					case "ownWin", "missing", "reversed": // each of the first half beats each of the second
						s.Users = []string{s.ID}
						if firstHalf {
							s.Resources, s.Users = s.Users, nil
						}
						e.blocked = shape == "missing" && firstHalf
						if shape == "reversed" {
							e.age = i
						}
					case "swapped": // with its neighbour
						e.age = n - (i ^ 1)
					case "entities":
						s.Criteria = []model.Criterion{{ApplicationID: "app", EntityID: s.ID}}
					case "oneProfile":
						s.ProfileID = "p"
					case "allConflict":
						r.target = model.RoutingAll
					}
					c.subs, c.imported[s.ID] = append(c.subs, s), e
					if shape == "ownWin" && firstHalf {
						r.source = model.RoutingAll
						delete(c.imported, s.ID)
					}
				}
				for b.Loop() {
					r.plan([]mergedChannel{c})
					l := &list{channel: c.channel, written: map[string]map[string]any{}}
					for i := range c.subs {
						if state, _ := r.checkWritable(l, c.subs[i].ID); state == "" && !c.imported[c.subs[i].ID].blocked {
							l.written[c.subs[i].ID] = map[string]any{}
						}
					}
				}
			})
		}
	}
}

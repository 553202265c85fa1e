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

// drawnContest has subscriptions of the target's own, imported ones in any order, and then new ones.
func drawnContest(rng *rand.Rand) (contest, *list) {
	c := contest{channel: "SMS", entrants: map[string]entrant{}}
	l := &list{channel: c.channel, current: map[string]map[string]any{}, written: map[string]map[string]any{}}
	some := func() []string { return []string{strconv.Itoa(rng.IntN(4))}[rng.IntN(5)/4:] }
	ages, existing := rng.Perm(30), rng.IntN(12)
	slices.SortFunc(ages[existing:], func(a, b int) int { return b - a })
	for i, age := range ages {
		id := strconv.Itoa(i)
		c.subs = append(c.subs, model.Subscription{
			Channel: c.channel, ID: id, GroupID: "g"[rng.IntN(2):], ProfileID: strconv.Itoa(rng.IntN(3)), Resources: some(), Users: some(),
		})
		if i < existing {
			l.current[id] = map[string]any{}
		}
		if i >= existing || rng.IntN(3) > 0 {
			c.entrants[id] = entrant{age, i >= existing && rng.IntN(8) == 0}
		}
	}
	return c, l
}

func routerFor(source, target model.Routing, fixed string) *router {
	r := &router{to: &server{}, source: source, target: target, fixed: fixed}
	r.to.me.Routing = target
	return r
}

// judgeAllPairs judges again what r has planned, and returns for whom each subscription waits.
func judgeAllPairs(r *router, j *judged) (after map[string][]string) {
	after = map[string][]string{}
	for o := range routing.Overlaps(j.subs, model.RoutingAll) {
		first, second := j.pair(o)
		a, hasFirst := j.entrants[first]
		b, hasSecond := j.entrants[second]
		if o.Winner.ProfileID == o.Loser.ProfileID || !hasFirst && !hasSecond {
			continue
		}
		problem := r.conflict(j, o)
		if problem == "" && tied(o) {
			after[second] = append(after[second], first)
		}
		if !a.blocked && !b.blocked {
			r.note(o, problem)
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
	for seed := range uint64(400) {
		rng := rand.New(rand.NewPCG(seed, 0))
		c, l := drawnContest(rng)
		r := routerFor(modes[seed%2], modes[seed/2%2], "x"[seed/4%2:])
		r.plan([]contest{c})
		again := func() *router {
			x := *r
			x.refused, x.judged, x.result.Overlaps, x.result.Conflicts = map[[2]string]string{}, map[string]*judged{}, nil, nil
			return &x
		}
		want := again()
		after := judgeAllPairs(want, r.judged[c.channel])
		if !reflect.DeepEqual(r.result, want.result) || !reflect.DeepEqual(r.refused, want.refused) {
			t.Fatalf("seed %d: planned %+v, want %+v", seed, r.result, want.result)
		}
		pairs := len(r.result.Overlaps) + len(r.result.Conflicts)
		for _, limit := range []int{0, max(0, pairs-1), pairs} {
			cut := again()
			if cut.judge(c, limit); cut.result.OmittedMore != (limit < pairs) || len(cut.refused) != len(want.refused) {
				t.Fatalf("seed %d, %d of %d pairs: more %t, refused %v, want %v", seed, limit, pairs, cut.result.OmittedMore, cut.refused, want.refused)
			}
		}
		for _, s := range c.subs {
			if c.entrants[s.ID].blocked {
				continue
			}
			why := want.refused[[2]string{c.channel, s.ID}]
			if i := slices.IndexFunc(after[s.ID], func(id string) bool { return !l.has(id) }); why == "" && i >= 0 {
				why = "subscription " + after[s.ID][i] + " must be created first"
			}
			state, reason := r.holds(l, s.ID)
			if got, _, _ := strings.Cut(reason, ","); got != why {
				t.Fatalf("seed %d: %s is held by %q, want %q", seed, s.ID, got, why)
			}
			if states[state] = true; state == "" && rng.IntN(8) > 0 {
				l.written[s.ID] = map[string]any{}
			}
		}
	}
	if len(states) != 3 {
		t.Errorf("only the states %v occurred", states)
	}
}

// BenchmarkPlan is the part of an import that compares subscriptions with each other.
func BenchmarkPlan(b *testing.B) {
	for _, shape := range []string{"entities", "oneProfile", "allOverlap", "allConflict"} {
		for _, n := range []int{40_000, 400_000} {
			b.Run(fmt.Sprint(shape, "/", n), func(b *testing.B) {
				c, r := contest{channel: "SMS", entrants: map[string]entrant{}}, routerFor(model.RoutingBest, model.RoutingBest, "fixed")
				for i := range n {
					s := model.Subscription{Channel: c.channel, ID: strconv.Itoa(i), ProfileID: strconv.Itoa(i)}
					switch shape {
					case "entities":
						s.Criteria = []model.Criterion{{ApplicationID: "app", EntityID: s.ID}}
					case "oneProfile":
						s.ProfileID = "p"
					case "allConflict":
						r.target = model.RoutingAll
					}
					c.subs, c.entrants[s.ID] = append(c.subs, s), entrant{age: n - i}
				}
				for b.Loop() {
					r.plan([]contest{c})
					l := &list{channel: c.channel, written: map[string]map[string]any{}}
					for i := range c.subs {
						if state, _ := r.holds(l, c.subs[i].ID); state == "" {
							l.written[c.subs[i].ID] = map[string]any{}
						}
					}
				}
			})
		}
	}
}

package index

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// INV index-exact-match: a thousand words share 256 tags.
func TestKeywords_equalTags(t *testing.T) {
	t.Parallel()
	words := make([]selector, 1000)
	for i := range words {
		words[i].text = "W" + strconv.Itoa(i)
	}
	for _, n := range []int{0, 1, maxScanned, maxScanned + 1, 500} {
		packed := string(appendKeywords(nil, words[:n])) + "rest"
		if got := readKeywords(nil, packed); !slices.Equal(got, words[:n]) {
			t.Errorf("%d keywords are read as %v", n, got)
		}
		for i, w := range words {
			if ok, named, rest := selectsWord(packed, w.text); named != (i < n) || ok != (named || n == 0) || rest != "rest" {
				t.Fatalf("%s among %d keywords: selected %t, named %t, rest %q", w.text, n, ok, named, rest)
			}
		}
	}
}

// releasedTakers lists the subscriptions whose keywords select a text in release 0.4, which compares
// only routing.FirstWord. The winner of their group is first.
func releasedTakers(subs []model.Subscription, text string) []model.Subscription {
	word := routing.FirstWord([]byte(text))
	takers := slices.DeleteFunc(slices.Clone(subs), func(s model.Subscription) bool { return !slices.Contains(routing.Keywords(&s), word) })
	slices.SortStableFunc(takers, func(a, b model.Subscription) int { return len(b.Resources) - len(a.Resources) })
	return takers
}

// Whatever a keyword consists of, it matches and wins where it does in release 0.4.
func TestKeywords_asReleased(t *testing.T) {
	t.Parallel()
	pieces := strings.Split("stop|STOP|Stop|a|1|стоп|帮助|é|,|.|…|!|?|-|'|(|+|€|™|，| |🛑|👍|🏽|❤|\ufe0f|\u200d|\u20e3", "|")
	kept, contested := 0, 0
	for seed := range uint64(100) {
		r := random(seed)
		some := func(n int) string {
			var b strings.Builder
			for range n {
				b.WriteString(pieces[r.n(len(pieces))])
			}
			return b.String()
		}
		subs := make([]model.Subscription, 20)
		for i := range subs {
			subs[i] = model.Subscription{ID: strconv.Itoa(i), Keywords: []string{some(1 + r.n(4)), some(1), "other"}, Resources: []string{"x"}[:r.n(2)]}
		}
		_, alone := rivalry(model.RoutingAll, subs...)
		_, grouped := rivalry(model.RoutingBest, subs...)
		for range 100 {
			text := some(r.n(2)) + subs[r.n(len(subs))].Keywords[0] + some(r.n(3))
			takers := releasedTakers(subs, text)
			if len(takers) == 0 {
				continue
			}
			got := strings.Fields(receivers(alone.Snapshot().Match(nil, inbound(text))))
			for _, s := range takers {
				if !slices.Contains(got, s.ID) {
					t.Fatalf("seed %d: %q no longer match %q", seed, s.Keywords, text)
				}
			}
			if winner := receivers(grouped.Snapshot().Match(nil, inbound(text))); winner != takers[0].ID {
				t.Fatalf("seed %d: %q lose %q to subscription %s", seed, takers[0].Keywords, text, winner)
			}
			kept++
			if len(got) > len(takers) {
				contested++
			}
		}
	}
	if kept < 3000 || contested < 300 {
		t.Errorf("only %d texts matched, %d of them also by their short word", kept, contested)
	}
}

func TestKeywords_explained(t *testing.T) {
	t.Parallel()
	s := &model.Subscription{Account: "a", Channel: "SMS", Keywords: []string{"STOP"}}
	for text, want := range map[string]string{
		"Stop,thanks": "",
		"No, thanks":  `keywords: expected STOP; got "NO"`,
		"No,thanks":   `keywords: expected STOP; got "NO,THANKS" or "NO"`,
		"":            "keywords: expected STOP; got no word in text, message.text, content[].text or message[].value",
	} {
		if got := strings.Join(explain(s, inbound(text)), "\n"); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// A match allocates its ids and what the first word takes. The short word, a list of parts and
// another spelling of the number add nothing. Allocations of the whole process count, so it is not parallel.
func TestKeywords_allocations(t *testing.T) {
	_, x := rivalry(model.RoutingBest, model.Subscription{ID: "stop", Keywords: []string{"STOP", "СТОП"}, Resources: []string{phone}})
	dst := make([]Target, 0, 4)
	for _, text := range []string{"Stop now", "Stop,thanks", "🛑 stop", "стоп!"} {
		e, raw := inbound(""), []byte(text)
		e.Resource, e.Payload = "+"+phone, []byte(`{"content":[{"type":"TEXT","text":"`+text+`"}]}`)
		want := 1 + testing.AllocsPerRun(100, func() { routing.FirstWord(raw) })
		if got := testing.AllocsPerRun(100, func() { dst = x.Snapshot().Match(dst[:0], e) }); got != want || len(dst) != 1 {
			t.Errorf("%q: %d targets with %v allocations, want 1 with %v", text, len(dst), got, want)
		}
	}
}

package routing

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// parse reads SMS subscriptions, oldest first, and calls them a, b and so on.
func parse(t *testing.T, rows string) (subs []model.Subscription) {
	t.Helper()
	for i, row := range strings.Split(rows, "|") {
		s := model.Subscription{ID: string(rune('a' + i)), Channel: "SMS"}
		if err := json.Unmarshal([]byte("{"+row+"}"), &s); err != nil {
			t.Fatal(err)
		}
		subs = append(subs, s)
	}
	return subs
}

func told(overlaps []Overlap) string {
	var all []string
	for _, o := range overlaps {
		all = append(all, o.Winner.ID+">"+o.Loser.ID+o.Why[strings.LastIndex(o.Why, " "):])
	}
	return strings.Join(all, ", ")
}

func TestOverlapsAndShadowing(t *testing.T) {
	t.Parallel()
	const inbound, own = `"events":[{"event":"INBOUND_MESSAGE"}]`, `"channel":"BILLING","subscriptionGroupId":"g"`
	for _, c := range []struct{ subs, overlaps, lastLoses string }{
		{`|`, "a>b older", "a>b older"},
		{`"createdStep":1|`, "b>a older", ""},
		{`|"subscriptionGroupId":"g"`, "", ""},
		{`|"channel":"RCS"`, "", ""},
		{`"channel":"BELFRY"|"channel":"BELFRY"`, "", ""},
		{`"channel":"BILLING"|"channel":"BILLING"`, "", ""},
		{`"resources":["x"]|`, "a>b resource", ""},
		{`"resources":["x"]|"resources":["y"]|"resources":["x","y"]`, "a>c older, b>c older", "a>c older, b>c older"},
		{`"resources":["+441632960100"]|"resources":["441632960100"]`, "a>b spelling, b>a spelling", ""},
		{`"resources":["+441632960100","441632960100"]|"resources":["441632960100"]`, "a>b older", "a>b older"},
		{`"resources":["+x"]|"resources":["x"]`, "", ""},
		{`"resources":["+441632960100"],"keywords":["x"]|` + inbound + `,"resources":["441632960100"]`, "a>b keyword", ""},
		{inbound + `,"keywords":["x"]|"keywords":["x.y"]`, "b>a keyword", ""},
		{inbound + `,"keywords":["👍"]|"keywords":["x"]`, "a>b keyword", ""},
		{inbound + `,"keywords":["x.z"]|"keywords":["x.y","x-z","?"]`, "", ""},
		{`"users":["x"]|"users":["x","y"]`, "a>b older", ""},
		{`"filter":"x"|"filter":"y"`, "a>b older", ""},
		{`"filter":"x"|"filter":"x"`, "a>b older", "a>b older"},
		{`"criteria":[{"entityId":"x"}]|"criteria":[{"entityId":"y"}]`, "", ""},
		{`"criteria":[{},{"entityId":"x"}]|"criteria":[{"applicationId":"y"}]`, "b>a application, a>b entity", ""},
		{`"keywords":["x"]|"keywords":["y"]`, "a>b older", ""},
		{inbound + `,"keywords":["x"]|"keywords":["y"]`, "", ""},
		{inbound + `,"keywords":["x","y"]|` + inbound + `,"keywords":["Y!"]`, "a>b older", "a>b older"},
		{inbound + `|"events":[{"event":"invoice.paid"}]|`, "a>c event, b>c event", "a>c event, b>c event"},
		{own + `,"events":[{"event":"in*"}]|` + own + `,"events":[{"event":"invoice.*"}]`, "a>b older", "a>b older"},
		{own + `,"events":[{"event":"user.*"}]|` + own + `,"events":[{"event":"invoice.*"}]`, "", ""},
	} {
		subs := parse(t, c.subs)
		if got := told(slices.Collect(Overlaps(subs, model.RoutingBest))); got != c.overlaps {
			t.Errorf("%s: overlaps %q, want %q", c.subs, got, c.overlaps)
		}
		if got := told(Shadowing(subs, len(subs)-1, model.RoutingBest, []string{InboundMessage, "invoice.paid"})); got != c.lastLoses {
			t.Errorf("%s: shadowing %q, want %q", c.subs, got, c.lastLoses)
		}
		if got := told(slices.Collect(Overlaps(subs, model.RoutingAll))); got != "" && subs[0].GroupID == "" {
			t.Errorf("%s: with ALL: %s", c.subs, got)
		}
	}
}

func TestShadowing_limit(t *testing.T) {
	t.Parallel()
	subs, events := parse(t, `|`), make([]string, maxComparisons/2+1)
	if Shadowing(subs, 1, model.RoutingBest, events[1:]) == nil || Shadowing(subs, 1, model.RoutingBest, events) != nil {
		t.Errorf("it does not give up after %d comparisons", maxComparisons)
	}
}

package index

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// INV index-platform-apart.
func TestTable_allAccounts(t *testing.T) {
	t.Parallel()
	c, x := newConfig(), New()
	all := model.Subscription{Account: "default", Channel: event.ChannelOperator, ID: "all", ProfileID: "a", GroupID: "g", AllAccounts: true}
	own := model.Subscription{Account: "default", Channel: event.ChannelOperator, ID: "own", ProfileID: "o", GroupID: "g", Events: []model.EventRef{{Event: event.NoticeFailing}}}
	check := func(step, platforms, toPlatform, toAccount string) {
		t.Helper()
		rebuilt := New()
		rebuilt.Restored(c)
		for _, table := range []*Table{x.Snapshot(), rebuilt.Snapshot()} {
			if got := fmt.Sprint(table.Platforms()); got != platforms {
				t.Errorf("%s: platforms %s, want %s", step, got, platforms)
			}
			if table.Listens("default", "a") != (toPlatform != "[]") || table.Listens("default", "o") {
				t.Errorf("%s: the wrong profiles listen", step)
			}
			for id, want := range map[string]string{PlatformPrefix + "1": toPlatform, "failing-1": toAccount} {
				e := &event.Event{Account: "default", ID: id, Channel: event.ChannelOperator, Name: event.NoticeFailing}
				if got := fmt.Sprint(table.Match(nil, e)); got != want {
					t.Errorf("%s: %s goes to %s, want %s", step, id, got, want)
				}
				for s := range c.Subscriptions("default") {
					if matches := len(only(&s).Match(nil, e)) > 0; matches != (len(explain(&s, e)) == 0) || !table.AliveAt("default", s.Channel, []string{s.ID}, math.MaxUint64) {
						t.Errorf("%s: %s and %s: matches %v, reasons %v", step, s.ID, id, matches, explain(&s, e))
					}
				}
			}
		}
	}
	other := all
	other.Account = "corp"
	c.commit(x, c.put(all), c.put(own), c.put(other))
	before := x.Snapshot()
	check("created", "[corp default]", "[{a [all] [g] <nil>}]", "[{o [own] [g] <nil>}]")
	all.AllAccounts, all.GroupID = false, ""
	c.commit(x, c.put(all))
	check("made ordinary", "[corp]", "[]", "[{a [all] [] <nil>} {o [own] [g] <nil>}]")
	all.AllAccounts = true
	c.commit(x, c.put(all), c.remove("corp", event.ChannelOperator, "all"))
	check("changed back", "[default]", "[{a [all] [] <nil>}]", "[{o [own] [g] <nil>}]")
	c.commit(x, c.remove("default", event.ChannelOperator, "all"))
	check("deleted", "[]", "[]", "[{o [own] [g] <nil>}]")
	if x.AliveAt("default", event.ChannelOperator, []string{"all"}, math.MaxUint64) || !slices.Equal(before.Platforms(), []string{"corp", "default"}) {
		t.Errorf("it is alive, or an earlier table has changed to %v", before.Platforms())
	}
}

func TestTable_goneSince(t *testing.T) {
	t.Parallel()
	c, x, at := newConfig(), New(), time.Unix(1_700_000_000, 0)
	c.commit(x,
		c.putProfile(model.Profile{Account: "a", ID: "gone", Disabled: true, DisabledReason: model.ReasonGone, DisabledAt: at}),
		c.putProfile(model.Profile{Account: "a", ID: "by-hand", Disabled: true, DisabledAt: at}),
		c.putProfile(model.Profile{Account: "a", ID: "paused", Paused: true}))
	if got := x.Snapshot().GoneSince(at.Add(-1)); !slices.Equal(got, []Gone{{"a", "gone", at}}) || len(x.Snapshot().GoneSince(at)) > 0 {
		t.Errorf("gone: %v, and later %v", got, x.Snapshot().GoneSince(at))
	}
}

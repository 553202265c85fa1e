package books

import (
	"strings"
	"testing"
	"time"
)

func helpMessage() *message {
	return &message{mark: "m", name: inbound, application: "shop", resource: "North", word: "Help!", amount: 3, accepted: time.Now()}
}

func TestRouting_winners(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		best         bool
		older, newer conditions
		want         string
	}{
		"without groups":          {false, conditions{}, conditions{resource: "North"}, "older newer"},
		"two groups":              {true, conditions{}, conditions{group: "g"}, "older newer"},
		"age":                     {false, conditions{group: "g"}, conditions{group: "g"}, "older"},
		"keyword over resource":   {true, conditions{resource: "North", application: "shop"}, conditions{keyword: "HELP"}, "newer"},
		"application over filter": {true, conditions{above: 2}, conditions{application: "shop"}, "newer"},
		"filter over type":        {true, conditions{name: inbound}, conditions{above: 2}, "newer"},
		"no match":                {true, conditions{above: 3}, conditions{keyword: "STOP"}, ""},
	} {
		r := routing{best: c.best, subscriptions: []*subscription{
			{conditions: c.older, id: "older", to: &endpoint{}}, {conditions: c.newer, id: "newer", to: &endpoint{}},
		}}
		var got []string
		for _, s := range r.winners(helpMessage()) {
			got = append(got, s.id)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %v win, want %s", name, got, c.want)
		}
	}
}

// The subscription of a pending delivery is deleted, and another one is there.
func TestParcel_wanted(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		other                        conditions
		elsewhere, disabled, deleted bool // its endpoint
		want                         bool
	}{
		"it matches":              {want: true},
		"it loses in its group":   {other: conditions{group: "g"}, want: true},
		"its endpoint is off":     {disabled: true, want: true},
		"it does not match":       {other: conditions{resource: "South"}},
		"it has another endpoint": {elsewhere: true},
		"the endpoint is deleted": {deleted: true},
	} {
		p := &endpoint{}
		first := &subscription{to: p}
		r := routing{subscriptions: []*subscription{first}}
		d := r.route(helpMessage(), p)
		other := &subscription{conditions: c.other, to: p}
		if c.elsewhere {
			other.to = &endpoint{}
		}
		first.deleted, p.disabled, p.deleted = true, c.disabled, c.deleted
		r.subscriptions = []*subscription{{conditions: conditions{group: "g"}, to: &endpoint{}}, other}
		if d.waits() != c.want || d.doomed() == c.want {
			t.Errorf("%s: it waits: %t", name, d.waits())
		}
	}
}

func TestRouting_servedElsewhere(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		status, group   string // of the rival's delivery; ours
		deleted, edited bool   // the rival; ours
		ages, another   bool
		surely, maybe   bool
	}{
		"delivered":     {status: delivered, group: "g", edited: true, surely: true, maybe: true},
		"pending":       {status: pending, group: "g", edited: true, surely: true, maybe: true},
		"dead":          {status: dead, group: "g", edited: true},
		"another group": {status: delivered, group: "h", edited: true},
		"rival deleted": {status: delivered, group: "g", deleted: true, surely: true, maybe: true},
		"about to die":  {status: pending, group: "g", edited: true, ages: true, maybe: true},
		"one of two":    {status: delivered, group: "g", deleted: true, another: true, surely: true, maybe: true},
		"both changed":  {status: delivered, group: "g", deleted: true, edited: true, surely: true, maybe: true},
	} {
		m, rival := helpMessage(), &subscription{conditions: conditions{group: "g"}, to: &endpoint{ages: c.ages}}
		ours := &subscription{conditions: conditions{group: c.group}, to: &endpoint{id: "ours"}}
		r := routing{subscriptions: []*subscription{rival, ours}}
		d := r.route(m, rival.to)
		m.parcels, d.status, d.original, rival.deleted = []*parcel{d}, c.status, true, c.deleted
		if c.another {
			m.parcels = append(m.parcels, &parcel{of: m, to: &endpoint{deleted: true}, won: map[*subscription]string{{deleted: true}: "h"}, original: true, status: dropped})
		}
		r.subscriptions = []*subscription{ours}
		if c.edited {
			ours.edited = m.accepted.Add(time.Second)
		}
		if surely, maybe := r.servedElsewhere(r.route(m, ours.to)); surely != c.surely || maybe != c.maybe {
			t.Errorf("%s: surely %t, maybe %t", name, surely, maybe)
		}
	}
}

// A delivery is resent after its subscription was deleted. Another of its endpoint is in our group.
func TestParcel_passOn(t *testing.T) {
	t.Parallel()
	for id, want := range map[string]bool{"first": true, "unused": false} {
		m, p := helpMessage(), &endpoint{}
		first, heir := &subscription{id: "first", to: p}, &subscription{conditions: conditions{group: "g"}, to: p}
		ours := &subscription{conditions: conditions{group: "g", resource: "North"}, id: id, to: &endpoint{id: "ours"}}
		r := routing{subscriptions: []*subscription{first}}
		d := r.route(m, p)
		m.parcels, d.status, first.deleted = []*parcel{d}, delivered, true
		r.subscriptions = []*subscription{heir, ours}
		d.passOn()
		if surely, maybe := r.servedElsewhere(r.route(m, ours.to)); surely || maybe != want {
			t.Errorf("we have the id %q: surely %t, maybe %t", id, surely, maybe)
		}
	}
}

// A subscription to which a delivery has passed stops matching.
func TestParcel_passOnToALaterOne(t *testing.T) {
	t.Parallel()
	for made, lasts := range map[time.Duration]bool{-time.Second: true, time.Second: false} {
		m, p := helpMessage(), &endpoint{}
		first, heir := &subscription{id: "first", to: p}, &subscription{to: p, made: m.accepted.Add(made)}
		r := routing{subscriptions: []*subscription{first}}
		d := r.route(m, p)
		d.original, d.status, first.deleted = true, delivered, true
		r.subscriptions = []*subscription{heir, {id: "first", to: &endpoint{}}}
		d.passOn()
		d.status, heir.resource = pending, "South"
		waits := d.wanted()
		d.status = delivered
		if !waits || d.wanted() != lasts {
			t.Errorf("made after %s: wanted while pending %t, and when delivered %t", made, waits, d.wanted())
		}
	}
}

// A job is for one delivery, and skips another.
func TestShop_judgeJob(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		arrives, gap               bool
		counted, replayed, skipped int
		want                       Rule
	}{
		"right":             {true, false, 1, 1, 1, ""},
		"nothing arrives":   {false, false, 1, 1, 1, Resent},
		"says more":         {true, false, 2, 2, 1, Resent},
		"skips in silence":  {true, false, 1, 1, 0, Resent},
		"has no gap":        {true, true, 1, 1, 1, Resent},
		"counted otherwise": {true, false, 2, 1, 1, Foretold},
	} {
		s := &shop{tenant: tenant{client: client{o: &Options{}}, world: &world{}, inbox: newInbox(nil)}}
		d, skipped := &parcel{of: helpMessage(), to: &endpoint{path: "p"}}, skips{Deleted: c.skipped}
		s.queue(d)
		if c.arrives {
			s.inbox.polled("p", marked{Mark: "m"})
		}
		x := &errand{must: []*parcel{d}, deleted: bounds{1, 1}, gap: c.gap}
		var got Rule
		if s.judgeJob(x, count{Count: c.counted, Skipped: skipped}, replayJob{State: "DONE", Total: c.replayed, Replayed: c.replayed, Skipped: skipped}, false) != nil {
			got = s.world.findings[0].Rule
		}
		if got != c.want {
			t.Errorf("%s: %v, want the rule %q", name, s.world.findings, c.want)
		}
	}
}

// A recovery sends one event, which its group had given to another endpoint.
func TestShop_judgeJob_rivalDies(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before, after string // the rival's delivery
		counted       int
		right         bool
	}{
		"dies after the count":  {pending, dead, 0, true},
		"dies before the count": {pending, dead, 1, true},
		"counted too many":      {pending, dead, 2, false},
		"still waits":           {pending, pending, 0, false},
		"was dead already":      {dead, dead, 0, false},
	} {
		s, m := &shop{tenant: tenant{client: client{o: &Options{}}, world: &world{}, inbox: newInbox(nil)}}, helpMessage()
		d := &parcel{of: m, to: &endpoint{path: "p"}}
		m.parcels = []*parcel{d, {of: m, to: &endpoint{ages: true}, won: map[*subscription]string{{}: ""}, id: "rival", status: c.before}}
		s.queue(d)
		s.inbox.polled("p", marked{Mark: m.mark})
		after := record{EventID: m.id, Deliveries: []delivery{{DeliveryID: "rival", Status: c.after}}}
		x := &errand{may: []*parcel{d}, after: listing{Events: []record{after}}}
		counted := count{Count: c.counted, kinds: kinds{NeverSent: c.counted}}
		err := s.judgeJob(x, counted, replayJob{State: "DONE", Total: 1, Replayed: 1, Recovered: kinds{NeverSent: 1}}, false)
		if (err == nil) != c.right {
			t.Errorf("%s: %v, want right %t", name, s.world.findings, c.right)
		}
	}
}

// A recovery sends an event to p2 for the group side alone. So main has served only the first p1, whose
// successor still gets the event, unless p2 may have got it for main too.
func TestRouting_narrow(t *testing.T) {
	t.Parallel()
	for status, wantMaybe := range map[string]bool{delivered: false, pending: true} {
		first, p2 := &endpoint{id: "p1", brittle: true}, &endpoint{id: "p2"}
		main, side := &subscription{conditions: conditions{group: "main"}, to: first}, &subscription{conditions: conditions{group: "side"}, to: p2}
		r, m := routing{subscriptions: []*subscription{main}}, helpMessage()
		m.parcels = []*parcel{r.route(m, first)}
		m.parcels[0].status = status

		r.subscriptions = []*subscription{{conditions: main.conditions, to: p2}, side}
		recovered := r.route(m, p2)
		r.narrow(recovered)
		recovered.status, m.parcels = delivered, append(m.parcels, recovered)

		successor := &endpoint{id: "p1"}
		r.subscriptions = []*subscription{{conditions: main.conditions, to: successor}}
		if surely, maybe := r.servedElsewhere(r.route(m, successor)); surely || maybe != wantMaybe {
			t.Errorf("the first delivery was %s: surely %t, maybe %t", status, surely, maybe)
		}
	}
}

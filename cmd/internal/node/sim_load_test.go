package node

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"example.com/belfry/chaos/history"
	"example.com/belfry/cmd/internal/node/upkeep"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// Channels with subscriptions that come and go while events are sent.
const (
	channelGrowing = "LINE" // gets one subscription after another
	channelPassing = "ZALO" // has one that is made and deleted
	channelGone    = "RCS"  // has one whose profile is disabled now and then, and then nothing is owed to it
)

// simRoute says which profiles of every account get an event.
type simRoute struct {
	channel, name string
	profiles      []string
}

var simRoutes = []simRoute{
	{"SMS", "DELIVERY", []string{"ok-1", "flaky-1"}}, // both of families that share requests
	{"SMS", "CLICK", []string{"ok-2", "busy-1"}},
	{"EMAIL", "OPEN", []string{"ok-3", "flaky-2", "dead-1"}},
	{"VOICE_VIDEO", "DELIVERY", []string{"flaky-1"}},
	{"WHATSAPP", "CLICK", []string{"slow-1", "slow-2"}}, // one by one, so that nothing is agreed upon before
	{"MOBILE_PUSH", "SEEN", nil},
	{channelGone, "DELIVERY", []string{"gone-1"}},
	{"VIBER", "DELIVERY", []string{"key-1", "strict-1"}}, // in order, several to a request
	{"VIBER", "CLICK", []string{"key-2", "strict-2"}},    // in order, one by one
	{channelGrowing, "DELIVERY", nil},
	{channelPassing, "DELIVERY", nil},
}

// lateRoute is the one with retries over more than an hour.
var lateRoute = simRoute{"OPEN_CHANNEL", "DELIVERY", []string{"late-1"}}

var simAccounts = []string{"acme", "bolt"}

// simPatience is how long a client waits for an answer.
const simPatience = 5 * time.Second

// directProfile stands in the history for what an event names itself, as if a
// subscription of a channel of its own led there.
const directProfile = "elsewhere"

// setUp makes accounts, profiles and subscriptions, and sees to it that all
// nodes know them.
func (s *sim) setUp() {
	s.t.Helper()
	for _, account := range simAccounts {
		s.config(simRequest{kind: history.AccountCreate, key: account, in: history.Config{Account: "default"}, do: func(ctx context.Context, n *simNode) error {
			_, err := n.writer.CreateAccount(ctx, job.System, model.Account{ID: account, Name: account})
			return err
		}})
		made := map[string]bool{}
		for _, r := range append(slices.Clone(simRoutes), lateRoute) {
			for _, p := range r.profiles {
				s.config(subscribing(account, r.channel, r.name, r.channel+"-"+r.name+"-"+p, p, !made[p]))
				made[p] = true
			}
		}
		s.secure(account)
		// A second subscription of a profile makes no second delivery.
		s.config(subscribing(account, "SMS", "DELIVERY", "again", "ok-1", false))
		s.compete(account)
		direct := subscribing(account, directProfile, "", directProfile, directProfile, true)
		direct.do = func(context.Context, *simNode) error { return nil }
		s.config(direct)
	}
	for _, id := range s.ids {
		if err := s.ask("setup", s.node(id), simRequest{kind: history.Barrier, do: linearize}, false); err != nil {
			s.t.Fatal(err)
		}
	}
}

// compete adds a group of two. The younger gets nothing, also while the winner's webhook fails.
func (s *sim) compete(account string) {
	s.t.Helper()
	for i, profile := range []string{"flaky-1", "ok-3"} {
		id := "grouped-" + profile
		r := subscribing(account, "SMS", "DELIVERY", id, profile, false)
		r.in.Subscription.Outranked = i > 0
		r.do = func(ctx context.Context, n *simNode) error {
			for level, _ := n.store.FeatureLevel(); level < model.LevelFour && ctx.Err() == nil; level, _ = n.store.FeatureLevel() {
				time.Sleep(upkeep.LevelInterval) // virtual time
			}
			_, err := n.writer.CreateSubscription(ctx, job.System, model.SubscriptionDraft{Subscription: model.Subscription{
				Account: account, Channel: "SMS", ID: id, ProfileID: profile, GroupID: "g", Events: []model.EventRef{{Event: "DELIVERY"}},
			}})
			return err
		}
		s.config(r)
	}
}

// config changes the config before the load begins.
func (s *sim) config(r simRequest) {
	s.t.Helper()
	if err := s.ask("setup", s.node(s.ids[0]), r, false); err != nil {
		s.t.Fatal(err)
	}
}

func simProfile(account, id string) model.Profile {
	return model.Profile{
		Account: account, ID: id, URL: "https://" + id + ".example.org/" + account, MaxBucketSize: 10, Ordering: simOrdering(id),
		Retry: &model.Retry{Policy: model.RetryCustom, Schedule: simSchedule(id)},
	}
}

// subscribing makes a subscription, and its profile if there is none.
func subscribing(account, channel, name, id, profile string, withProfile bool) simRequest {
	d := model.SubscriptionDraft{Subscription: model.Subscription{
		Account: account, Channel: channel, ID: id, ProfileID: profile, Events: []model.EventRef{{Event: name}},
	}}
	in := history.Config{Account: account, Channel: channel, Subscription: &history.Subscription{Profile: profile}}
	if name != "" {
		in.Subscription.Events = []string{name}
	}
	if withProfile {
		p := simProfile(account, profile)
		d.Profile = &model.ProfileDraft{Profile: p}
		in.Profile = &history.Profile{URL: p.URL, Ordering: string(p.Ordering), Schedule: p.Retry.Schedule}
	}
	return simRequest{kind: history.SubscriptionCreate, key: id, in: in, done: model.CodeExists, do: func(ctx context.Context, n *simNode) error {
		_, err := n.writer.CreateSubscription(ctx, job.System, d)
		return err
	}}
}

// simLoad is the clients of a simulation. They work between begin and end.
type simLoad struct {
	s        *sim
	clients  []*simClient
	rotators []*rotator
	stop     chan struct{} // nil: they do not work
	routes   []simRoute
	wg       sync.WaitGroup
	value    atomic.Int64 // the last one given to a resource
	grown    int          // subscriptions of channelGrowing
}

func (s *sim) newLoad(clients int) *simLoad {
	l := &simLoad{s: s}
	for i := range clients {
		l.clients = append(l.clients, &simClient{l: l, rng: simRand(s.seed, fmt.Sprint("client ", i)), name: fmt.Sprint("c", i), next: map[string]int64{}})
	}
	l.rotators = l.newRotators()
	s.load = l
	return l
}

// begin lets the clients send events and change the config.
func (l *simLoad) begin(round int) {
	l.stop, l.routes = make(chan struct{}), simRoutes
	if l.late(round) {
		l.routes = append(slices.Clone(simRoutes), lateRoute)
	}
	for _, r := range l.rotators {
		r.resume()
	}
	for _, c := range l.clients {
		l.wg.Go(c.run)
	}
	jobs := map[string]func(process string, rng *rand.Rand){"grow": l.grow, "pass": l.pass, "revive": l.revive}
	for i := range simWriters {
		jobs[fmt.Sprint("share ", i)] = l.share
		jobs[fmt.Sprint("tangle ", i)] = l.tangle
	}
	for i, r := range l.rotators {
		jobs[fmt.Sprint("rotator ", i)] = r.run
	}
	for name, f := range jobs {
		l.wg.Go(func() { f(name, simRand(l.s.seed, fmt.Sprint(name, " ", round))) })
	}
}

// late reports whether events of the round may take more than an hour: once in
// a simulation, so that the others drain soon.
func (l *simLoad) late(round int) bool { return l.s.knobs.late && round == l.s.rounds-1 }

func (l *simLoad) end() {
	if l.stop == nil {
		return
	}
	close(l.stop)
	l.wg.Wait()
	l.stop = nil
}

// sleep reports whether the load goes on after d.
func (l *simLoad) sleep(d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-l.stop:
		return false
	}
}

// anyNode is a node that lives.
func (s *sim) anyNode(rng *rand.Rand) *simNode {
	for {
		for _, i := range rng.Perm(len(s.ids)) {
			if n := s.node(s.ids[i]); n.serving.Load() && (!n.down.Load() || s.t.Failed()) { // after a fatal error no node starts again
				return n
			}
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// at has a node do something as a client sees it: the end of the node is an
// unknown outcome.
func (n *simNode) at(ctx context.Context, f func(ctx context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, simPatience)
	defer cancel()
	err := f(ctx)
	if !n.runs(ctx) { // nor does an answer come while it is paused
		return model.Errorf(model.CodeUnknownOutcome, "the connection broke")
	}
	return err
}

// simClient sends events.
type simClient struct {
	l    *simLoad
	rng  *rand.Rand
	name string
	next map[string]int64 // number of the next event, by account
	past []*simPost       // with a receipt and ids of their own
}

// simPost is a request with events.
type simPost struct {
	history.Post

	events []event.Event
}

func (c *simClient) run() {
	for c.l.sleep(c.l.s.knobs.between(c.rng, 20, 120)) {
		if len(c.past) > 0 && c.rng.IntN(10) == 0 {
			c.repeat(c.past[c.rng.IntN(len(c.past))])
			continue
		}
		c.send(c.newPost())
	}
}

func (c *simClient) newPost() *simPost {
	r := c.l.routes[c.rng.IntN(len(c.l.routes))]
	account := simAccounts[c.rng.IntN(len(simAccounts))]
	given, direct := c.rng.IntN(2) == 0, c.rng.IntN(10) == 0
	p := &simPost{Post: history.Post{
		Account: account, Producer: c.name + "-" + account, Channel: r.channel, Event: r.name, From: c.next[account], N: 1 + c.rng.IntN(4), Pad: c.rng.IntN(2000),
	}}
	if r.channel == "VIBER" && c.rng.IntN(4) > 0 {
		p.Keys = 3
	}
	c.next[account] += int64(p.N)
	for i := range p.N {
		h := history.Event{Account: account, Producer: p.Producer, N: p.From + int64(i), Pad: p.Pad}
		e := event.Event{Account: account, ID: h.ID(), GivenID: given, Channel: r.channel, Name: r.name, ReceivedAt: time.Now(), Payload: h.AppendPayload(nil)}
		if !given {
			e.ID = uuid.Must(uuid.NewV7()).String()
		}
		if p.Keys > 0 {
			e.OrderingKey = history.OrderingKey(p.Producer, h.N, p.Keys)
		}
		if direct {
			e.Webhook = &event.Webhook{URL: "https://" + directProfile + ".example.org/" + account}
		}
		p.events = append(p.events, e)
	}
	if direct {
		p.Channel = directProfile
	}
	return p
}

// send sends a request. Events with ids of their own are sent until there is
// an answer; others only when the answer was that nothing was taken.
func (c *simClient) send(p *simPost) {
	for {
		receipts, err := c.publish(p)
		switch code := model.CodeOf(err); {
		case code == "":
			if p.events[0].GivenID && p.Channel != channelPassing && !slices.ContainsFunc(receipts, func(r event.Receipt) bool { return r.Deliveries == 0 }) {
				c.past = append(c.past, p)
			}
			return
		case code == model.CodeUnknownOutcome && !p.events[0].GivenID:
			return
		case code != model.CodeUnknownOutcome && code != model.CodeUnavailable && code != model.CodeLimit:
			c.l.s.t.Errorf("publish: %v", err)
			return
		}
		if !c.l.sleep(time.Duration(c.rng.IntN(500)) * time.Millisecond) {
			return
		}
	}
}

// publish makes one try.
func (c *simClient) publish(p *simPost) (receipts []event.Receipt, err error) {
	s, n := c.l.s, c.l.s.anyNode(c.rng)
	list := make([]*event.Event, len(p.events))
	for i, e := range p.events {
		list[i] = &e
	}
	p.Try++
	op := history.Op{Process: c.name, Kind: history.EventPost, Node: n.id, Key: p.Producer, Call: s.history.Now()}
	err = n.at(s.t.Context(), func(ctx context.Context) (err error) {
		receipts, err = n.publisher.Publish(ctx, list)
		return err
	})
	var out history.Posted
	if err == nil {
		for i, r := range receipts {
			if r.EventID != p.events[i].ID {
				s.t.Errorf("event %s has the receipt %+v", p.events[i].ID, r)
			}
			if r.Status == event.Duplicate {
				out.Duplicates++
			}
			out.Each = append(out.Each, r.Deliveries)
		}
		if out.Deliveries = out.Each[0]; slices.ContainsFunc(out.Each, func(d int) bool { return d != out.Deliveries }) {
			out.Deliveries = -1
		}
	}
	s.history.record(answered(op, err), p.Post, out)
	return receipts, err
}

// repeat sends events that have receipts once more, as they were or with
// another content.
func (c *simClient) repeat(p *simPost) {
	if c.rng.IntN(2) == 0 {
		_, _ = c.publish(p) // the history has it
		return
	}
	changed := p.events[0]
	changed.Payload = []byte(`{}`)
	n := c.l.s.anyNode(c.rng)
	var receipts []event.Receipt
	err := n.at(c.l.s.t.Context(), func(ctx context.Context) (err error) {
		receipts, err = n.publisher.Publish(ctx, []*event.Event{&changed})
		return err
	})
	switch model.CodeOf(err) { //nolint:exhaustive // nothing else may come
	case model.CodeConflict, model.CodeUnavailable, model.CodeUnknownOutcome, model.CodeLimit:
	default:
		c.l.s.t.Errorf("event %s (%s %s) was taken again with another content by %s: %+v, %v", changed.ID, changed.Channel, changed.Name, n.id, receipts, err)
	}
}

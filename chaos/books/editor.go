package books

import (
	"context"
	"fmt"
	"slices"
	"time"

	"example.com/belfry/fsm/job"
)

const (
	// shopLife is how many operations an editor does in one account. Short lists keep a run cheap.
	shopLife = 40
	// editorHaste is how many operations an editor does for each of a customer.
	editorHaste = 4
)

// editor is a customer who keeps changing its configuration. It uses one account after the other.
type editor struct {
	tenant tenant // without an account
	name   string
	shops  []*shop
	kept   *shop // is left open until its event ids can be reused
}

// shop is an account of an editor with its model. Only one goroutine uses it.
type shop struct {
	tenant
	routing

	own      *endpoint // stands for the own URLs of events
	made     int       // endpoints
	messages []*message
	unkept   []*message // unmatched, where the nodes keep none of these
	accepted int

	deletions []deletion // of endpoints
}

func (e *editor) run(ctx context.Context, stop <-chan struct{}) error {
	for !stopped(stop) {
		if err := e.useShop(ctx, stop); err != nil {
			return err
		}
	}
	return nil
}

// close uses one more account, where no fault excuses anything, and then judges what has had time to settle.
func (e *editor) close(ctx context.Context) error {
	if err := e.useShop(ctx, nil); err != nil {
		return err
	}
	if s := e.kept; s != nil {
		if err := s.clear(ctx, s.reuseIDs(ctx)); err != nil {
			return err
		}
	}
	for _, s := range e.shops {
		if err := unlessAstray(inTurn(ctx, s.checkUsage, s.checkNotices)); err != nil {
			return err
		}
	}
	return nil
}

func (e *editor) useShop(ctx context.Context, stop <-chan struct{}) error {
	s := &shop{tenant: e.tenant}
	if err := s.open(ctx, fmt.Sprintf("%s%d", e.name, len(e.shops)+1)); err != nil {
		return err
	}
	e.shops, s.own = append(e.shops, s), &endpoint{path: s.name + "/own"}
	err := inTurn(ctx, s.addEndpoint, s.addEndpoint, s.addSubscription, s.setRouting, s.postNew)
	for i := 0; i < shopLife && err == nil && !stopped(stop); i++ {
		job.Sleep(ctx, time.Duration(s.rng.Int64N(int64(2*s.o.Pace/editorHaste))))
		err = draw(s.rng, s.operations()).do(ctx)
	}
	if err == nil {
		err = inTurn(ctx, s.repairAll, s.browse)
	}
	switch {
	case err != nil:
	case len(e.shops) == 1 && s.o.IDWindow > 0:
		e.kept = s
		return nil
	default:
		err = s.missNothing(ctx)
	}
	return s.clear(ctx, err)
}

// clear deletes the endpoints of an account whose use has ended with err.
func (s *shop) clear(ctx context.Context, err error) error {
	err = unlessAstray(err)
	for _, p := range s.endpoints {
		if err == nil {
			began := time.Now()
			err = s.change(ctx, remove(endpointsPath+p.id))
			s.deletions = append(s.deletions, deletion{p.id, began, time.Now()})
		}
	}
	return err
}

func (s *shop) operations() []operation {
	return []operation{
		{16, s.postNew},
		{8, s.beginOutage},
		{2, s.endOutage},
		{4, s.addSubscription},
		{5, s.editSubscription},
		{4, s.deleteSubscription},
		{4, s.replaceSubscription},
		{1, s.addEndpoint},
		{3, s.editEndpoint},
		{2, s.replaceEndpoint},
		{1, s.rename},
		{2, s.setRouting},
		{6, s.recoverEvents},
		{2, s.catchUp},
		{4, s.replay},
		{2, s.resend},
		{1, s.browse},
	}
}

func (s *shop) newMessage() *message {
	mark := fmt.Sprintf("%s-%d", s.name, s.accepted+1)
	return &message{
		id: mark, mark: "mark-" + mark, name: pick(s.rng, report, inbound), application: pick(s.rng, "shop", "shop", "bank"),
		resource: pick(s.rng, "North", "North", "South"), word: pick(s.rng, "Help!", "stop,", "Hello"), amount: 1 + s.rng.IntN(9),
		ownURL: s.rng.IntN(12) == 0,
	}
}

func (s *shop) postNew(ctx context.Context) (err error) {
	for n := 1 + s.rng.IntN(2); n > 0 && err == nil; n-- {
		err = s.post(ctx, s.newMessage())
	}
	return err
}

// post previews an event and posts it. Both must agree with the model, and so with each other.
func (s *shop) post(ctx context.Context, m *message) error {
	body := m.body()
	body["eventId"] = m.id
	if m.ownURL {
		body["webhook"] = object{"url": s.url(s.own.path)}
		m.parcels = []*parcel{{of: m, to: s.own}}
	} else if err := s.preview(ctx, m); err != nil {
		return err
	}
	for _, p := range s.endpoints {
		if d := s.route(m, p); d != nil {
			m.parcels = append(m.parcels, d)
		}
	}
	for _, d := range m.parcels {
		d.original = true
		s.queue(d)
	}
	var got struct{ Events []receipt }
	began := time.Now()
	a, _ := s.write(ctx, post(eventsPath, []object{body}))
	if err := a.into(&got); err != nil {
		return err
	}
	m.accepted = a.answered
	if len(m.parcels) == 0 && s.o.NoUnmatched {
		s.unkept = append(s.unkept, m)
	} else {
		s.messages = append(s.messages, m)
	}
	s.accepted++
	ok := len(got.Events) == 1 && got.Events[0].Deliveries == len(m.parcels) && (got.Events[0].Status == "ACCEPTED" || s.disturbed(began))
	return s.hold(ok, Routed, "want the deliveries %v: %v", m.parcels, a)
}

// preview needs no quorum, so a fault may leave it with an older configuration.
func (s *shop) preview(ctx context.Context, m *message) error {
	began := time.Now()
	var preview struct {
		Matched []struct{ SubscriptionID, ProfileID string }
	}
	if err := s.do(ctx, post("/events/1/match", m.body()), &preview); err != nil {
		return err
	}
	var got, want []string
	for _, x := range preview.Matched {
		got = append(got, x.SubscriptionID+" of "+x.ProfileID)
	}
	for _, x := range s.winners(m) {
		want = append(want, x.id+" of "+x.to.id)
	}
	return s.hold(sameSet(got, want) || s.disturbed(began), Foretold, "the preview of %s has %v, want %v", m.mark, got, want)
}

func sameSet(a, b []string) bool { return len(lacking(a, b))+len(lacking(b, a)) == 0 }

// lacking returns those of want that got does not have.
func lacking(got, want []string) []string {
	return only(want, func(x string) bool { return !slices.Contains(got, x) })
}

// reuseIDs posts other events with the ids of early ones, once belfry has forgotten those.
func (s *shop) reuseIDs(ctx context.Context) error {
	early := only(s.messages, func(m *message) bool { return len(m.parcels) > 0 })
	for _, first := range early[:min(len(early), 4)] {
		job.Sleep(ctx, time.Until(first.accepted.Add(s.o.IDWindow+settleFor)))
		m := s.newMessage()
		m.id = first.id
		if len(s.winners(m)) == 0 {
			continue
		}
		if s.rng.IntN(3) == 0 {
			s.setDown(pick(s.rng, s.endpoints...), true)
		}
		if err := s.post(ctx, m); err != nil {
			return err
		}
		if err := inTurn(ctx, s.settle, s.search(first), s.search(m)); err != nil {
			return err
		}
	}
	return inTurn(ctx, s.browse, s.resend, s.recoverEvents, s.addSubscription, s.catchUp)
}

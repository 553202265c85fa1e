package books

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"
)

const (
	endpointsPath = "/subscriptions/1/endpoints/"
	// maxAge is that of the endpoints that have one.
	maxAge = 2 * time.Second
)

// Few ids, so that new objects get those of deleted ones.
var (
	endpointIDs     = []string{"p1", "p2", "p3"}
	subscriptionIDs = []string{"s1", "s2", "s3", "s4", "s5", "s6"}
)

// patientRetry keeps a failed delivery waiting until somebody asks for it.
func patientRetry() object {
	return object{"policy": "custom", "schedule": slices.Repeat([]int{3600}, 20)}
}

func (s *shop) addEndpoint(ctx context.Context) error {
	free := only(endpointIDs, func(id string) bool {
		return !slices.ContainsFunc(s.endpoints, func(p *endpoint) bool { return p.id == id })
	})
	if len(free) == 0 {
		return nil
	}
	s.made++
	p, retry := &endpoint{id: free[0], path: fmt.Sprintf("%s/%s.%d", s.name, free[0], s.made)}, patientRetry()
	switch s.rng.IntN(3) {
	case 0:
		p.brittle, retry["maxAttempts"] = true, 1
	case 1:
		p.ages, retry["maxAge"] = true, maxAge.Seconds()
	}
	body := object{"profileId": p.id, "webhook": object{"notifyUrl": s.url(p.path)}, "retry": retry, "ordering": pick(s.rng, "NONE", "NONE", "STRICT")}
	if p.pulls = !p.brittle && s.rng.IntN(4) == 0; p.pulls {
		body["delivery"] = "PULL"
	}
	if err := s.change(ctx, post(profilesPath, body)); err != nil {
		return err
	}
	if s.endpoints = append(s.endpoints, p); s.made > len(s.endpoints) {
		if err := s.checkEmpty(ctx, p); err != nil {
			return err
		}
	}
	return s.subscribe(ctx, p, s.newConditions())
}

// troubled draws an endpoint, and prefers one with an outage: that is when customers edit most.
func (s *shop) troubled() *endpoint {
	out := only(s.endpoints, func(p *endpoint) bool { return p.down || p.halted() })
	return pick(s.rng, slices.Concat(s.endpoints, out, out, out)...)
}

// someSubscription draws one of a troubled endpoint, or nil.
func (s *shop) someSubscription() *subscription {
	p := s.troubled()
	if own := only(s.subscriptions, func(x *subscription) bool { return x.to == p }); len(own) > 0 {
		return pick(s.rng, own...)
	}
	return nil
}

func (s *shop) changeEndpoint(ctx context.Context, p *endpoint, fields object) error {
	return s.change(ctx, put(profilesPath+"/"+p.id, fields))
}

func (s *shop) editEndpoint(ctx context.Context) error {
	p := s.troubled()
	if s.rng.IntN(3) == 0 {
		return s.changeEndpoint(ctx, p, object{"webhook": object{"notifyUrl": fmt.Sprintf("%s?v=%d", s.url(p.path), s.rng.IntN(100))}})
	}
	p.stamp++
	return s.changeEndpoint(ctx, p, object{"transform": fmt.Sprintf(`{"mark": payload.mark, "stamp": %d}`, p.stamp)})
}

func (s *shop) replaceEndpoint(ctx context.Context) error {
	p := s.troubled()
	var began time.Time
	err := s.deleteAsPlanned(ctx, remove(endpointsPath+p.id), func() {
		began = time.Now()
		p.deleted, s.endpoints = true, only(s.endpoints, func(x *endpoint) bool { return x != p })
		s.forget(func(x *subscription) bool { return x.to == p })
	})
	if p.deleted {
		s.deletions = append(s.deletions, deletion{p.id, began, time.Now()})
	}
	if err != nil {
		return err
	}
	return s.addEndpoint(ctx)
}

func (s *shop) setDown(p *endpoint, down bool) {
	status := 0
	p.down = down
	if down {
		status = pick(s.rng, http.StatusInternalServerError, http.StatusNotFound)
	}
	s.inbox.refuse(p.path, status)
}

func (s *shop) setState(ctx context.Context, p *endpoint, isPaused, disabled bool) error {
	if p.paused == isPaused && p.disabled == disabled {
		return nil
	}
	if p.disabled != disabled {
		p.switched = time.Now()
	}
	p.paused, p.disabled = isPaused, disabled
	return s.changeEndpoint(ctx, p, object{"paused": isPaused, "enabled": !disabled})
}

func (s *shop) beginOutage(ctx context.Context) (err error) {
	p := pick(s.rng, s.endpoints...)
	switch s.rng.IntN(4) {
	case 0:
		err = s.setState(ctx, p, true, p.disabled)
	case 1:
		err = s.setState(ctx, p, p.paused, true)
	default:
		s.setDown(p, true)
	}
	if err != nil {
		return err
	}
	return s.postNew(ctx)
}

func (s *shop) endOutage(ctx context.Context) error { return s.repair(ctx, s.troubled()) }
func (s *shop) repairAll(ctx context.Context) error { return s.repair(ctx, s.endpoints...) }

// repair ends the outages of endpoints, and returns when nothing waits for them.
func (s *shop) repair(ctx context.Context, endpoints ...*endpoint) error {
	for _, p := range endpoints {
		s.setDown(p, false)
		if err := s.setState(ctx, p, false, false); err != nil {
			return err
		}
	}
	return s.settle(ctx)
}

func (s *shop) setRouting(ctx context.Context) error {
	mode := pick(s.rng, "ALL", "BEST")
	s.best = mode == "BEST"
	return s.changeAccount(ctx, object{"routing": mode})
}

func (s *shop) newConditions() conditions {
	rarely := func(of ...string) string { return pick(s.rng, "", "", "", pick(s.rng, of...)) }
	c := conditions{
		group: pick(s.rng, "", "", "main", "main", "side"), name: rarely(report, inbound),
		application: rarely("shop", "bank"), resource: rarely("North", "South"), above: pick(s.rng, 0, 0, 0, 0, 2, 5),
	}
	if c.name != report {
		c.keyword = rarely("HELP", "STOP")
	}
	return c
}

func (s *shop) addSubscription(ctx context.Context) error {
	return s.subscribe(ctx, s.troubled(), s.newConditions())
}

func (s *shop) subscribe(ctx context.Context, p *endpoint, c conditions) error {
	free := only(subscriptionIDs, func(id string) bool {
		return !slices.ContainsFunc(s.subscriptions, func(x *subscription) bool { return x.id == id })
	})
	if len(free) == 0 {
		return nil
	}
	x := &subscription{conditions: c, id: pick(s.rng, free[0], free[len(free)-1]), to: p, made: time.Now(), edited: time.Now()}
	s.subscriptions = append(s.subscriptions, x)
	body := x.body()
	body["subscriptionId"] = x.id
	return s.change(ctx, post(subscriptionsPath+"SMS", body))
}

func (s *shop) editSubscription(ctx context.Context) error {
	x := s.someSubscription()
	switch {
	case x == nil:
		return s.addSubscription(ctx)
	case s.rng.IntN(5) == 0:
		x.to = pick(s.rng, s.endpoints...)
	default:
		x.conditions = s.newConditions()
	}
	x.edited = time.Now()
	s.noteLapses()
	return s.change(ctx, put(subscriptionsPath+"SMS/"+x.id, x.body()))
}

func (s *shop) deleteSubscription(ctx context.Context) error {
	x := s.someSubscription()
	if x == nil {
		return s.addSubscription(ctx)
	}
	r := request{method: http.MethodPatch, path: endpointsPath + x.to.id, body: object{"remove": []object{{"channel": "SMS", "subscriptionId": x.id}}}}
	return s.deleteAsPlanned(ctx, r, func() { s.forget(func(y *subscription) bool { return y == x }) })
}

// replaceSubscription deletes one without waiting for anything, and makes an equal one.
func (s *shop) replaceSubscription(ctx context.Context) error {
	x := s.someSubscription()
	if x == nil {
		return s.addSubscription(ctx)
	}
	s.forget(func(y *subscription) bool { return y == x })
	if err := s.change(ctx, remove(subscriptionsPath+"SMS/"+x.id)); err != nil {
		return err
	}
	return s.subscribe(ctx, x.to, x.conditions)
}

// forget deletes subscriptions in the model.
func (s *shop) forget(which func(*subscription) bool) {
	for _, x := range only(s.subscriptions, which) {
		x.deleted = true
	}
	s.subscriptions = slices.DeleteFunc(s.subscriptions, which)
	s.noteLapses()
}

// noteLapses follows a change of subscriptions. The next change may come before belfry has looked at the deliveries.
func (s *shop) noteLapses() {
	for _, d := range s.parcels((*parcel).doomed) {
		d.lapsed = d.lapsed || !d.to.deleted
	}
}

// deleteAsPlanned makes a request as a dry run and then for real; apply does it to the model. Both
// must count the pending deliveries that it ends.
func (s *shop) deleteAsPlanned(ctx context.Context, r request, apply func()) error {
	began := time.Now()
	if err := s.settle(ctx); err != nil {
		return err
	}
	var planned, done plan
	dry := r
	dry.path += "?dryRun=true"
	if err := s.do(ctx, dry, &planned); err != nil {
		return err
	}
	waiting, want := s.parcels((*parcel).waits), bounds{}
	apply()
	for _, d := range only(waiting, (*parcel).doomed) {
		want.most++
		if !d.to.ages && !d.to.brittle { // else it may die first
			want.least++
		}
	}
	a, unknown := s.write(ctx, r)
	if unknown > 0 { // the next list tells whether it is deleted
		return nil
	}
	if err := a.into(&done); err != nil || s.disturbed(began) {
		return err
	}
	return s.hold(want.has(planned.dropped()) && want.has(done.dropped()) && len(planned.Changes) == len(done.Changes),
		Foretold, "%v deliveries end, the dry run has %+v, and then %v", want, planned, a)
}

package books

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"time"

	"example.com/belfry/fsm/job"
)

const (
	accountsPath      = "/accounts/1/accounts"
	profilesPath      = "/subscriptions/1/profiles"
	subscriptionsPath = "/subscriptions/1/subscription/"
	eventsPath        = "/events/1/events"
	deadLettersPath   = "/events/1/dead-letters"
	erasuresPath      = "/events/1/erasures"
	replaysPath       = "/events/1/replays"
	usagePath         = "/events/1/stats/usage"
	pullPath          = "/events/1/profiles/" + pull

	systemChannel = "BELFRY"
)

// customer uses one account, one operation after the other. So the model knows the subscriptions
// that each event was matched against, and the events that each erasure covers.
type customer struct {
	client

	name     string
	admin    client
	model    *model
	webhooks *webhooks
	// What it does besides what all do. The first customer does none of it, so nothing excuses a
	// missing payload there.
	erases, retains, leaves bool
	recovers                bool // at the end, where the others replay and catch up

	events    []event    // that were accepted
	unmatched []event    // those of them without deliveries
	seen      []resendee // deliveries that look-ups have shown
	posted    int
	isPaused  bool
	left      bool
	// enablesLate: a request to enable gone had an unknown outcome, and may take effect at any time.
	enablesLate bool
}

type resendee struct {
	delivery

	eventID string
}

func newCustomer(o *Options, w *world, i int) *customer {
	stream := func(n int) *rand.Rand { return rand.New(rand.NewPCG(o.Seed, uint64(3*i+n))) } //nolint:gosec // must be repeatable
	name := fmt.Sprintf("books-%c", 'a'+i)
	c := &customer{
		client: client{o: o, rng: stream(0), who: name}, admin: client{o: o, rng: stream(1), key: o.AdminKey, who: name},
		name: name, erases: i > 0, retains: i == 2, leaves: i == 3,
		recovers: (o.Seed%2 == 0) == (i%2 == 0),
	}
	c.model = newModel(w, c.name)
	c.webhooks = &webhooks{model: c.model, log: o.Log, rng: stream(2)}
	return c
}

func (c *customer) setUp(ctx context.Context) error {
	var key struct{ Key string }
	scopes := []string{"subscriptions:manage", "events:write", "events:read", "events:confirm", "events:resend", "events:erase"}
	if err := c.admin.create(ctx, post(accountsPath, object{"accountId": c.name, "name": c.name})); err != nil {
		return err
	}
	if err := c.admin.do(ctx, post(accountsPath+"/"+c.name+"/keys", object{"name": "books", "scopes": scopes}), &key); err != nil {
		return err
	}
	c.key = key.Key
	for _, name := range profiles {
		if err := c.create(ctx, post(profilesPath, profileOf(name, c.o.Webhooks+"/"+c.name+"/"+name))); err != nil {
			return err
		}
		// Nobody can ask for the system events of a deleted account, so it must have no deliveries of them.
		if name == late || name == notices && c.leaves {
			continue
		}
		if err := c.subscribe(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// operation is something that a customer does, with its share of all that it does.
type operation struct {
	weight int
	do     func(context.Context) error
}

func draw(rng *rand.Rand, ops []operation) operation {
	var urn []operation
	for _, op := range ops {
		urn = append(urn, slices.Repeat([]operation{op}, op.weight)...)
	}
	return pick(rng, urn...)
}

func (c *customer) operations() []operation {
	ops := []operation{
		{30, c.postNew},
		{6, c.postUnmatched},
		{8, c.postAgain},
		{14, c.lookUp},
		{3, c.browse},
		{5, c.poll},
		{3, c.togglePause},
		{3, c.answer410},
		{3, c.enableAndReplay},
		{5, c.resend},
		{2, c.replay},
		{2, c.catchUp},
		{4, c.recoverEvents},
		{1, c.unsubscribeDoomed},
		{1, c.deleteDoomed},
	}
	if c.erases {
		ops = append(ops, operation{4, c.erase})
	}
	if c.retains {
		ops = append(ops, operation{4, c.setRetention})
	}
	if c.leaves && c.posted > 20 {
		ops = append(ops, operation{2, c.leave})
	}
	return ops
}

func (c *customer) run(ctx context.Context, stop <-chan struct{}) error {
	for !c.left && job.Sleep(ctx, time.Duration(c.rng.Int64N(int64(2*c.o.Pace)))) {
		if stopped(stop) {
			return nil
		}
		if err := draw(c.rng, c.operations()).do(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (c *customer) subscribe(ctx context.Context, name string) error {
	err := c.create(ctx, subscriptionOf(name))
	c.model.subscribed(name, true)
	return err
}

func (c *customer) postNew(ctx context.Context) error {
	var apps []string
	for range 1 + c.rng.IntN(3) {
		apps = append(apps, pick(c.rng, plain, plain, flaky, flaky, gone, gone, paused, pull, doomed, nobody, everybody, direct, direct))
	}
	return c.postFor(ctx, apps...)
}

func (c *customer) postUnmatched(ctx context.Context) error {
	return c.postFor(ctx, pick(c.rng, nobody, nowhere))
}

// postFor posts an event for each application, in one request.
func (c *customer) postFor(ctx context.Context, apps ...string) error {
	var events []event
	for _, app := range apps {
		c.posted++
		e := newEvent(fmt.Sprintf("%s-%d", c.name, c.posted), app, c.rng.IntN(people))
		e.Resource = pick(c.rng, "", "", vip)
		if app == direct {
			e.ApplicationID, e.Webhook = everybody, object{"url": c.o.Webhooks + "/" + c.name + "/" + ownPath + "?id=" + e.EventID}
		}
		events = append(events, e)
	}
	receipts, err := c.post(ctx, events)
	for i, r := range receipts {
		c.events = append(c.events, events[i])
		if r.Deliveries == 0 {
			c.unmatched = append(c.unmatched, events[i])
		}
	}
	return err
}

func (c *customer) postAgain(ctx context.Context) error {
	if events := pick(c.rng, c.events, c.events, c.unmatched); len(events) > 0 {
		return c.repeat(ctx, recent(c.rng, events))
	}
	return nil
}

// repeat posts an event again, unless its id may be forgotten.
func (c *customer) repeat(ctx context.Context, e event) (err error) {
	if c.o.IDWindow == 0 || time.Since(c.model.began) < c.o.IDWindow/2 {
		_, err = c.post(ctx, []event{e})
	}
	return err
}

// recent prefers the last ones, whose deliveries are under way.
func recent[T any](rng *rand.Rand, of []T) T {
	return pick(rng, of[max(0, len(of)-pick(rng, 3, 10, len(of))):]...)
}

func (c *customer) post(ctx context.Context, events []event) ([]receipt, error) {
	c.model.posting(events)
	r, bad := post(eventsPath, events), map[int]string(nil)
	if c.rng.IntN(3) == 0 {
		r, bad = c.leniently(events)
	}
	a, unknown := c.insist(ctx, r)
	var got struct{ Events []receipt }
	var err error
	if a.status == http.StatusTooManyRequests && c.o.Limited {
		c.model.refused(a, events)
	} else {
		err = a.into(&got)
	}
	got.Events = c.model.withoutRejected(a, got.Events, bad)
	if c.model.posted(a, events, got.Events, unknown) && !c.enablesLate {
		var p profileState
		if err = c.do(ctx, get(profilesPath+"/"+gone), &p); err == nil {
			c.model.skippedGone(p)
		}
	}
	return got.Events, err
}

// ask makes a request whose answer the model searches for erased texts.
func (c *customer) ask(ctx context.Context, r request) answer {
	a, _ := c.insist(ctx, r)
	c.model.read(a)
	return a
}

func (c *customer) lookUp(ctx context.Context) error {
	if len(c.events) == 0 {
		return nil
	}
	r, err := c.lookUpAt(ctx, "", recent(c.rng, c.events).EventID)
	for _, d := range r.Deliveries {
		c.seen = append(c.seen, resendee{d, r.EventID})
	}
	if err == nil && len(r.Deliveries) > 0 {
		c.ask(ctx, get("/events/1/deliveries/"+url.PathEscape(r.Deliveries[0].DeliveryID)+"/body?eventId="+r.EventID))
	}
	return err
}

func (c *customer) lookUpAt(ctx context.Context, node, id string) (r record, err error) {
	a := c.ask(ctx, get(eventsPath+"/"+id).at(node))
	if err = a.into(&r, http.StatusNotFound); err == nil {
		c.model.lookedUp(a, id, r)
	}
	return r, err
}

func (c *customer) list(ctx context.Context, node, path, query string) (listing, answer, error) {
	return readPages(path, query, func(r request) answer { return c.ask(ctx, r.at(node)) })
}

// readPages reads all pages of a list. The answer is that of the first.
func readPages(path, query string, ask func(request) answer) (all listing, first answer, err error) {
	for cursor := ""; ; {
		a := ask(get(path + "?limit=200" + query + cursor))
		var page listing
		if err := a.into(&page); err != nil {
			return all, first, err
		}
		if cursor == "" {
			first = a
		}
		all.Events, all.DeadLetters = append(all.Events, page.Events...), append(all.DeadLetters, page.DeadLetters...)
		all.Incomplete, all.Gaps = all.Incomplete || page.Incomplete, append(all.Gaps, page.Gaps...)
		if page.NextCursor == "" {
			return all, first, nil
		}
		cursor = "&cursor=" + url.QueryEscape(page.NextCursor)
	}
}

// listEvents lists those of a phone number, or with an empty one all.
func (c *customer) listEvents(ctx context.Context, node, number string) (listing, error) {
	query := ""
	if number != "" {
		query = "&search=" + url.QueryEscape(number)
	}
	l, a, err := c.list(ctx, node, eventsPath, query)
	if err == nil {
		c.model.listed(a, number, l)
	}
	return l, err
}

func (c *customer) browse(ctx context.Context) error {
	if _, err := c.listEvents(ctx, "", pick(c.rng, "", phone(c.rng.IntN(people)))); err != nil {
		return err
	}
	l, _, err := c.list(ctx, "", deadLettersPath, "")
	if len(l.DeadLetters) > 0 {
		c.ask(ctx, get(deadLettersPath+"/"+url.PathEscape(pick(c.rng, l.DeadLetters...).DeliveryID)))
	}
	return err
}

func (c *customer) poll(ctx context.Context) error {
	var page struct {
		Events []struct{ Payload payload }
		Cursor string
	}
	a := c.ask(ctx, get(pullPath+"/poll?wait=0"))
	if err := a.into(&page); err != nil || len(page.Events) == 0 {
		return err
	}
	in := arrival{at: a.asked, profile: pull, status: http.StatusOK}
	for _, e := range page.Events {
		in.payloads = append(in.payloads, e.Payload)
	}
	c.model.arrived(in)
	return c.do(ctx, post(pullPath+"/confirm", object{"cursor": page.Cursor}), nil)
}

func (c *customer) setPaused(ctx context.Context, on bool) error {
	c.isPaused = on
	return c.do(ctx, put(profilesPath+"/"+paused, object{"paused": on}), nil)
}

func (c *customer) togglePause(ctx context.Context) error { return c.setPaused(ctx, !c.isPaused) }

func (c *customer) answer410(context.Context) error {
	c.webhooks.set(&c.webhooks.removed, true)
	return nil
}

func (c *customer) enable(ctx context.Context) error {
	c.webhooks.set(&c.webhooks.removed, false)
	a, unknown := c.insist(ctx, put(profilesPath+"/"+gone, object{"enabled": true}))
	c.enablesLate = c.enablesLate || unknown > 0
	return a.into(nil)
}

func (c *customer) enableAndReplay(ctx context.Context) error {
	err := c.enable(ctx)
	if err == nil && c.rng.IntN(2) == 0 {
		_, err = c.startReplay(ctx, gone, dead)
	}
	return err
}

func (c *customer) resend(ctx context.Context) error {
	if len(c.seen) == 0 {
		return nil
	}
	return c.resendOne(ctx, recent(c.rng, c.seen))
}

func (c *customer) resendOne(ctx context.Context, d resendee) error {
	a := c.try(ctx, resendOf(d.DeliveryID, d.eventID))
	var got struct{ PreviousStatus string }
	if a.ok() {
		if err := a.into(&got); err != nil {
			return err
		}
	}
	c.model.resent(d.eventID, d.ProfileID, got.PreviousStatus, a.unknown())
	if a.unavailable() {
		return nil
	}
	return a.into(nil, http.StatusNotFound, http.StatusConflict, http.StatusTooManyRequests)
}

func (c *customer) replay(ctx context.Context) error {
	profile, status := flaky, dead
	if c.rng.IntN(3) == 0 {
		profile, status = vip, delivered
	}
	_, err := c.startReplay(ctx, profile, status)
	return err
}

// startReplay returns the id of the job, or none if there was no room for it.
func (c *customer) startReplay(ctx context.Context, profile, status string) (string, error) {
	if c.leaves { // its jobs go with it, and the model needs their counts
		return "", nil
	}
	filter := object{"profileId": profile, "status": status}
	if status == delivered {
		filter["from"] = c.model.began.Add(-time.Hour)
	}
	var j replayJob
	a, _ := c.insist(ctx, post(replaysPath, object{"filter": filter}))
	err := a.into(&j, http.StatusTooManyRequests)
	return j.ReplayID, err
}

func (c *customer) catchUp(ctx context.Context) error {
	_, err := c.startCatchUp(ctx)
	return err
}

// startCatchUp subscribes late, and is like startReplay.
func (c *customer) startCatchUp(ctx context.Context) (string, error) {
	if err := c.subscribe(ctx, late); err != nil || c.leaves {
		return "", err
	}
	c.model.catchingUp()
	var j replayJob
	a, _ := c.insist(ctx, post(replaysPath, object{"filter": object{"channel": "SMS", "subscriptionId": late, "from": c.model.began.Add(-time.Hour)}}))
	err := a.into(&j, http.StatusTooManyRequests)
	c.model.startedCatchUp(a, j.ReplayID)
	return j.ReplayID, err
}

func (c *customer) deleteDoomed(ctx context.Context) error { return c.deleteProfile(ctx, doomed) }

func (c *customer) unsubscribeDoomed(ctx context.Context) error { return c.unsubscribe(ctx, doomed) }

func (c *customer) unsubscribe(ctx context.Context, name string) error {
	c.model.subscribed(name, false)
	return c.do(ctx, remove(subscriptionsPath+"SMS/"+name), nil, http.StatusNotFound)
}

func (c *customer) deleteProfile(ctx context.Context, name string) error {
	if err := c.unsubscribe(ctx, name); err != nil {
		return err
	}
	c.model.deleting(name)
	return c.do(ctx, remove(profilesPath+"/"+name), nil, http.StatusNotFound)
}

func (c *customer) erase(ctx context.Context) error {
	if len(c.events) == 0 {
		return nil
	}
	e := recent(c.rng, c.events)
	body, selects := object{"eventId": e.EventID}, func(x event) bool { return x.EventID == e.EventID }
	samePerson := func(x event) bool { return x.Payload.To == e.Payload.To }
	switch n := c.rng.IntN(16); {
	case n == 0:
		body, selects = object{"before": time.Now().AddDate(1, 0, 0)}, func(event) bool { return true }
	case n < 6:
		body, selects = object{"search": e.Payload.To}, samePerson
	case n < 10:
		body, selects = object{"value": e.Payload.Customer}, samePerson
	}
	x := c.model.erasing(selects)
	a, unknown := c.insist(ctx, post(erasuresPath, body))
	c.model.erased(x, a, unknown)
	if !a.ok() {
		return nil // the model has reported it
	}
	if c.rng.IntN(2) == 0 {
		if err := c.repeat(ctx, e); err != nil {
			return err
		}
	}
	_, err := c.lookUpAt(ctx, "", e.EventID)
	return err
}

func (c *customer) setRetention(ctx context.Context) error {
	c.model.retaining()
	return c.admin.do(ctx, put(accountsPath+"/"+c.name, object{"payloadRetentionSeconds": pick[any](c.rng, 0, 3, nil)}), nil)
}

// leave deletes the account, which erases its events.
func (c *customer) leave(ctx context.Context) error {
	c.left = true
	for _, name := range profiles {
		if err := c.deleteProfile(ctx, name); err != nil {
			return err
		}
	}
	x := c.model.erasing(func(event) bool { return true })
	a, unknown := c.admin.insist(ctx, remove(accountsPath+"/"+c.name))
	if unknown > 0 && a.status == http.StatusNotFound {
		a.status = http.StatusNoContent
	}
	c.model.erased(x, a, unknown)
	return nil
}

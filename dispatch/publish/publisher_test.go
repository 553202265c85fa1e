package publish

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/dispatch/tail"
	"example.com/belfry/fsm/model"
)

// subscriptions is a config of subscriptions alone, as the index reads it.
type subscriptions struct {
	model.View // what the index must not ask for is nil

	index uint64
	byID  map[string]model.Subscription
}

func (c *subscriptions) Index() uint64 { return c.index }

func (c *subscriptions) Account(id string) (model.Account, bool) { return model.Account{ID: id}, true }

func (c *subscriptions) Subscription(_, _, id string) (model.Subscription, bool) {
	s, ok := c.byID[id]
	return s, ok
}

func (c *subscriptions) Subscriptions(string) iter.Seq[model.Subscription] {
	return func(yield func(model.Subscription) bool) {
		for _, s := range c.byID {
			if !yield(s) {
				return
			}
		}
	}
}

func (c *subscriptions) Profiles(string) iter.Seq[model.Profile] {
	return func(func(model.Profile) bool) {}
}

// desk is a publisher before a fake event group.
type desk struct {
	t      testing.TB
	group  *dispatchtest.Group
	store  *outbox.Store
	config *subscriptions
	index  *index.Index
	reg    *prometheus.Registry
	opts   Options
	p      *Publisher
	stop   func()

	mu      sync.Mutex
	accepts []*outbox.Accept
}

func newDesk(tb testing.TB) *desk {
	tb.Helper()
	d := &desk{t: tb, config: &subscriptions{byID: map[string]model.Subscription{}}, index: index.New()}
	d.reg = prometheus.NewPedanticRegistry()
	d.opts = Options{
		NodeID: "n1", Index: d.index, Registerer: d.reg,
		Staleness: func() time.Duration { return 0 }, Refresh: func(context.Context) error { return nil },
		First: func(context.Context, string, string) (event.Record, error) {
			return event.Record{}, model.Errorf(model.CodeNotFound, "there is no such event")
		},
		Profile:     func(string, string) (model.Profile, error) { return model.Profile{}, nil },
		StopKeeping: func(context.Context, string, string) error { return nil },
		Censors:     func(*event.Event, time.Time) bool { return false },
		Tail:        tail.New(), History: noHistory{}, Figures: stats.New(stats.Options{}), Unmatched: func(*event.Event) {},
	}
	d.beginAt(model.FeatureLevel)
	return d
}

// noHistory forgets its records.
type noHistory struct{}

func (noHistory) Record(*event.Event, history.Entry) {}

// beginAt gives the desk a new event group at a feature level. Call it before start.
func (d *desk) beginAt(level uint64) {
	d.store = dispatchtest.OpenOutboxAt(d.t, level)
	d.group = &dispatchtest.Group{Stores: []*outbox.Store{d.store}}
	d.proposeThrough(d)
}

// proposeThrough has the publisher reach its event group through p. Call it before start.
func (d *desk) proposeThrough(p outbox.Proposer) { d.opts.Groups = outbox.Single(d.store, p) }

// billed is a Figures that counts the events of each account.
type billed map[string]int

func (b billed) Accepted(account string, n int) { b[account] += n }

func (billed) Deliveries(string, string, event.Status, int) {}

// Propose notes what is proposed.
func (d *desk) Propose(ctx context.Context, cmd []byte) (uint64, []byte, error) {
	c, err := outbox.Decode(cmd)
	if err != nil {
		return 0, nil, err
	}
	d.mu.Lock()
	if accept, ok := c.(*outbox.Accept); ok {
		d.accepts = append(d.accepts, accept)
	}
	d.mu.Unlock()
	return d.group.Propose(ctx, cmd)
}

func (d *desk) proposed() []*outbox.Accept {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.accepts)
}

// start runs the publisher; stop ends it.
func (d *desk) start() {
	d.t.Helper()
	var err error
	if d.p, err = New(d.opts); err != nil {
		d.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- d.p.Run(ctx) }()
	d.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			d.t.Errorf("Run: %v", err)
		}
	})
}

// subscribe lets a subscription of a profile take delivery reports of SMS.
func (d *desk) subscribe(id, profile string) {
	d.config.index++
	d.config.byID[id] = model.Subscription{
		Account: "acme", Channel: "SMS", ID: id, ProfileID: profile, Events: []model.EventRef{{Event: "DELIVERY"}},
	}
	d.index.Committed(d.config, model.ChangeSet{Index: d.config.index, Changes: []model.Change{
		{Entity: model.EntitySubscription, Account: "acme", Channel: "SMS", ID: id},
	}})
}

// atDesk runs f in virtual time with a publisher that runs.
func atDesk(t *testing.T, prepare, f func(d *desk)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := newDesk(t)
		if prepare != nil {
			prepare(d)
		}
		d.start()
		defer func() { d.stop() }()
		f(d)
	})
}

// sms is an event; one with an id is one that the client named.
func sms(name, id, payload string) *event.Event {
	e := &event.Event{Account: "acme", ID: id, GivenID: id != "", Channel: "SMS", Name: name, Payload: []byte(payload)}
	if id == "" {
		e.ID = uuid.Must(uuid.NewV7()).String()
	}
	return e
}

func (d *desk) publish(es ...*event.Event) ([]event.Receipt, error) {
	return d.p.Publish(context.Background(), es)
}

// must publishes and shows the receipts as "STATUS/deliveries".
func (d *desk) must(es ...*event.Event) string {
	d.t.Helper()
	return d.shown(d.p.Publish, es)
}

// leniently is must for PublishInParts, with "!" where a receipt says conflict.
func (d *desk) leniently(es ...*event.Event) string {
	d.t.Helper()
	return d.shown(d.p.PublishInParts, es)
}

func (d *desk) shown(publish func(context.Context, []*event.Event) ([]event.Receipt, error), es []*event.Event) string {
	d.t.Helper()
	rs, err := publish(context.Background(), es)
	if err != nil {
		d.t.Fatal(err)
	}
	var out []string
	for i, r := range rs {
		if r.EventID != es[i].ID {
			d.t.Errorf("receipt %d is of event %q, want %q", i, r.EventID, es[i].ID)
		}
		shown := fmt.Sprintf("%s/%d", r.Status, r.Deliveries)
		if r.Conflict {
			shown += "!"
		}
		out = append(out, shown)
	}
	return strings.Join(out, " ")
}

// wantError checks the code of a refusal, which concerns no member of an event.
func (d *desk) wantError(err error, code model.Code) {
	d.t.Helper()
	e, ok := err.(*model.Error) //nolint:errorlint // the type is promised
	if !ok || e.Code != code {
		d.t.Fatalf("error %v (%s), want code %s", err, model.CodeOf(err), code)
	}
	if v := e.Violations(); len(v) > 0 {
		d.t.Errorf("%v names %v, want nothing", err, v)
	}
}

func TestNewPublisher_options(t *testing.T) {
	t.Parallel()
	good := newDesk(t).opts
	for name, edit := range map[string]func(o *Options){
		"":                               func(*Options) {},
		"NodeID is required":             func(o *Options) { o.NodeID = "" },
		"lacks a collaborator":           func(o *Options) { o.Groups = nil },
		"must not be negative":           func(o *Options) { o.IdempotencyWindow = -1 },
		"Options must not be nega":       func(o *Options) { o.MaxGroups = -1 },
		"must have room for one request": func(o *Options) { o.MaxQueuedEvents = event.MaxBatchEvents - 1 },
		"MaxQueuedBytes must have room":  func(o *Options) { o.MaxQueuedBytes = MaxRequestBytes - 1 },
	} {
		o := good
		o.Registerer = nil
		edit(&o)
		_, err := New(o)
		if name == "" && err != nil || name != "" && (err == nil || !strings.Contains(err.Error(), name)) {
			t.Errorf("%q: error %v", name, err)
		}
	}
}

// TestPublish_targets checks INV publish-one-delivery-per-profile and the
// overrides.
func TestPublish_targets(t *testing.T) {
	atDesk(t, func(d *desk) {
		d.subscribe("s1", "p1")
		d.subscribe("s2", "p1")
		d.subscribe("s3", "p2")
	}, func(d *desk) {
		t := d.t
		yes, no := true, false
		over := sms("DELIVERY", "", `{}`)
		over.Webhook = &event.Webhook{URL: "https://else.example.org/", ContentType: "application/json"}
		loud := sms("DELIVERY", "", `{}`)
		loud.Webhook = &event.Webhook{Notify: &yes}
		silent := sms("DELIVERY", "", `{}`)
		silent.Webhook = &event.Webhook{URL: "https://else.example.org/", Notify: &no}
		got := d.must(sms("DELIVERY", "", `{}`), over, loud, silent, sms("SEEN", "", `{}`))
		if want := "ACCEPTED/2 ACCEPTED/1 ACCEPTED/2 ACCEPTED/0 ACCEPTED/0"; got != want {
			t.Errorf("receipts: got %s, want %s", got, want)
		}
		cs := d.proposed()
		if len(cs) != 1 || cs[0].ConfigIndex != 3 || cs[0].NodeID != "n1" || !cs[0].At.Equal(time.Now()) {
			t.Fatalf("proposed: %+v", cs)
		}
		var targets []outbox.Target
		ids := map[string]bool{}
		for _, e := range cs[0].Events {
			for _, g := range e.Targets {
				if u, err := uuid.Parse(g.DeliveryID); err != nil || u.Version() != 7 || ids[g.DeliveryID] {
					t.Errorf("delivery id %q is no new UUIDv7", g.DeliveryID)
				}
				ids[g.DeliveryID] = true
				if want := partition.Of("acme", g.Destination()); g.Partition != want {
					t.Errorf("partition %d, want %d", g.Partition, want)
				}
				g.DeliveryID, g.Partition = "", 0
				targets = append(targets, g)
			}
		}
		matched := []outbox.Target{{ProfileID: "p1", SubscriptionIDs: []string{"s1", "s2"}}, {ProfileID: "p2", SubscriptionIDs: []string{"s3"}}}
		want := slices.Concat(matched, []outbox.Target{{URL: "https://else.example.org/", ContentType: "application/json"}}, matched)
		if diff := cmp.Diff(want, targets); diff != "" {
			t.Errorf("targets (-want +got):\n%s", diff)
		}
		if n := d.store.Stats().Pending; n != 5 {
			t.Errorf("%d deliveries are pending, want 5", n)
		}
	})
}

func TestPublish_duplicates(t *testing.T) {
	told := billed{}
	atDesk(t, func(d *desk) {
		d.subscribe("s1", "p1")
		d.opts.Figures = told
	}, func(d *desk) {
		t := d.t
		a, b := sms("DELIVERY", "a", `1`), sms("DELIVERY", "b", `1`)
		if got := d.must(a, sms("DELIVERY", "a", `1`), b); got != "ACCEPTED/1 DUPLICATE/1 ACCEPTED/1" {
			t.Errorf("in one request: %s", got)
		}
		if got := d.must(a, sms("DELIVERY", "c", `1`), a); got != "DUPLICATE/1 ACCEPTED/1 DUPLICATE/1" {
			t.Errorf("in two requests: %s", got)
		}
		if got := d.leniently(sms("DELIVERY", "x", `1`), b, sms("DELIVERY", "x", `2`)); got != "ACCEPTED/1 DUPLICATE/1 DUPLICATE/1!" {
			t.Errorf("in conflict with each other: %s", got)
		}
		// INV publish-request-atomic: conflicts do not refuse the others.
		if got := d.leniently(sms("DELIVERY", "new", `1`), sms("DELIVERY", "a", `other`), sms("DELIVERY", "b", `other`)); got != "ACCEPTED/1 DUPLICATE/1! DUPLICATE/1!" {
			t.Errorf("in conflict with earlier ones: %s", got)
		}
		if got := d.must(sms("DELIVERY", "new", `1`)); got != "DUPLICATE/1" {
			t.Errorf("beside a conflict: %s", got)
		}
		// The same id of another account is another event.
		e := sms("DELIVERY", "a", `other`)
		e.Account = "bolt"
		if got := d.must(e); got != "ACCEPTED/0" {
			t.Errorf("another account: %s", got)
		}
		if n := d.store.Stats().Pending; n != 5 {
			t.Errorf("%d deliveries are pending, want 5", n)
		}
		want := map[string]float64{outcomeAccepted: 5, outcomeUnmatched: 1, outcomeDuplicate: 5, outcomeConflict: 3, outcomeRefused: 0, outcomeUnknown: 0}
		for o, n := range want {
			if got := testutil.ToFloat64(d.p.metrics.events.WithLabelValues(o)); got != n {
				t.Errorf("%s: counted %v, want %v", o, got, n)
			}
		}
		if n := testutil.ToFloat64(d.p.metrics.deliveries); n != 5 {
			t.Errorf("counted %v deliveries, want 5", n)
		}
		if told[a.Account] != 5 || told["bolt"] != 1 {
			t.Errorf("told of %v, want 5 and 1", told)
		}
	})
}

func TestPublish_idempotencyWindow(t *testing.T) {
	atDesk(t, func(d *desk) {
		d.subscribe("s1", "p1")
		d.opts.IdempotencyWindow = time.Hour
	}, func(d *desk) {
		d.must(sms("DELIVERY", "a", `1`))
		if at := d.proposed()[0].Events[0].ForgetAt; !at.Equal(time.Now().Add(time.Hour)) {
			d.t.Errorf("forgotten at %v, want in an hour", at)
		}
	})
}

// TestPublish_oneSnapshot checks INV publish-one-snapshot: config commits go on
// between and inside of requests, and every entry's targets are those of its
// index.
func TestPublish_oneSnapshot(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.opts.MaxGroupEvents = 1 // one request per entry
	d.subscribe("s", "p1")
	d.start()
	defer d.stop()
	stop := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		for i := 2; ; i++ { // at index i there is exactly profile p<i>
			select {
			case <-stop:
				return
			default:
			}
			d.subscribe("s", "p"+strconv.Itoa(i))
		}
	})
	seen := map[uint64]bool{}
	for len(seen) < 50 {
		if _, err := d.publish(sms("DELIVERY", "", `1`), sms("DELIVERY", "", `2`)); err != nil {
			t.Fatal(err)
		}
		cs := d.proposed()
		seen[cs[len(cs)-1].ConfigIndex] = true
	}
	close(stop)
	wg.Wait()
	for _, c := range d.proposed() {
		for _, e := range c.Events {
			if want := "p" + strconv.FormatUint(c.ConfigIndex, 10); len(e.Targets) != 1 || e.Targets[0].ProfileID != want {
				t.Fatalf("config index %d with targets %+v", c.ConfigIndex, e.Targets)
			}
		}
	}
}

func TestPublish_commandSize(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 255)
	yes := true
	e := event.Event{
		Account: long, ID: long, GivenID: true, Channel: long, Name: long, Format: long, ApplicationID: long, EntityID: long,
		CallsConfigurationID: long, Resource: long, User: long, OccurredAt: time.Now(), ReceivedAt: time.Now(), OrderingKey: long,
		Webhook: &event.Webhook{URL: strings.Repeat("u", event.MaxURLLength), ContentType: long, Notify: &yes},
		Payload: make([]byte, event.MaxEventBytes),
	}
	g := outbox.Target{DeliveryID: long, Partition: 63, ProfileID: long, URL: long, ContentType: long}
	for range 300 {
		g.SubscriptionIDs = append(g.SubscriptionIDs, long)
	}
	for name, a := range map[string]outbox.AcceptedEvent{
		"small": {Event: *sms("DELIVERY", "a", `1`), Targets: []outbox.Target{{DeliveryID: "d", ProfileID: "p", SubscriptionIDs: []string{"s"}}}},
		"large": {Event: e, Request: 1000, ForgetAt: time.Now(), Targets: slices.Repeat([]outbox.Target{g}, 300)},
	} {
		empty := len(outbox.Encode(&outbox.Accept{}))
		got, bound := len(outbox.Encode(&outbox.Accept{Events: []outbox.AcceptedEvent{a}}))-empty, commandSize(&a)
		if got > bound || bound > got*5/4+eventOverhead+targetOverhead {
			t.Errorf("%s: %d bytes, bounded by %d", name, got, bound)
		}
	}
}

func TestPublish_keepsTraceAndCloudEventID(t *testing.T) {
	atDesk(t, nil, func(d *desk) {
		d.subscribe("s", "p")
		e := sms("DELIVERY", "", "{}")
		e.Trace, e.CloudEventID = event.Trace{Parent: "parent", State: "a=1"}, "order-7"
		d.must(e)
		if got := d.proposed()[0].Events[0].Event; got.Trace != e.Trace || got.CloudEventID != "order-7" {
			d.t.Errorf("proposed %+v", got)
		}
	})
}

package dispatch

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/dispatch/tail"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// fakeConfig is Resolver, Subscriptions, Lease and Ownership.
type fakeConfig struct {
	auth     *webhook.Auth // of all profiles
	authID   string
	mu       sync.Mutex
	index    uint64
	profiles map[string]model.Profile
	gone     map[string]bool // subscriptions
	closed   map[string]bool // accounts
	// subscribed is when subscriptions were created, if not at first.
	subscribed map[string]uint64
	// wants has, by profile, the payloads that the filters of its other subscriptions pass.
	wants   map[string][]string
	broken  error
	noLease bool
	table   model.PartitionTable
	changed chan struct{}
}

func newFakeConfig(owner string) *fakeConfig {
	c := &fakeConfig{index: 1, profiles: map[string]model.Profile{}, gone: map[string]bool{}, subscribed: map[string]uint64{}, changed: make(chan struct{}, 1)}
	c.assign(owner, 1)
	return c
}

func (c *fakeConfig) edit(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
	c.index++
}

// authorize changes the credentials of all profiles.
func (c *fakeConfig) authorize(a webhook.Auth) { c.edit(func() { c.auth = &a }) }

func (c *fakeConfig) assign(owner string, epoch uint64) {
	c.edit(func() {
		for p := range c.table.Slots {
			c.table.Slots[p] = model.Assignment{Owner: owner, Epoch: epoch}
		}
	})
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

func (c *fakeConfig) Resolve(account, id string) (*webhook.Destination, error) {
	p, err := c.Profile(account, id)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.broken != nil {
		return nil, c.broken
	}
	return &webhook.Destination{
		Account: account, ProfileID: id, Pulled: p.Pulls(), URL: p.URL, CreatedIndex: p.CreatedIndex, ProfileIndex: p.UpdatedIndex, Auth: c.auth, AuthID: c.authID, Transform: expr.NewTransform(p.Transform),
		ContentType: p.ContentType, Bare: p.Envelope == model.EnvelopeNone, Computed: expr.NewHeaders(p.ComputedHeaders), HeaderPrefix: p.HeaderPrefix,
		FormStyle: p.Effective().FormStyle, OldForms: !p.SchemeForms,
	}, nil
}

func (c *fakeConfig) ReadAccount(account string) (model.Account, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed[account] {
		return model.Account{}, model.Errorf(model.CodeNotFound, "no such account")
	}
	return model.Account{}, nil
}

func (*fakeConfig) Signing(string) *webhook.Signing { return nil }

func (*fakeConfig) Defaults() (model.ProfileDefaults, error) { return model.ProfileDefaults{}, nil }

func (c *fakeConfig) Profile(account, id string) (model.Profile, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p, ok := c.profiles[account+"/"+id]
	if !ok {
		return p, model.Errorf(model.CodeNotFound, "no such profile")
	}
	return p, nil
}

func (c *fakeConfig) AliveAt(_, _ string, ids []string, matchedAt uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(ids, func(id string) bool { return !c.gone[id] && c.subscribed[id] <= matchedAt })
}

func (c *fakeConfig) Wants(profileID string, e *event.Event, f *index.Filters) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	payloads := c.wants[profileID]
	return len(payloads) > 0 && (f == nil || slices.Contains(payloads, string(e.Payload)))
}

func (c *fakeConfig) ConfigIndex() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.index
}

func (c *fakeConfig) Lease() (bool, time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.noLease, time.Time{}
}

func (c *fakeConfig) Table() model.PartitionTable {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.table
}

func (c *fakeConfig) Slot(partition int) model.Assignment { return c.Table().Slots[partition] }

func (c *fakeConfig) Changed() <-chan struct{} { return c.changed }

// sent is one request as the receiver saw it.
type sent struct {
	at               time.Time
	profile, url, id string
	body             string
	headers          map[string]string
	concurrent       int
}

// fakeSender records requests and answers by script.
type fakeSender struct {
	mu       sync.Mutex
	log      []sent
	inFlight int
	answer   func(ctx context.Context, n int, r *webhook.Request) webhook.Result // nil: OK
}

func (f *fakeSender) Send(ctx context.Context, r *webhook.Request) webhook.Result {
	f.mu.Lock()
	f.inFlight++
	s := sent{
		at: time.Now(), profile: r.Destination.ProfileID, url: r.Destination.URL, id: r.WebhookID,
		body: string(r.Body), headers: maps.Clone(r.Headers), concurrent: f.inFlight,
	}
	n := len(f.log)
	f.log = append(f.log, s)
	answer := f.answer
	f.mu.Unlock()
	res := webhook.Result{Class: webhook.ClassOK, StatusCode: 200}
	if answer != nil {
		res = answer(ctx, n, r)
	}
	res.Started, res.Released = s.at, true
	res.Duration = time.Since(s.at)
	f.mu.Lock()
	f.inFlight--
	f.mu.Unlock()
	return res
}

func (f *fakeSender) requests() []sent {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.log)
}

func (f *fakeSender) script(answer func(ctx context.Context, n int, r *webhook.Request) webhook.Result) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.answer = answer
}

func always(class webhook.Class, status int) func(context.Context, int, *webhook.Request) webhook.Result {
	return func(context.Context, int, *webhook.Request) webhook.Result {
		return webhook.Result{Class: class, StatusCode: status}
	}
}

// world is one event group with one node in a synctest bubble.
type world struct {
	t      *testing.T
	group  *dispatchtest.Group
	config *fakeConfig
	store  *outbox.Store
	log    *history.Log
	sender *fakeSender
	opts   DispatcherOptions
	d      *Dispatcher
	next   int
	// partition is that of accepted events.
	partition int

	stop func()
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, partition: 5, group: &dispatchtest.Group{}, config: newFakeConfig("n1"), sender: &fakeSender{}}
	w.store = dispatchtest.OpenOutbox(t)
	w.group.Stores = []*outbox.Store{w.store}
	var err error
	w.log, err = history.Open(history.Options{Path: filepath.Join(t.TempDir(), "attempts.db")})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = w.log.Close() })
	w.opts = optionsOf(outbox.Single(w.store, w.group), w.log, w.sender, w.config)
	w.opts.Jitter = func() float64 { return 0 }
	return w
}

// optionsOf returns the options of a node n1 that has no proxy, and tells nobody of failures.
func optionsOf(groups *outbox.Set, log Attempts, sender Sender, config *fakeConfig) DispatcherOptions {
	return DispatcherOptions{
		NodeID: "n1", Groups: groups, Attempts: log, Sender: sender, Resolver: config, Subscriptions: config, Lease: config, Ownership: config,
		Catalogue: func() *model.Catalogue { return nil }, OnWebhookGone: func(string, string, uint64, string) {},
		Figures: stats.New(stats.Options{}), Tail: tail.New(), OnAbandoned: func(string, model.Abandoned) {},
		NoticeSample: func(_, _, _ string) []byte { return nil }, CheckProxy: func(context.Context) error { return nil }, PlainHTTP: func(_, _ string) bool { return false },
	}
}

// proposeThrough has the dispatcher reach its event group through p. Call it before start.
func (w *world) proposeThrough(p outbox.Proposer) { w.opts.Groups = outbox.Single(w.store, p) }

// start runs the dispatcher; stop, or the end of the test, ends it.
func (w *world) start() {
	w.t.Helper()
	var err error
	if w.d, err = NewDispatcher(w.opts); err != nil {
		w.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- w.d.Run(ctx) }()
	w.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			w.t.Errorf("Run: %v", err)
		}
	})
}

func (w *world) profile(id string, edit func(p *model.Profile)) { w.profileOf("acme", id, edit) }

func (w *world) profileOf(account, id string, edit func(p *model.Profile)) {
	p := model.Profile{Account: account, ID: id, URL: "https://" + id + ".example.org/hook"}
	if edit != nil {
		edit(&p)
	}
	w.config.edit(func() { w.config.profiles[account+"/"+id] = p })
	if w.d != nil {
		w.d.Committed(model.ChangeSet{Changes: []model.Change{{Entity: model.EntityProfile, Account: account, ID: id}}})
	}
}

// batching and flat are events of the two kinds.
func batching(payload string) event.Event {
	return event.Event{Channel: "SMS", Name: "DELIVERY", Payload: []byte(payload)}
}

func flatEvent(payload string) event.Event {
	return event.Event{Channel: "EMAIL", Name: "OPEN", Payload: []byte(payload)}
}

// accept puts events for a profile into the outbox, one command for all, and
// returns their delivery ids.
func (w *world) accept(profile string, events ...event.Event) []string {
	w.t.Helper()
	return w.acceptFor("acme", profile, events...)
}

func (w *world) acceptFor(account, profile string, events ...event.Event) []string {
	w.t.Helper()
	c := &outbox.Accept{At: time.Now(), NodeID: "n1", ConfigIndex: w.config.ConfigIndex()}
	var ids []string
	for _, e := range events {
		w.next++
		id := fmt.Sprintf("d%04d", w.next)
		e.Account, e.ID = account, fmt.Sprintf("e%04d", w.next)
		t := outbox.Target{DeliveryID: id, Partition: w.partition, ProfileID: profile, SubscriptionIDs: []string{"sub-" + profile}}
		if strings.Contains(profile, "://") {
			t.ProfileID, t.URL, t.SubscriptionIDs = "", profile, nil
		}
		c.Events = append(c.Events, outbox.AcceptedEvent{
			Event: e, Request: w.next, Digest: sha256.Sum256(e.Payload), Targets: []outbox.Target{t},
		})
		ids = append(ids, id)
	}
	if _, _, err := w.group.Propose(context.Background(), outbox.Encode(c)); err != nil {
		w.t.Fatal(err)
	}
	return ids
}

// bubble runs f in virtual time with a world, and stops the dispatcher.
func bubble(t *testing.T, f func(w *world)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer func() {
			if w.stop != nil {
				w.stop()
			}
		}()
		f(w)
	})
}

func (w *world) pending() int { return w.store.Stats().Pending }

func (w *world) wantPending(want int) {
	w.t.Helper()
	if got := w.pending(); got != want {
		w.t.Errorf("pending: got %d, want %d", got, want)
	}
}

// pass lets virtual time go by and what it set off come to rest.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

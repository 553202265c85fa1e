//go:build chaos && linux

package bench

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"example.com/belfry/api/client"
	"example.com/belfry/chaos/process"
	"example.com/belfry/dispatch/event"
)

const (
	// needles is how many there are of each kind: one before each part of the other events.
	needles = 10
	// eventsPerObject says how the small accounts, and the busy one's idle endpoints, grow with its events.
	eventsPerObject = 100
	// burstEvents is how many events have a time range to themselves.
	burstEvents = 200
	postEvents  = 1000
	rarePhone   = "4915550100001"
)

// haystack is a node with one busy account, "default", and many small ones. The id of an event says what it
// is: "bulk-dead-9" is one of those that grow with size, and "needle-quiet-dead-3" one that rows look for.
type haystack struct {
	binary string
	size   int
	node   *process.Node
	admin  *client.Client
	hook   *readsWebhook
	// browser has the sessions of the console and of the portal, whose address is portal.
	browser *http.Client
	portal  string
	// The events were posted since began, and those of the burst between burstFrom and burstTo.
	began, burstFrom, burstTo time.Time
}

// readsWebhook rejects everything at /down, and at /flaky the first request for an event with "dead" in its id.
type readsWebhook struct {
	url      string
	repaired atomic.Bool // /down accepts too
	seen     sync.Map
	// first is when the first request arrived since it was cleared.
	first atomic.Pointer[time.Time]
}

func (w *readsWebhook) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	w.first.CompareAndSwap(nil, new(time.Now()))
	body, _ := io.ReadAll(r.Body)
	fails := r.URL.Path == "/down" && !w.repaired.Load()
	if r.URL.Path == "/flaky" && strings.Contains(string(body), "_dead_") {
		_, again := w.seen.LoadOrStore(r.Header.Get("Webhook-Id"), true)
		fails = !again
	}
	if fails {
		out.WriteHeader(http.StatusInternalServerError)
	}
}

// fateOf makes a tenth of the numbers pending, and a tenth dead.
func fateOf(i int) string {
	switch i % 10 {
	case 4:
		return "pending"
	case 9:
		return "dead"
	}
	return "delivered"
}

// profile returns one whose events meet this fate.
func (h *haystack) profile(id, fate string) client.Profile {
	p := client.Profile{ProfileID: id, Webhook: &client.Webhook{NotifyURL: h.hook.url + "/up"}}
	switch fate {
	case "delivered":
		p.MaxBucketSize = 100
	case "pending":
		p.Paused = true
	case "dead":
		p.Webhook.NotifyURL, p.Retry = h.hook.url+"/down", &client.RetryPolicy{Policy: "infobip", MaxAge: 1}
	case "retrying":
		p.Webhook.NotifyURL, p.Retry = h.hook.url+"/down", &client.RetryPolicy{Policy: "custom", Schedule: []int64{86400}}
	case "flaky":
		p.Webhook.NotifyURL, p.Retry = h.hook.url+"/flaky", &client.RetryPolicy{Policy: "infobip", MaxAttempts: 1}
	}
	return p
}

// subscribe gives p the events whose resource is its id, with or without "rare-" in front.
func subscribe(ctx context.Context, c *client.Client, p client.Profile) error {
	s := client.Subscription{SubscriptionID: p.ProfileID, Resources: []string{p.ProfileID, "rare-" + p.ProfileID}, Profile: p}
	_, err := c.CreateSubscription(ctx, channel, s)
	return err
}

func (h *haystack) configure(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(setUpWorkers)
	for id, fate := range map[string]string{
		"delivered": "delivered", "pending": "pending", "dead": "dead", // the busy profiles
		"quiet": "flaky", "held": "pending", "retrying": "retrying", "unused": "delivered",
		"lost": "flaky", "missing": "flaky", // each for one recovery
	} {
		if err := subscribe(ctx, h.admin, h.profile(id, fate)); err != nil {
			return err
		}
	}
	if _, err := h.admin.CreateSubscription(ctx, "VIBER", client.Subscription{SubscriptionID: "viber", Profile: client.Profile{ProfileID: "delivered"}}); err != nil {
		return err
	}
	for i := range h.size / eventsPerObject {
		g.Go(func() error { return subscribe(ctx, h.admin, h.profile("idle-"+strconv.Itoa(i), "delivered")) })
		g.Go(func() error {
			id := "small-" + strconv.Itoa(i)
			if _, err := h.admin.CreateAccount(ctx, id, id); err != nil {
				return err
			}
			return subscribe(ctx, h.admin.AsAccount(id), h.profile("own", fateOf(i)))
		})
	}
	return g.Wait()
}

// deliveryReport returns the event "KIND-I" for a profile. Its message id is "m_KIND_I".
func deliveryReport(kind string, i int, profile string) client.Event {
	id, half := kind+"-"+strconv.Itoa(i), []string{"even", "odd"}[i%2]
	return client.Event{
		EventID: id, Channel: channel, Event: "DELIVERY", Resource: profile,
		ApplicationID: "shop", EntityID: half + "-entity", User: half + "-user", OrderingKey: half + "-key",
		Payload: map[string]any{
			"messageId": "m_" + strings.ReplaceAll(id, "-", "_"), "to": strconv.Itoa(441632000000 + i),
			"price": map[string]any{"pricePerMessage": 0.01, "currency": "EUR"}, "status": map[string]any{"groupId": 3, "name": "DELIVERED_TO_HANDSET"},
		},
	}
}

// needlesOf returns the i-th needle of every kind.
func needlesOf(i int) []client.Event {
	viber, mixed := deliveryReport("needle-viber", i, ""), deliveryReport("needle-mixed", i, "delivered")
	viber.Channel = "VIBER"
	mixed.EntityID, mixed.User = "even-entity", "odd-user"
	all := []client.Event{
		viber, mixed, deliveryReport("needle-held", i, "held"), deliveryReport("needle-retrying", i, "retrying"), deliveryReport("needle-late", i, "late"),
		deliveryReport("needle-lost-dead", i, "lost"), deliveryReport("needle-missing-dead", i, "missing"), deliveryReport("needle-quiet-dead", i, "quiet"),
	}
	for n := range 3 { // enough successes to keep the circuit breaker closed
		all = append(all, deliveryReport("needle-quiet-delivered", 3*i+n, "quiet"))
	}
	for _, fate := range []string{"delivered", "pending", "dead"} {
		e := deliveryReport("needle-rare-"+fate, i, "rare-"+fate)
		e.Event, e.ApplicationID, e.EntityID, e.User, e.OrderingKey = "CLICK", "rare-application", "rare-entity", "rare-user", "rare-key"
		e.Payload.(map[string]any)["to"] = rarePhone
		all = append(all, e)
	}
	return all
}

// post posts the events with the numbers in [from, to).
func (h *haystack) post(ctx context.Context, from, to int, nth func(i int) client.Event) {
	for ; from < to; from += postEvents {
		var part []client.Event
		for i := from; i < min(to, from+postEvents); i++ {
			part = append(part, nth(i))
		}
		must(h.admin.Publish(ctx, part...))
	}
}

// nextSecond waits for a full second and returns it, so that a time range separates what is before and after.
func nextSecond() time.Time {
	at := time.Now().Truncate(time.Second).Add(time.Second)
	time.Sleep(time.Until(at))
	return at.UTC()
}

func openHaystack(t *testing.T, binary string, size int) *haystack {
	t.Helper()
	ctx := t.Context()
	c, o := openBinary(t, binary, 1, Load{}, "--max-backlog=20000000", "--max-account-backlog=20000000", "--account-event-rate=1000000")
	h := &haystack{binary: binary, size: size, node: c.Nodes()[0], admin: o.Admin, hook: &readsWebhook{}}
	server := httptest.NewServer(h.hook)
	t.Cleanup(server.Close)
	h.hook.url = server.URL
	must(0, h.configure(ctx))
	h.began = nextSecond()
	for part := range needles {
		must(h.admin.Publish(ctx, needlesOf(part)...))
		h.post(ctx, part*size/needles, (part+1)*size/needles, func(i int) client.Event { return deliveryReport("bulk-"+fateOf(i), i, fateOf(i)) })
		h.post(ctx, 0, size/eventsPerObject, func(i int) client.Event {
			e := deliveryReport("bulk-small", i*needles+part, "own")
			e.AccountID = "small-" + strconv.Itoa(i)
			return e
		})
		if part == needles/2 {
			h.burstFrom = nextSecond()
			h.post(ctx, 0, burstEvents, func(i int) client.Event { return deliveryReport("needle-burst", i, "delivered") })
			h.burstTo = nextSecond()
		}
	}
	must(0, subscribe(ctx, h.admin, h.profile("late", "delivered")))
	// A tenth of all events, and the needles: held, retrying and rare are pending; lost, missing, quiet and rare are dead.
	tenth := size/10 + size/eventsPerObject
	pending, dead := tenth+3*needles, tenth+4*needles
	var total event.ProfileStats
	if !await(ctx, func() bool {
		total = must(h.admin.Stats(ctx, 0, client.StatsFilter{AllAccounts: true, Size: 1})).Total
		return total.Backlog == pending && total.DeadLetters == dead
	}) {
		t.Fatalf("%d pending deliveries and %d dead letters, want %d and %d", total.Backlog, total.DeadLetters, pending, dead)
	}
	fmt.Printf("%s: %s has %d events after %.0f s\n", t.Name(), binary, size, time.Since(h.began).Seconds())
	return h
}

package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const (
	channel = "SMS"
	// setUpWorkers make changes at a time, so that the cluster can group them.
	setUpWorkers = 64
	// setUpAttempts ride out changes of leader and rate limits.
	setUpAttempts = 10
	// hangingEvents keep each hanging webhook busy.
	hangingEvents = 20
	// backlogRequest is about the size of a request that fills the backlog, in bytes.
	backlogRequest = 256 << 10

	resourceHanging = "hanging"
	resourcePending = "pending"
)

// account is one that the run has made.
type account struct {
	id            string // empty: not created
	authorization string
	client        *client.Client // nil: it has no key, and so nothing else
}

// each calls f for 0 to n-1, several at a time, until one fails. It lets calls finish
// when ctx ends, so that the cleanup knows what there is.
func (b *bench) each(ctx context.Context, what string, n int, f func(ctx context.Context, i int) error) error {
	g, failed := errgroup.WithContext(ctx)
	g.SetLimit(setUpWorkers)
	for i := 0; i < n && failed.Err() == nil; i++ {
		if i%1000 == 0 {
			b.Progress("%s: %d of %d", what, i, n)
		}
		g.Go(func() error {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
			defer cancel()
			return f(ctx, i)
		})
	}
	if err := g.Wait(); err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return ctx.Err()
}

// profiles is how many subscriptions have a profile of their own. They come first.
func (b *bench) profiles() int { return b.Accounts*b.Destinations + b.Hanging + min(1, b.Pending) }

// subscription is the i-th of the run, with the client of its account.
func (b *bench) subscription(i int) (*client.Client, client.Subscription) {
	var resource string
	id, owner := strconv.Itoa(i), 0
	p := client.Profile{ProfileID: id, Webhook: &client.Webhook{NotifyURL: b.receiver.url + hangPath}, MaxBucketSize: b.Bucket, WindowSize: b.Window, Ordering: b.Ordering, CACertificates: b.roots}
	switch healthy := b.Accounts * b.Destinations; {
	case i < healthy:
		owner, resource = i/b.Destinations, strconv.Itoa(i%b.Destinations/b.FanOut)
		p.Webhook.NotifyURL = b.receiver.webhook(i % b.FanOut)
		if b.Fleet.Hosts > 0 {
			p.Webhook.NotifyURL = b.receiver.hosts[i]
		}
	case i < healthy+b.Hanging:
		resource = resourceHanging
	case i < b.profiles():
		resource = resourcePending
	default:
		resource, p = "other-"+id, client.Profile{ProfileID: "0"}
	}
	return b.accounts[owner].client, client.Subscription{SubscriptionID: id, Events: []client.EventName{}, Resources: []string{resource}, Profile: p}
}

func (b *bench) setUp(ctx context.Context) error {
	prefix := "bench-" + strings.ToLower(rand.Text()[:8]) + "-"
	if err := b.each(ctx, "creating accounts", b.Accounts, func(ctx context.Context, i int) error {
		return b.createAccount(ctx, &b.accounts[i], prefix+strconv.Itoa(i))
	}); err != nil {
		return err
	}
	for _, part := range [][2]int{{0, b.profiles()}, {b.profiles(), b.Subscriptions}} {
		if err := b.each(ctx, "creating subscriptions", part[1], func(ctx context.Context, i int) error {
			c, s := b.subscription(part[0] + i)
			_, err := c.CreateSubscription(ctx, channel, s)
			return err
		}); err != nil {
			return b.unreachable(err)
		}
	}
	if err := b.fill(ctx, resourcePending, b.Pending, max(1, backlogRequest/(b.Payload+256))); err != nil {
		return err
	}
	if b.Pending > 0 { // only now: a disabled profile matches nothing
		c, s := b.subscription(b.profiles() - 1)
		if _, err := c.UpdateProfile(ctx, s.Profile.ProfileID, client.ProfileUpdate{Enabled: model.Some(false)}); err != nil {
			return fmt.Errorf("disabling the profile of the backlog: %w", err)
		}
	}
	return b.fill(ctx, resourceHanging, min(1, b.Hanging)*hangingEvents, 1)
}

// unreachable adds the remedy to a refusal of the receiver's URL.
func (b *bench) unreachable(err error) error {
	if model.CodeOf(err) != model.CodeInvalid {
		return err
	}
	return fmt.Errorf("the nodes must be allowed to reach %s (--listen here, --egress-allow there): %w", b.receiver.url, err)
}

func (b *bench) createAccount(ctx context.Context, a *account, id string) error {
	if _, err := b.Admin.CreateAccount(ctx, id, "belfry bench"); err != nil {
		return err
	}
	a.id = id
	key, err := b.Admin.CreateKey(ctx, id, client.NewKey{Name: "belfry bench", Scopes: []model.Scope{model.ScopeSubscriptionsManage, model.ScopeEventsWrite, model.ScopeEventsRead}})
	if err != nil {
		return err
	}
	a.authorization = "App " + key.Secret.Reveal()
	a.client, err = client.New(client.Options{BaseURLs: []string{b.URL}, Key: key.Secret, HTTPClient: b.http, Retry: client.Retry{Attempts: setUpAttempts}})
	return err
}

// fill posts n events that no round counts, one request after the other.
func (b *bench) fill(ctx context.Context, resource string, n, batch int) error {
	for done := 0; done < n; done += batch {
		b.Progress("posting %s events: %d of %d", resource, done, n)
		size := min(batch, n-done)
		receipts, err := b.accounts[0].client.PublishRaw(ctx, "application/json", b.body(resource, b.next, size, nil), false)
		if err == nil && (len(receipts) == 0 || receipts[0].Deliveries == 0) {
			err = errors.New("they match no subscription")
		}
		if err != nil {
			return fmt.Errorf("posting %s events: %w", resource, err)
		}
		b.next += size
	}
	return nil
}

// cleanUp deletes what setUp has made. The cluster then drops what is pending.
func (b *bench) cleanUp(ctx context.Context) error {
	gone := func(err error) error {
		if model.CodeOf(err) == model.CodeNotFound {
			return nil
		}
		return err
	}
	err := b.each(ctx, "deleting subscriptions", b.profiles()+b.Subscriptions, func(ctx context.Context, i int) error {
		if c, s := b.subscription(i); c != nil {
			return gone(c.DeleteSubscription(ctx, channel, s.SubscriptionID))
		}
		return nil
	})
	if err == nil {
		err = b.each(ctx, "deleting profiles", b.profiles(), func(ctx context.Context, i int) error {
			if c, s := b.subscription(i); c != nil {
				return gone(c.DeleteProfile(ctx, s.Profile.ProfileID))
			}
			return nil
		})
	}
	if err == nil {
		err = b.each(ctx, "deleting accounts", b.Accounts, func(ctx context.Context, i int) error {
			if id := b.accounts[i].id; id != "" {
				return gone(b.Admin.DeleteAccount(ctx, id))
			}
			return nil
		})
	}
	if err != nil {
		return fmt.Errorf("%w; delete the accounts with the name \"belfry bench\" yourself", err)
	}
	return nil
}

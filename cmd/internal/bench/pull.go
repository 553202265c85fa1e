package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"golang.org/x/sync/errgroup"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// MaxPollers is the most profiles of a run with Pull. A node admits that many polls of
// one account.
const MaxPollers = 256

// pulledRound is a round for which the profiles are switched to PULL, with a receiver each.
func (b *bench) pulledRound(ctx context.Context, s *subject, p plan) (Round, error) {
	if err := b.deliverBy(ctx, model.DeliveryPull); err != nil {
		return Round{}, err
	}
	polling, stop := context.WithCancel(ctx)
	var pollers errgroup.Group
	for i := range b.Accounts * b.Destinations {
		pollers.Go(func() error { return b.poll(polling, i) })
	}
	r, err := b.round(ctx, s, p)
	stop()
	if failed := pollers.Wait(); failed != nil {
		return r, fmt.Errorf("polling: %w", failed)
	}
	return r, errors.Join(err, b.deliverBy(ctx, model.DeliveryPush))
}

func (b *bench) deliverBy(ctx context.Context, mode model.DeliveryMode) error {
	return b.each(ctx, "switching profiles to "+string(mode), b.Accounts*b.Destinations, func(ctx context.Context, i int) error {
		c, s := b.subscription(i)
		_, err := c.UpdateProfile(ctx, s.Profile.ProfileID, client.ProfileUpdate{Delivery: model.Some(mode)})
		return err
	})
}

// poll is the plainest receiver of the i-th profile: it confirms each page before it asks
// for the next. Like the webhooks, it does not parse JSON.
func (b *bench) poll(ctx context.Context, i int) error {
	const cursorMark = `"cursor":"`
	c, s := b.subscription(i)
	path := "/events/1/profiles/" + s.Profile.ProfileID + "/poll?limit=" + strconv.Itoa(event.MaxPollEvents)
	for {
		var page []byte
		err := c.Do(ctx, http.MethodGet, path, nil, &page)
		if ctx.Err() != nil {
			return nil //nolint:nilerr // the round is over
		}
		if err != nil {
			return err
		}
		countEvents(b.receiver.tracker.Load(), page, i%b.FanOut)
		cursor, _, _ := bytes.Cut(bytes.TrimPrefix(page[max(0, bytes.LastIndex(page, []byte(cursorMark))):], []byte(cursorMark)), []byte{'"'})
		if _, err := c.Confirm(context.WithoutCancel(ctx), s.Profile.ProfileID, string(cursor)); err != nil {
			return err
		}
	}
}

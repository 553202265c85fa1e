package workload

import (
	"context"
	"fmt"
	"time"

	"example.com/belfry/chaos/history"
)

const (
	firstEventRate  = 6 // changes per second
	firstEventSlots = 3
	firstEventNodes = 2 // that are posted to after each change
	firstEventTurns = 3 // changes of one subscription between its creation and its deletion
)

// firstEvent is W10: a subscription is created, changed or deleted on one node, and the
// moment that is answered an event for it is posted to others, with no barrier. Each change
// brings an application of its own, so that no other state matches the event.
//
// The producers stay with their nodes and do not wait for long for a change, so a node that
// holds up the one who subscribes does not hold them up.
type firstEvent struct {
	tenant
}

func newFirstEvent(e *env) Workload { return &firstEvent{tenant: tenant{env: e}} }

// SetUp implements Workload.
func (w *firstEvent) SetUp(ctx context.Context) error {
	return w.begin(ctx, nil, channelSMS)
}

// Run implements Workload.
func (w *firstEvent) Run(ctx context.Context) error {
	interval := every(firstEventSlots, w.rate(firstEventRate))
	var clients []func()
	for slot := range firstEventSlots {
		var producers []chan string
		for i := range firstEventNodes {
			s, answered := w.stream(w.account, fmt.Sprintf("%d-%d", slot+1, i+1), slot+1+i, true, channelSMS), make(chan string, 1)
			producers = append(producers, answered)
			clients = append(clients, func() { postAtOnce(ctx, s, answered, interval*3/2) })
		}
		c := w.client(fmt.Sprintf("change-%d", slot+1), slot, false, w.account)
		clients = append(clients, func() {
			for life := 0; c.pace(ctx, interval); life++ {
				c.node = slot // it went on to others when that one failed
				w.live(ctx, c, fmt.Sprintf("%s-s%d-%d", w.name, slot, life), interval, producers)
			}
		})
	}
	all(clients...)
	return nil
}

// postAtOnce posts an event for each application that is answered, and for the last one
// again when there is none for a while.
func postAtOnce(ctx context.Context, s *stream, answered <-chan string, idle time.Duration) {
	for ctx.Err() == nil {
		select {
		case s.app = <-answered:
		case <-time.After(idle):
		case <-ctx.Done():
			return
		}
		s.post(ctx, 1)
	}
}

// live is the life of one subscription. It ends early with a change that is not answered well.
func (w *firstEvent) live(ctx context.Context, c *client, dest string, interval time.Duration, producers []chan string) {
	app := ""
	tell := func() {
		for _, p := range producers {
			select {
			case <-p: // its node holds it up; the newest is the one that can show something
			default:
			}
			p <- app
		}
	}
	for turn := range firstEventTurns + 1 {
		app = fmt.Sprintf("%s-%d", dest, turn)
		kind, in := history.SubscriptionPut, history.Config{
			Account: w.account.ID, Channel: channelSMS, Subscription: &history.Subscription{Events: []string{eventDelivery}, Applications: []string{app}, Profile: dest},
		}
		if turn == 0 {
			kind, in.Profile = history.SubscriptionCreate, &history.Profile{URL: w.sink.url(w.account.ID, dest, 0), Schedule: shortSchedule()}
		}
		a := c.change(ctx, kind, dest, in)
		if turn == 0 && a.outcome == history.Fail {
			return
		}
		if !a.ok() {
			break
		}
		tell()
		if !c.pace(ctx, interval) {
			return
		}
	}
	if c.leave(ctx, dest) {
		tell()
	}
}

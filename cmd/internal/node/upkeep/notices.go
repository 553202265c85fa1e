// Package upkeep provides the background jobs of a node. Those with a Name method implement
// cluster.Duty and run on the leader of a raft group; the others run on every node. See
// DESIGN.md.
package upkeep

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// maxNotices is how many notices of one account wait to be published, and maxAllNotices
	// how many of all. They are about deliveries, not deliveries: beyond that they are dropped,
	// counted and logged.
	maxNotices    = 4096
	maxAllNotices = 4 * maxNotices
	// noticeTries and noticePause bound how long a notice is kept while the
	// event group takes nothing.
	noticeTries = 30
	noticePause = 2 * time.Second
)

// Publisher accepts events, however many deliveries they have. One that was published before with other
// content does not fail the others.
type Publisher interface {
	PublishInParts(ctx context.Context, es []*event.Event) ([]event.Receipt, error)
}

// Notices publishes belfry's notices to accounts as events of the channel
// event.ChannelOperator. Without a subscription to it, such an event has no
// deliveries and leaves no trace.
//
// INV node-notices-by-account: each account's notices go in order, and wait for no other's.
type Notices struct {
	now     func() time.Time
	log     hclog.Logger
	dropped prometheus.Counter
	seldom  model.Seldom[string] // lines about those that were dropped, by account
	begun   chan report.Notice   // the first of each account that is new in waiting; it has room for all

	mu      sync.Mutex
	waiting map[string][]report.Notice // by account; the first is being published
	total   int
}

// NewNotices returns an empty queue of notices. reg may be nil.
func NewNotices(now func() time.Time, log hclog.Logger, reg prometheus.Registerer) *Notices {
	return &Notices{
		now: now, log: log.Named("notices"), begun: make(chan report.Notice, maxAllNotices), waiting: map[string][]report.Notice{},
		seldom: model.Seldom[string]{Pause: time.Minute},
		dropped: promauto.With(reg).NewCounter(prometheus.CounterOpts{
			Name: "belfry_notices_dropped_total",
			Help: "Events of channel BELFRY dropped because too many were waiting or the event group accepted none for a minute.",
		}),
	}
}

// Notify queues a notice. It does not block.
func (n *Notices) Notify(x report.Notice) {
	if !n.push(x) {
		n.drop(x, "too many notices are pending")
	}
}

func (n *Notices) push(x report.Notice) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	queue, known := n.waiting[x.Account]
	if len(queue) >= maxNotices || n.total >= maxAllNotices {
		return false
	}
	n.waiting[x.Account] = append(queue, x)
	n.total++
	if !known {
		n.begun <- x
	}
	return true
}

// next forgets the first notice of an account, and returns the one after it.
func (n *Notices) next(account string) (report.Notice, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.total--
	queue := n.waiting[account][1:]
	if len(queue) == 0 {
		delete(n.waiting, account)
		return report.Notice{}, false
	}
	n.waiting[account] = queue
	return queue[0], true
}

// drop counts a dropped notice, and logs it once a minute and account.
func (n *Notices) drop(x report.Notice, why string) {
	n.dropped.Inc()
	if leftOut, ok := n.seldom.Turn(x.Account, 1, n.now()); ok {
		n.log.Warn("dropped a notice to an account", "event", x.Name, "account", model.AccountOf(x.Account), "reason", why, "left_out_before", leftOut)
	}
}

// Run publishes notices until ctx ends. Pending ones are dropped then.
func (n *Notices) Run(ctx context.Context, p Publisher) error {
	var accounts sync.WaitGroup
	defer accounts.Wait()
	for {
		select {
		case <-ctx.Done():
			return nil
		case x := <-n.begun:
			accounts.Go(func() {
				for ok := true; ok && ctx.Err() == nil; x, ok = n.next(x.Account) {
					if err := n.publish(ctx, p, x); err != nil && ctx.Err() == nil {
						n.drop(x, err.Error())
					}
				}
			})
		}
	}
}

// publish publishes one notice. Its id is an idempotency key, so that a
// proposal whose outcome is not known may be repeated.
func (n *Notices) publish(ctx context.Context, p Publisher, x report.Notice) error {
	now := n.now()
	for try := 1; ; try++ {
		e, err := eventOf(x, now)
		if err != nil {
			return err
		}
		_, err = p.PublishInParts(ctx, []*event.Event{e})
		switch model.CodeOf(err) { //nolint:exhaustive // everything else will not change by waiting
		case "":
			return nil
		case model.CodeUnavailable, model.CodeUnknownOutcome, model.CodeLimit:
		default:
			return err
		}
		if try == noticeTries {
			return err
		}
		if !job.Sleep(ctx, noticePause) {
			return ctx.Err()
		}
	}
}

func eventOf(x report.Notice, now time.Time) (*event.Event, error) {
	payload, err := json.Marshal(x.Fields)
	if err != nil {
		return nil, fmt.Errorf("encode the payload: %w", err)
	}
	return &event.Event{
		Account: x.Account, ID: x.ID, GivenID: true, Channel: event.ChannelOperator, Name: x.Name,
		Resource: x.ProfileID, OccurredAt: now.UTC(), ReceivedAt: now.UTC(), Payload: payload,
	}, nil
}

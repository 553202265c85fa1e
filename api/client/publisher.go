package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"sync"
	"time"

	"github.com/google/uuid"
	"golang.org/x/sync/semaphore"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	// DefaultDelay is the default of PublisherOptions.Delay.
	DefaultDelay = 5 * time.Millisecond
	// DefaultRetryFor is the default of PublisherOptions.RetryFor.
	DefaultRetryFor = time.Minute
	// DefaultMaxQueued is the default of PublisherOptions.MaxQueued.
	DefaultMaxQueued = 10_000
	// MaxQueuedBytes is the maximum total size of a [Publisher]'s queued events, as JSON.
	MaxQueuedBytes = 64 << 20
	// maxRequestBytes keeps requests well below what a node takes by default.
	maxRequestBytes = 2 << 20
)

// ErrClosed is returned for an event that is given to a [Publisher] after Close.
var ErrClosed = errors.New("client: the publisher is closed")

// PublisherOptions configures a [Publisher]. The zero value uses the defaults.
type PublisherOptions struct {
	// Delay is the longest time that an event waits for more events to share its request. The default
	// is 5 ms. A lone call of [Publisher.Publish] does not wait.
	Delay time.Duration
	// MaxBatch is the maximum number of events in one request. The default and upper limit is
	// 1,000.
	MaxBatch int
	// MaxQueued is the maximum number of events that wait to be sent. The default is 10,000.
	MaxQueued int
	// RetryFor is the time for which an event is retried, from when it is queued, while the cluster
	// is unavailable or rate limits it. The default is one minute.
	RetryFor time.Duration
}

// Publisher is the recommended way for a service to post events. It batches them into requests,
// retries across nodes, and gives each event without an EventID a unique one so that retries create
// no duplicates. Events are posted in the order in which they were queued, and an invalid event
// fails alone.
//
// A Publisher is safe for concurrent use. Call [Publisher.Close] to flush and stop it.
type Publisher struct {
	c     *Client
	o     PublisherOptions
	queue chan queued
	bytes *semaphore.Weighted
	// closing ends first, so that nobody waits for room any more. Whoever adds to the
	// queue holds mu for reading, so that it is closed when nobody does.
	closing context.Context
	close   context.CancelFunc
	mu      sync.RWMutex
	once    sync.Once
	// ctx ends when what is left is given up.
	ctx    context.Context
	cancel context.CancelFunc
	ended  chan struct{}

	// Callers that were just answered tend to call again at once. The next request waits briefly for them,
	// or they would take turns in two small ones. Only run uses these fields.
	expected      int
	expectedUntil time.Time
}

// queued is an event on its way.
type queued struct {
	raw   []byte
	until time.Time // when it is given up
	done  func(Receipt, error)
	// awaited reports whether a call of Publish waits for the event.
	awaited bool
	// unknown is the error of a request with the event that may have been applied.
	unknown error
}

// NewPublisher starts a Publisher that posts events through c. It retries for o.RetryFor, and
// ignores the client's Retry.Attempts. The client's Retry.MaxWait still caps each pause.
func NewPublisher(c *Client, o PublisherOptions) *Publisher {
	if o.Delay <= 0 {
		o.Delay = DefaultDelay
	}
	if o.MaxBatch <= 0 || o.MaxBatch > event.MaxBatchEvents {
		o.MaxBatch = event.MaxBatchEvents
	}
	if o.MaxQueued <= 0 {
		o.MaxQueued = DefaultMaxQueued
	}
	if o.RetryFor <= 0 {
		o.RetryFor = DefaultRetryFor
	}
	once := &Client{bases: c.bases, auth: c.auth, http: c.http, identity: c.identity, account: c.account, as: c.as, retry: Retry{MaxWait: c.retry.MaxWait}}
	p := &Publisher{
		c: once, o: o, queue: make(chan queued, o.MaxQueued), bytes: semaphore.NewWeighted(MaxQueuedBytes),
		ended: make(chan struct{}),
	}
	p.closing, p.close = context.WithCancel(context.Background())
	p.ctx, p.cancel = context.WithCancel(context.Background())
	go p.run()
	return p
}

// Publish queues an event and waits for its receipt. Concurrent calls share requests. An EventID
// that belongs to a different event fails with [model.CodeConflict]. If ctx ends after the event
// was queued, the error has the code [model.CodeUnknownOutcome] and the event may still be
// accepted. So it has if the retries end after a request that may have been applied.
func (p *Publisher) Publish(ctx context.Context, e Event) (Receipt, error) {
	type answer struct {
		receipt Receipt
		err     error
	}
	got := make(chan answer, 1)
	if err := p.add(ctx, e, queued{awaited: true, done: func(r Receipt, err error) { got <- answer{r, err} }}); err != nil {
		return Receipt{}, err
	}
	select {
	case a := <-got:
		return a.receipt, a.err
	case <-ctx.Done():
		return Receipt{}, model.Errorf(model.CodeUnknownOutcome, "stopped waiting for the receipt: the event may still be accepted").WithCause(ctx.Err())
	}
}

// Queue adds an event to the queue without waiting for its receipt. If the queue is full, it blocks
// until there is room, or fails with [model.CodeLimit] when ctx ends.
//
// If Queue returns nil, done is later called exactly once, with the event's receipt or an error. It
// must return quickly and must not call the Publisher.
func (p *Publisher) Queue(ctx context.Context, e Event, done func(Receipt, error)) error {
	return p.add(ctx, e, queued{done: done})
}

// add completes q with an event, and queues it.
func (p *Publisher) add(ctx context.Context, e Event, q queued) error {
	if e.EventID == "" {
		e.EventID = uuid.Must(uuid.NewV7()).String() // fails only without randomness, which never happens
	}
	raw, err := json.Marshal(p.c.ofAccount([]Event{e})[0])
	if err != nil {
		return fmt.Errorf("encode the event: %w", err)
	}
	p.mu.RLock()
	defer p.mu.RUnlock()
	if p.closing.Err() != nil {
		return ErrClosed
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	defer context.AfterFunc(p.closing, func() { stop(ErrClosed) })()
	if p.bytes.Acquire(ctx, weight(raw)) != nil {
		return noRoom(ctx)
	}
	q.raw, q.until = raw, time.Now().Add(p.o.RetryFor)
	select {
	case p.queue <- q:
		return nil
	case <-ctx.Done():
		p.bytes.Release(weight(raw))
		return noRoom(ctx)
	}
}

// weight is the share of an event in MaxQueuedBytes. One that is larger than all of it
// goes alone, for the node to refuse.
func weight(raw []byte) int64 { return int64(min(len(raw), MaxQueuedBytes)) }

func noRoom(ctx context.Context) error {
	err := context.Cause(ctx)
	if errors.Is(err, ErrClosed) {
		return err
	}
	return model.Errorf(model.CodeLimit, "the publisher's queue is full: no node is accepting events, or they are published faster than they are accepted").WithCause(err)
}

// Close posts the queued events and stops the Publisher. If ctx ends first, Close gives up the
// remaining events, calls done with an error for each, and returns an error.
func (p *Publisher) Close(ctx context.Context) error {
	p.close()
	p.mu.Lock()
	p.once.Do(func() { close(p.queue) })
	p.mu.Unlock()
	defer p.cancel()
	select {
	case <-p.ended:
		return nil
	case <-ctx.Done():
		p.cancel()
		<-p.ended
		return fmt.Errorf("the publisher closed before all events were accepted: %w", ctx.Err())
	}
}

// run posts one request after the other; meanwhile the next events gather.
func (p *Publisher) run() {
	defer close(p.ended)
	var next []queued
	for {
		if len(next) == 0 {
			q, ok := <-p.queue
			if !ok {
				return
			}
			next = append(next, q)
		}
		batch, rest := p.gather(next)
		p.post(batch)
		next = rest
	}
}

// gather adds to a batch what comes within the delay. If a caller waits for the batch, it adds only what is
// queued or expected. rest did not fit.
func (p *Publisher) gather(batch []queued) (_, rest []queued) {
	size, awaited := len(batch[0].raw), batch[0].awaited
	enough := time.NewTimer(p.o.Delay)
	defer enough.Stop()
	for len(batch) < p.o.MaxBatch {
		if awaited && len(p.queue) == 0 {
			if len(batch) >= p.expected {
				break
			}
			enough.Reset(time.Until(p.expectedUntil))
		}
		select {
		case q, ok := <-p.queue:
			if !ok {
				return batch, nil
			}
			if size += len(q.raw); size > maxRequestBytes {
				return batch, []queued{q}
			}
			batch, awaited = append(batch, q), awaited || q.awaited
		case <-enough.C:
			return batch, nil
		}
	}
	return batch, nil
}

// post sends a batch until each of its events has a receipt or an error.
func (p *Publisher) post(batch []queued) {
	for round := 1; len(batch) > 0; round++ {
		began := time.Now()
		receipts, err := p.send(batch)
		p.expected, p.expectedUntil = len(batch)+len(p.queue), time.Now().Add(min(p.o.Delay, time.Since(began)))
		if err == nil {
			for i, q := range batch {
				p.settle(q, receipts[i], nil)
			}
			return
		}
		code := model.CodeOf(err)
		later := code == model.CodeUnavailable || code == model.CodeUnknownOutcome || code == model.CodeLimit
		if later {
			batch = p.expire(batch, err)
			later = len(batch) > 0 && p.c.wait(p.ctx, round, err)
		}
		switch {
		case smallerMayPass(err) && len(batch) > 1 && p.ctx.Err() == nil:
			half := len(batch) / 2
			p.post(batch[:half])
			p.post(batch[half:])
			return
		case !later:
			for _, q := range batch {
				p.settle(q, Receipt{}, err)
			}
			return
		}
	}
}

// smallerMayPass reports whether a refusal may be due to one event of a batch, or to its size.
func smallerMayPass(err error) bool {
	code := model.CodeOf(err)
	if e, ok := errors.AsType[*model.Error](err); ok && code == model.CodeUnavailable {
		return len(e.Fields) > 0 // such as an event whose account has not reached the node
	}
	return code != model.CodeUnknownOutcome && code != model.CodeUnauthorized && code != model.CodeInternal
}

// send makes one round over the nodes. An event that is alone is posted strictly, so that it fails
// instead of holding up the queue until an upgrade.
func (p *Publisher) send(batch []queued) ([]Receipt, error) {
	raw := make([][]byte, len(batch))
	for i, q := range batch {
		raw[i] = q.raw
	}
	body := append(append([]byte("["), bytes.Join(raw, []byte(","))...), ']')
	var query url.Values
	if len(batch) > 1 {
		query = leniently()
	}
	var unknown error
	receipts, err := p.c.publish(p.ctx, call{raw: body, contentType: "application/json", named: true, repeatable: true, unknown: &unknown}, query)
	if unknown != nil {
		for i := range batch {
			batch[i].unknown = unknown
		}
	}
	if err == nil && len(receipts) != len(batch) {
		err = model.Errorf(model.CodeInternal, "sent %d events, but the server returned %d receipts", len(batch), len(receipts))
	}
	return receipts, err
}

// expire gives up the events whose time is over; they are in the order in which they
// came.
func (p *Publisher) expire(batch []queued, err error) []queued {
	now := time.Now()
	for len(batch) > 0 && !now.Before(batch[0].until) {
		p.settle(batch[0], Receipt{}, err)
		batch = batch[1:]
	}
	return batch
}

func (p *Publisher) settle(q queued, r Receipt, err error) {
	p.bytes.Release(weight(q.raw))
	switch code := model.CodeOf(err); {
	case q.unknown != nil && (code == model.CodeUnavailable || code == model.CodeLimit):
		err = q.unknown // these codes say that the event was not accepted
	case r.Conflict:
		r.Status, err = event.Duplicate, model.Errorf(model.CodeConflict, "the eventId %s belongs to another event", r.EventID)
	case r.Status == event.Rejected:
		r, err = Receipt{}, rejection(r)
	}
	q.done(r, err)
}

// rejection is the error that a rejected event would get if it were posted alone.
func rejection(r Receipt) error {
	field := "/0" + r.Field
	e := &model.Error{Code: model.CodeInvalid, Message: field + ": " + r.Reason, Fields: []model.FieldError{{Field: field, Message: r.Reason}}}
	if r.TooLarge {
		e.Code = model.CodeTooLarge
	}
	return e
}

package dispatch

import (
	"cmp"
	"context"
	"encoding/json"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// methodConclude is the peer call that has the owner of a partition settle.
	methodConclude = "events.conclude"
	// concludeTimeout bounds that, with the wait for a new owner.
	concludeTimeout = 10 * time.Second
	// ownerTimeout is when the table is read again: the owner may hang, or be stopping.
	ownerTimeout = 4 * time.Second
	// pollRecheck is how often a waiting poll reads its profile again.
	pollRecheck = time.Second
)

// PullerOptions of NewPuller. All are required.
type PullerOptions struct {
	Dispatcher *Dispatcher
	Caller     peercall.Caller
	// CatchUp returns when this node has applied all that an event group has acknowledged.
	CatchUp func(ctx context.Context, group int) error
	// OnPoll is called with the profile of every poll. It must not block.
	OnPoll func(p *model.Profile)
}

// Puller serves the receivers of pull profiles. It answers polls from this node's replica
// and passes confirmations to the owner of the partition. It is safe for concurrent use.
type Puller struct {
	o PullerOptions
	d *Dispatcher
}

// NewPuller makes a Puller.
func NewPuller(o PullerOptions) *Puller { return &Puller{o, o.Dispatcher} }

// Handlers answer the calls of other nodes, by their names.
func (p *Puller) Handlers() map[string]peercall.Handler {
	return map[string]peercall.Handler{methodConclude: peercall.Answer(p.concludeHere)}
}

// Poll returns the next events of a profile; none if q.Wait or ctx ends first.
// CodeNotFound: there is no such profile. CodeConflict: it pushes, or it or its account is disabled.
func (p *Puller) Poll(ctx context.Context, account, profileID string, q event.Poll) (event.PollPage, error) {
	waiting, cancel := context.WithTimeout(ctx, q.Wait)
	defer cancel()
	if err := p.catchUp(ctx, account); err != nil {
		return event.PollPage{}, err
	}
	q.Limit = cmp.Or(q.Limit, event.DefaultPollEvents)
	for {
		joined, stop := p.d.opts.Groups.Await(profileLane(account, profileID), pollRecheck)
		page, err := p.page(ctx, account, profileID, q)
		again := false
		if err == nil && len(page.Events) == 0 {
			select {
			case <-joined:
				again = waiting.Err() == nil
			case <-waiting.Done():
			}
		}
		stop()
		if !again {
			return page, err
		}
		q.After = page.Cursor
	}
}

// Confirm settles the events that a cursor covers as delivered, and returns when that is
// committed. It may be repeated after any error.
func (p *Puller) Confirm(ctx context.Context, account, profileID, cursor string) (event.Confirmation, error) {
	c := conclusion{Account: account, ProfileID: profileID}
	profile, err := p.profile(account, profileID)
	if err == nil {
		c.Confirmed, err = parseCursor(profile, "cursor", cursor)
	}
	if err != nil {
		return event.Confirmation{}, err
	}
	n, err := p.conclude(ctx, c)
	return event.Confirmation{Confirmed: n}, err
}

func profileLane(account, profileID string) outbox.LaneKey {
	destination := outbox.Target{ProfileID: profileID}.Destination()
	return outbox.LaneKey{Partition: partition.Of(account, destination), Account: account, Destination: destination}
}

// profile reads a pull profile.
func (p *Puller) profile(account, id string) (*model.Profile, error) {
	profile, err := p.d.opts.Resolver.Profile(account, id)
	if err == nil && !profile.Pulls() {
		err = model.Errorf(model.CodeConflict, `the profile %q sends its events to a webhook: set its "delivery" to "PULL" to poll them`, id)
	}
	return &profile, err
}

// catchUp brings the event groups of an account up to date on this node.
func (p *Puller) catchUp(ctx context.Context, account string) error {
	for group := range p.d.opts.Groups.Of(account) {
		if err := p.o.CatchUp(ctx, group); err != nil || group >= p.d.opts.Groups.Home(account) {
			return err
		}
	}
	return &model.Error{Code: model.CodeUnavailable, Message: "this node is still opening an event group: retry the request", RetryAfter: 1}
}

// conclude has the owner of the partition carry out c, and waits for one if there is none.
func (p *Puller) conclude(ctx context.Context, c conclusion) (settled int, _ error) {
	ctx, cancel := context.WithTimeout(ctx, concludeTimeout)
	defer cancel()
	for {
		n, err := p.concludeAt(ctx, p.d.opts.Ownership.Slot(profileLane(c.Account, c.ProfileID).Partition).Owner, c)
		settled += n
		if code := model.CodeOf(err); code != model.CodeUnavailable && code != model.CodeUnknownOutcome {
			return settled, err
		}
		if !job.Sleep(ctx, claimBackoff) {
			return settled, errUnsettled(err)
		}
	}
}

func (p *Puller) concludeAt(ctx context.Context, owner string, c conclusion) (n int, err error) {
	ctx, cancel := context.WithTimeout(ctx, ownerTimeout)
	defer cancel()
	if owner == p.d.opts.NodeID {
		return p.concludeHere(ctx, c)
	}
	body, err := json.Marshal(c)
	if err == nil {
		body, err = p.o.Caller.Call(ctx, owner, methodConclude, body)
	}
	if model.CodeOf(err) == model.CodeNotFound { // the method, not the profile
		return 0, model.Errorf(model.CodeUnavailable, "node %s is still starting", owner)
	}
	if err == nil {
		err = json.Unmarshal(body, &n)
	}
	return n, err
}

func (p *Puller) concludeHere(ctx context.Context, c conclusion) (int, error) {
	// The node that was polled may be ahead of this one.
	if err := p.catchUp(ctx, c.Account); err != nil {
		return 0, err
	}
	return p.d.conclude(ctx, &concluding{conclusion: c, key: profileLane(c.Account, c.ProfileID)})
}

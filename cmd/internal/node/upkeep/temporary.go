package upkeep

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// MethodPolled asks a node how long ago it saw polls of temporary profiles.
	MethodPolled = "profiles.polled"
	// temporaryInterval is how often the leader looks for abandoned ones.
	temporaryInterval = time.Minute
)

// TemporaryProfiles is the duty of the config leader to delete temporary profiles that nobody
// polls any more, such as that of a "belfry listen" that was killed. Every node notes its polls in
// memory, and the leader asks for them: a replicated lease would fill the audit log with renewals.
type TemporaryProfiles struct {
	Store  *fsm.Store
	Writer *fsm.Writer
	Caller peercall.Caller
	Peers  func() []string
	Logger hclog.Logger

	mu    sync.Mutex
	polls map[string]time.Time // the last one, by temporaryKey
}

// temporaryKey changes with the profile, so that an edit counts as a sign of life.
func temporaryKey(p *model.Profile) string {
	return fmt.Sprintf("%s/%s/%d", p.Account, p.ID, p.UpdatedIndex)
}

// Polled notes a poll on this node.
func (t *TemporaryProfiles) Polled(p *model.Profile) {
	if !p.Temporary {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.polls == nil {
		t.polls = map[string]time.Time{}
	}
	t.polls[temporaryKey(p)] = time.Now()
}

// RecentPolls serves MethodPolled. It returns the ages of this node's polls, and forgets those that no longer count.
func (t *TemporaryProfiles) RecentPolls(context.Context, struct{}) (map[string]time.Duration, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.polls, func(_ string, at time.Time) bool { return time.Since(at) > model.TemporaryIdle })
	ages := map[string]time.Duration{}
	for key, at := range t.polls {
		ages[key] = time.Since(at)
	}
	return ages, nil
}

// Name names the duty.
func (t *TemporaryProfiles) Name() string { return "temporary profiles" }

// Run checks every minute until ctx ends. A new leader gives every profile the full time.
func (t *TemporaryProfiles) Run(ctx context.Context, _ uint64) error {
	var used map[string]time.Time
	for job.Sleep(ctx, temporaryInterval) {
		var err error
		if used, err = t.DeleteIdle(ctx, used); err != nil && ctx.Err() == nil {
			t.Logger.Warn("cannot delete abandoned temporary profiles, will retry in a minute", "error", err)
		}
	}
	return nil
}

// DeleteIdle deletes the abandoned profiles. It takes and returns when each was last known to be
// in use.
func (t *TemporaryProfiles) DeleteIdle(ctx context.Context, before map[string]time.Time) (used map[string]time.Time, err error) {
	var profiles []model.Profile
	if err := t.Store.View(func(v model.View) error {
		profiles = slices.Collect(v.Temporary())
		return nil
	}); err != nil {
		return before, err
	}
	polls, used := t.lastPolls(ctx), map[string]time.Time{}
	for i := range profiles {
		key := temporaryKey(&profiles[i])
		at, known := before[key]
		if !known {
			at = time.Now()
		} else if polls[key].After(at) {
			at = polls[key]
		}
		used[key] = at
		if time.Since(at) >= model.TemporaryIdle {
			err = errors.Join(err, t.remove(ctx, &profiles[i]))
		}
	}
	return used, err
}

// lastPolls asks all nodes. One that the leader cannot reach serves no polls either.
func (t *TemporaryProfiles) lastPolls(ctx context.Context) map[string]time.Time {
	ctx, cancel := context.WithTimeout(ctx, peercall.Timeout)
	defer cancel()
	last := map[string]time.Time{}
	take := func(ages map[string]time.Duration) {
		for key, age := range ages {
			if at := time.Now().Add(-age); at.After(last[key]) {
				last[key] = at
			}
		}
	}
	own, _ := t.RecentPolls(ctx, struct{}{}) // never fails
	take(own)
	peercall.Gather(ctx, t.Caller, t.Peers(), MethodPolled, struct{}{}, take)
	return last
}

// remove deletes a profile and its subscriptions, unless they are changed meanwhile.
func (t *TemporaryProfiles) remove(ctx context.Context, p *model.Profile) error {
	ctx, cancel := context.WithTimeout(ctx, job.Timeout)
	defer cancel()
	for {
		users, err := t.Store.ListSubscriptions(p.Account, "", model.SubscriptionFilter{ProfileID: p.ID}, 0, 1)
		if err != nil {
			return err
		}
		if len(users.Items) == 0 {
			_, err = t.Writer.DeleteProfile(model.WithSeen(ctx, p.Version()), job.System, p.Account, p.ID)
			return err
		}
		if now, err := t.Store.Profile(p.Account, p.ID); err != nil || now.Version() != p.Version() {
			return err
		}
		s := &users.Items[0]
		if _, err := t.Writer.DeleteSubscription(model.WithSeen(ctx, s.Version()), job.System, s.Account, s.Channel, s.ID); err != nil {
			return err
		}
	}
}

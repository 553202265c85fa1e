package tail

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/fsm/model"
)

const (
	// size is how many entries are kept per account.
	size = 2048
	// idle is how long an account is followed after the last Poll.
	idle = 30 * time.Second
	// maxAccounts are followed at a time; beyond it the one polled longest ago is dropped.
	maxAccounts = 256
)

// Ring holds the latest entries of the accounts that are followed. All methods
// may be called from any goroutine.
type Ring struct {
	followed atomic.Int64 // number of rings, which makes Wanted cheap without any

	mu    sync.Mutex
	rings cache.LRU[string, *ring] // in the order of their last Poll
}

// ring is the entries of one account. Entry number n is at index n modulo size.
type ring struct {
	entries []event.TailEntry
	start   uint64 // number of its first entry ever
	first   uint64 // number of the oldest entry kept
	next    uint64 // number of the next entry
	more    chan struct{}
	asked   time.Time
	gone    bool // dropped: waiting readers return
}

// New returns a Ring that follows no account yet.
func New() *Ring {
	r := &Ring{}
	r.rings = cache.New(maxAccounts, r.dropped)
	return r
}

// Wanted reports whether anybody follows the account. If not, its entries can
// be skipped.
func (r *Ring) Wanted(account string) bool {
	if r.followed.Load() == 0 {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.of(account) != nil
}

// of returns the account's ring; nil: it is not followed. The caller holds mu.
func (r *Ring) of(account string) *ring {
	a, _ := r.rings.Peek(account)
	if a != nil && time.Since(a.asked) >= idle {
		r.rings.Remove(account)
		return nil
	}
	return a
}

// dropped wakes the readers of a ring that was evicted or has expired.
func (r *Ring) dropped(_ string, a *ring) {
	a.gone = true
	close(a.more)
	r.followed.Store(int64(r.rings.Len()))
}

// Append adds an entry if the account is followed, and replaces the oldest one
// if the ring is full. It does not block.
//
// Headers of attempts are not kept here: they are most of an entry.
//
// INV tail-bounded: at most size entries of at most maxAccounts accounts are kept.
func (r *Ring) Append(account string, e event.TailEntry) {
	if r.followed.Load() == 0 {
		return
	}
	if a := e.Attempt; a != nil && (a.RequestHeaders != nil || a.ResponseHeaders != nil || a.HeadersCut) {
		short := *a
		short.RequestHeaders, short.ResponseHeaders, short.HeadersCut = nil, nil, false
		e.Attempt = &short
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.of(account)
	if a == nil {
		return
	}
	if a.next-a.first == size {
		a.first++
	}
	if place := int(a.next % size); place < len(a.entries) {
		a.entries[place] = e
	} else {
		a.entries = append(a.entries, e)
	}
	a.next++
	close(a.more)
	a.more = make(chan struct{})
}

// Poll returns up to limit entries of an account that match f, with numbers
// from since on. If there are none it waits for one, at most for the time wait.
// since 0 means from now on; next is the since of the next call. dropped counts
// the account's entries that were replaced before this reader saw them, whether
// they match or not. The first Poll starts following the account.
//
// INV tail-loss-counted: after its first Poll a reader gets every entry of its
// account once and in order, or it is counted in dropped. It learns nothing of
// other accounts.
func (r *Ring) Poll(ctx context.Context, account string, f event.TailFilter, since uint64, limit int, wait time.Duration,
) (entries []event.TailEntry, next, dropped uint64, err error) {
	timer := time.NewTimer(wait)
	defer timer.Stop()
	var a *ring
	for {
		more := func() <-chan struct{} {
			r.mu.Lock()
			defer r.mu.Unlock()
			if a == nil {
				a = r.follow(account)
			}
			a.asked = time.Now()
			if a.gone { // evicted: the next Poll starts again
				return nil
			}
			r.rings.Get(account) // marks it as used
			switch {
			case since == 0 || since > a.next:
				since = a.next
			case since < a.start: // from an earlier ring: entries since then were not counted
				since = a.start
			}
			if since < a.first {
				dropped += a.first - since
				since = a.first
			}
			for ; since < a.next && len(entries) < limit; since++ {
				if e := &a.entries[since%size]; matches(&f, e) {
					entries = append(entries, *e)
				}
			}
			return a.more
		}()
		if len(entries) > 0 || dropped > 0 || more == nil {
			return entries, since, dropped, nil
		}
		select {
		case <-more:
		case <-timer.C:
			return nil, since, 0, nil
		case <-ctx.Done():
			return nil, since, 0, ctx.Err()
		}
	}
}

// follow returns the ring of an account, and creates it if needed. The caller
// holds mu.
func (r *Ring) follow(account string) *ring {
	now := time.Now()
	a := r.of(account)
	if a == nil {
		// Numbers start at the current time, so that those of an earlier ring,
		// or of the previous process, are lower.
		start := uint64(now.UnixMicro()) * 1024
		start -= start % size
		a = &ring{start: start, first: start, next: start, more: make(chan struct{})}
		r.rings.Add(account, a)
		r.followed.Store(int64(r.rings.Len()))
		r.dropWhenIdle(account, a)
	}
	return a
}

// dropWhenIdle frees the ring also of an account that nothing is heard of again.
func (r *Ring) dropWhenIdle(account string, a *ring) {
	time.AfterFunc(idle, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.of(account) == a {
			r.dropWhenIdle(account, a)
		}
	})
}

// matches applies the filter to an entry.
func matches(f *event.TailFilter, e *event.TailEntry) bool {
	fits := func(want, have string) bool { return want == "" || want == have }
	if !fits(string(f.Kind), string(e.Kind)) || !fits(f.Channel, e.Channel) || !fits(f.Name, e.Name) ||
		f.Resource != "" && !model.SameResource(f.Resource, e.Resource) || !fits(f.ApplicationID, e.ApplicationID) || !fits(f.EntityID, e.EntityID) ||
		!fits(f.User, e.User) || !fits(f.OrderingKey, e.OrderingKey) ||
		!fits(f.ProfileID, e.ProfileID) || !fits(string(f.Status), string(e.Status)) {
		return false
	}
	return f.SubscriptionID == "" || slices.Contains(e.SubscriptionIDs, f.SubscriptionID)
}

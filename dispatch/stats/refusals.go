package stats

import (
	"maps"
	"slices"
	"sync"
	"time"

	"example.com/belfry/dispatch/event"
)

// MaxRefused is how many accounts' refusals a node tells apart. Those of further
// accounts are counted together.
const MaxRefused = 1000

// These limit how many kinds of rejections a node tells apart. Further kinds are counted together, without their
// reason.
const (
	// MaxRejections is the limit for all accounts together.
	MaxRejections = 1000
	// MaxAccountRejections is the limit for one account, so that it cannot displace the others.
	MaxAccountRejections = 10
)

// otherFaults is the reason of rejections beyond the limits.
const otherFaults = "has one of too many different faults to list: see the responses or the log"

// refusals are the posts that this node refused lately, and the events that it rejected, by account.
type refusals struct {
	mu       sync.Mutex
	of       map[string]event.Refusal
	rejected map[string][]event.Rejection
	kinds    int // number of kinds in rejected
	swept    time.Time
}

// sweep forgets what is over, at most once a second. The caller holds mu.
func (f *refusals) sweep(now time.Time) {
	if now.Sub(f.swept).Abs() >= time.Second {
		f.swept = now
		maps.DeleteFunc(f.of, func(_ string, r event.Refusal) bool { return now.Sub(r.LastAt) > event.HealthWindow })
		f.forgetRejections(func(r event.Rejection) bool { return now.Sub(r.LastAt) > event.HealthWindow })
	}
}

// forgetRejections drops the rejections for which over returns true. The caller holds mu.
func (f *refusals) forgetRejections(over func(event.Rejection) bool) {
	for account, all := range f.rejected {
		left := slices.DeleteFunc(all, over)
		f.kinds -= len(all) - len(left)
		if len(left) == 0 {
			delete(f.rejected, account)
		} else {
			f.rejected[account] = left
		}
	}
}

// Refused counts a post with events of an account that was refused for now.
func (r *Recorder) Refused(account, code, reason string) {
	f, now := &r.refusals, r.opts.Now().UTC()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sweep(now)
	if _, known := f.of[account]; !known && len(f.of) >= MaxRefused {
		account = ""
	}
	f.of[account] = f.of[account].Plus(event.Refusal{Account: account, Requests: 1, Since: now, LastAt: now, Code: code, Reason: reason})
}

// Refusals returns those of the last event.HealthWindow, in no order.
func (r *Recorder) Refusals() []event.Refusal {
	f := &r.refusals
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sweep(r.opts.Now())
	return slices.Collect(maps.Values(f.of))
}

// Rejected counts events that have just been rejected permanently.
func (r *Recorder) Rejected(x event.Rejection) {
	f, now := &r.refusals, r.opts.Now().UTC()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sweep(now)
	find := func() int {
		return slices.IndexFunc(f.rejected[x.Account], func(known event.Rejection) bool { return known.Kind() == x.Kind() })
	}
	if find() < 0 && len(f.rejected[x.Account]) >= MaxAccountRejections {
		x = event.Rejection{Account: x.Account, Reason: otherFaults, Events: x.Events}
	}
	if find() < 0 && f.kinds >= MaxRejections {
		x = event.Rejection{Reason: otherFaults, Events: x.Events}
	}
	x.Since, x.LastAt = now, now
	if i := find(); i >= 0 {
		f.rejected[x.Account][i] = f.rejected[x.Account][i].Plus(x)
		return
	}
	if f.rejected == nil {
		f.rejected = map[string][]event.Rejection{}
	}
	f.rejected[x.Account] = append(f.rejected[x.Account], x)
	f.kinds++
}

// Rejections returns the rejections of the last event.HealthWindow, in no order.
func (r *Recorder) Rejections() []event.Rejection {
	f := &r.refusals
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sweep(r.opts.Now())
	return slices.Concat(slices.Collect(maps.Values(f.rejected))...)
}

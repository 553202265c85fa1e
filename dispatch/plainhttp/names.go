package plainhttp

import (
	"context"
	"maps"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// lookUpInterval is the time between two lookups of a name.
	lookUpInterval = 30 * time.Second
	// maxLookUps is how many names are looked up at once.
	maxLookUps = 16
)

// Run looks up the host names that decide whether a profile is held, until ctx ends: new ones at once, and all at
// intervals. allows is [webhook.Sender.AllowsPlain], and released is called when deliveries may go on.
func (s *Set) Run(ctx context.Context, allows func(ctx context.Context, name string) (bool, error), released func()) error {
	tick := time.NewTicker(lookUpInterval)
	defer tick.Stop()
	for again := true; ; {
		var lookUps errgroup.Group
		lookUps.SetLimit(maxLookUps)
		for name := range s.due(again) {
			lookUps.Go(func() error {
				if allowed, err := allows(ctx, name); s.learn(name, allowed, err) && allowed {
					released()
				}
				return nil
			})
		}
		_ = lookUps.Wait() // none fails
		select {
		case <-s.added:
			again = false
		case <-tick.C:
			again = true
		case <-ctx.Done():
			return nil
		}
	}
}

// due returns the names that have not been looked up, or with again all. It forgets those that no profile uses.
func (s *Set) due(again bool) map[string]bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	used := map[string]bool{}
	for _, profiles := range s.profiles {
		for _, e := range profiles {
			used[e.webhook.name], used[e.token.name] = true, true
		}
	}
	maps.DeleteFunc(s.allowed, func(name string, _ bool) bool { return !used[name] })
	maps.DeleteFunc(used, func(name string, _ bool) bool {
		_, known := s.allowed[name]
		return name == "" || known && !again
	})
	return used
}

// learn stores the result of a lookup, and reports whether it changes anything. After a failure the last result stays.
func (s *Set) learn(name string, allowed bool, failure error) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.allowed[name]
	s.allowed[name] = allowed || before && failure != nil
	if s.allowed[name] == before {
		return false
	}
	s.changes++
	return true
}

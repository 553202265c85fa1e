package webhook

import (
	"slices"
	"time"

	"example.com/belfry/dispatch/webhook/internal/egress"
	"example.com/belfry/fsm/model"
)

// sessionIdle is for how long the TLS session of a host is kept. Few servers resume older ones.
const sessionIdle = 2 * time.Hour

// user is the object that something was kept for last.
type user struct {
	account string
	kind    model.Entity
	id      string
}

// Retain drops what belongs to objects for which exists returns false: the tokens of authentication
// settings, and the connections, client certificates and the proxy's known-good hosts of profiles. It also
// drops the TLS sessions that are too old.
func (s *Sender) Retain(exists func(account string, kind model.Entity, id string) bool) {
	gone := map[user]bool{}
	for _, u := range slices.Concat(s.pool.Users(transportKey.private), s.tokens.users()) {
		if _, asked := gone[u]; !asked && u.id != "" {
			gone[u] = !exists(u.account, u.kind, u.id)
		}
	}
	s.pool.Drop(func(key transportKey, u user, used time.Time) bool {
		return key.private() && gone[u] || time.Since(used) > sessionIdle
	})
	if p := s.dialer.proxy; p != nil {
		p.Retain(func(to egress.Destination) bool { return exists(to.Account, model.EntityProfile, to.Profile) })
	}
	dropped := s.tokens.forget(gone)
	for _, r := range []*refusals{s.refusals, s.forbidden} {
		r.mu.Lock()
		r.items.RemoveFunc(func(h refuser, _ refusal) bool { return dropped[h.key] })
		r.mu.Unlock()
	}
}

func (t *tokens) users() (all []user) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, g := range t.grants.Values() {
		all = append(all, g.user)
	}
	return all
}

func (t *tokens) forget(gone map[user]bool) map[tokenKey]bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	dropped := map[tokenKey]bool{}
	t.grants.RemoveFunc(func(key tokenKey, g *grant) bool {
		dropped[key] = gone[g.user]
		return dropped[key]
	})
	return dropped
}

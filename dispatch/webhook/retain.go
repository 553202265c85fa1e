package webhook

import (
	"slices"
	"time"

	"example.com/belfry/fsm/model"
)

// user is the object that something was kept for last.
type user struct {
	account string
	kind    model.Entity
	id      string
}

// Retain lets go of the tokens of settings, and of the connections and client certificates
// of profiles, that do not exist. It also drops the transports that have been idle for
// longer than a connection is kept: their certificate may be deleted.
func (s *Sender) Retain(exists func(account string, kind model.Entity, id string) bool) {
	gone := map[user]bool{}
	for _, u := range slices.Concat(s.transports.users(), s.tokens.users()) {
		if _, asked := gone[u]; !asked && u.id != "" {
			gone[u] = !exists(u.account, u.kind, u.id)
		}
	}
	s.transports.drop(func(key transportKey, it *transportItem) bool {
		own := key.certificate != "" || key.authorities != "" // the others serve everybody
		return own && gone[it.user] || time.Since(it.used) > idleTimeout
	})
	dropped := s.tokens.forget(gone)
	for _, r := range []*refusals{s.refusals, s.forbidden} {
		r.mu.Lock()
		r.items.RemoveFunc(func(h refuser, _ refusal) bool { return dropped[h.key] })
		r.mu.Unlock()
	}
}

func (t *transports) users() (all []user) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, it := range t.items.Values() {
		all = append(all, it.user)
	}
	return all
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

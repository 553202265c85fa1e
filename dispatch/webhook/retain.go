package webhook

import (
	"container/list"
	"maps"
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
	s.transports.drop(func(it *transportItem) bool {
		own := it.key.certificate != "" || it.key.authorities != "" // the others serve everybody
		return own && gone[it.user] || time.Since(it.used) > idleTimeout
	})
	dropped := s.tokens.forget(gone)
	for _, r := range []*refusals{&s.refusals, &s.forbidden} {
		r.mu.Lock()
		maps.DeleteFunc(r.items, func(h refuser, _ refusal) bool { return dropped[h.key] })
		r.mu.Unlock()
	}
}

func (t *transports) users() (all []user) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, e := range t.items {
		all = append(all, e.Value.(*transportItem).user)
	}
	return all
}

func (t *tokens) users() (all []user) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, e := range t.items {
		all = append(all, e.Value.(*grant).user)
	}
	return all
}

func (t *tokens) forget(gone map[user]bool) map[tokenKey]bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	dropped := map[tokenKey]bool{}
	maps.DeleteFunc(t.items, func(key tokenKey, e *list.Element) bool {
		if gone[e.Value.(*grant).user] {
			t.order.Remove(e)
			dropped[key] = true
		}
		return dropped[key]
	})
	return dropped
}

// Package plainhttp knows the stored profiles that --require-https keeps from delivering. The dispatcher holds their
// deliveries and health lists them, both by the same [Set]. It refuses no URL: the guard of package webhook does.
package plainhttp

import (
	"sync"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Set has the profiles whose webhook or token endpoint has an http URL. It observes the configuration, and must come
// before the index, so that it is at least as new as the config index that the dispatcher sees.
type Set struct {
	required bool

	mu       sync.RWMutex
	profiles map[string]map[string]event.WebhookHealth // by the ids of account and profile
	changes  uint64
}

// New returns an empty Set, which stays empty unless HTTPS is required.
func New(required bool) *Set {
	return &Set{required: required, profiles: map[string]map[string]event.WebhookHealth{}}
}

// Has reports whether a profile is in the set. The account may be given by its EventName.
func (s *Set) Has(account, profileID string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.profiles[model.AccountOf(account)][profileID].Remedy != ""
}

// Profiles returns those of the account with an EventName, or of all for "", in no particular order. Each has its
// Account, ProfileID and Remedy.
func (s *Set) Profiles(account string) (found []event.WebhookHealth) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	all := s.profiles
	if id := model.AccountOf(account); id != "" {
		all = map[string]map[string]event.WebhookHealth{id: all[id]}
	}
	for _, profiles := range all {
		for _, w := range profiles {
			found = append(found, w)
		}
	}
	return found
}

// Changes returns a number that grows whenever the set changes.
func (s *Set) Changes() uint64 {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.changes
}

// Committed checks the profiles that a commit may have affected.
func (s *Set) Committed(v model.View, ch model.ChangeSet) {
	if !s.required {
		return
	}
	for _, c := range ch.Changes {
		switch c.Entity { //nolint:exhaustive // the other entities have no URL
		case model.EntityProfile:
			s.check(v, c.Account, c.ID)
		case model.EntityAccount:
			s.checkListed(v, c.ID)
		case model.EntitySecurity:
			s.checkListed(v, c.Account)
			// Refresh tokens change settings often, so not every change reads all profiles of the account.
			if plainTokenURL(v, c.Account, c.ID) {
				for p := range v.Profiles(c.Account) {
					s.put(v, &p)
				}
			}
		}
	}
}

// Restored checks all profiles.
func (s *Set) Restored(v model.View) {
	if !s.required {
		return
	}
	s.checkListed(v, "")
	for p := range v.Profiles("") {
		s.put(v, &p)
	}
}

func (s *Set) checkListed(v model.View, account string) {
	for _, w := range s.Profiles(account) {
		s.check(v, model.AccountOf(w.Account), w.ProfileID)
	}
}

func (s *Set) check(v model.View, account, id string) {
	p, exists := v.Profile(account, id)
	if !exists {
		p = model.Profile{Account: account, ID: id}
	}
	s.put(v, &p)
}

// put adds, replaces or removes the entry of a profile.
func (s *Set) put(v model.View, p *model.Profile) {
	var w event.WebhookHealth
	if remedy := remedyFor(v, p); remedy != "" {
		a, _ := v.Account(p.Account)
		w = event.WebhookHealth{Account: a.EventName(), ProfileID: p.ID, Remedy: remedy}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	profiles := s.profiles[p.Account]
	switch {
	case profiles[p.ID] == w:
		return
	case w.Remedy == "":
		delete(profiles, p.ID)
		if len(profiles) == 0 {
			delete(s.profiles, p.Account)
		}
	case profiles == nil:
		s.profiles[p.Account] = map[string]event.WebhookHealth{p.ID: w}
	default:
		profiles[p.ID] = w
	}
	s.changes++
}

func remedyFor(v model.View, p *model.Profile) string {
	if p.Pulls() {
		return ""
	}
	webhook, token := event.PlainHTTP(p.URL), p.SecurityID != "" && plainTokenURL(v, p.Account, p.SecurityID)
	switch {
	case webhook && token:
		return "Change its URL, and the token URL of the authentication settings " + p.SecurityID + ", to https."
	case webhook:
		return "Change its URL to https."
	case token:
		return "Change the token URL of the authentication settings " + p.SecurityID + " to https."
	}
	return ""
}

func plainTokenURL(v model.View, account, id string) bool {
	s, _ := v.Security(account, id)
	return s.Type == model.CredentialsOAuth && event.PlainHTTP(s.TokenURL)
}

// Package plainhttp knows the stored profiles that --require-https keeps from delivering. The dispatcher holds their
// deliveries and health lists them, both by the same [Set]. It refuses no URL: the guard of package webhook does.
package plainhttp

import (
	"slices"
	"sync"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// Set has the profiles whose webhook or token endpoint has an http URL that the rule refuses. It observes the
// configuration, and must come before the index, so that it is at least as new as the config index that the dispatcher
// sees.
type Set struct {
	rule  webhook.PlainRule
	added chan struct{} // has a value when there may be a name that Run has not looked up

	mu       sync.RWMutex
	profiles map[string]map[string]entry // by the ids of account and profile
	allowed  map[string]bool             // by host name; a name is refused until it has been looked up
	changes  uint64
}

// entry is a profile that is held, or may be, depending on the addresses of a name.
type entry struct {
	account, securityID string // the account's EventName
	webhook, token      verdict
}

// verdict is the result of [webhook.PlainRule.Judge].
type verdict struct {
	refused bool
	name    string
}

// New returns an empty Set, which stays empty unless HTTPS is required.
func New(rule webhook.PlainRule) *Set {
	return &Set{rule: rule, added: make(chan struct{}, 1), profiles: map[string]map[string]entry{}, allowed: map[string]bool{}}
}

// Has reports whether a profile is in the set. The account may be given by its EventName.
func (s *Set) Has(account, profileID string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.remedy(s.profiles[model.AccountOf(account)][profileID]) != ""
}

// Profiles returns those of the account with an EventName, or of all for "", in no particular order. Each has its
// Account, ProfileID and Remedy.
func (s *Set) Profiles(account string) []event.WebhookHealth {
	return slices.DeleteFunc(s.listed(account), func(w event.WebhookHealth) bool { return w.Remedy == "" })
}

// listed is Profiles with those whose names are allowed, which have no Remedy.
func (s *Set) listed(account string) (found []event.WebhookHealth) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	all := s.profiles
	if id := model.AccountOf(account); id != "" {
		all = map[string]map[string]entry{id: all[id]}
	}
	for _, profiles := range all {
		for id, e := range profiles {
			found = append(found, event.WebhookHealth{Account: e.account, ProfileID: id, Remedy: s.remedy(e)})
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
	if !s.rule.RequireHTTPS {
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
			if s.judge(tokenURL(v, c.Account, c.ID)) != (verdict{}) {
				for p := range v.Profiles(c.Account) {
					s.put(v, &p)
				}
			}
		}
	}
}

// Restored checks all profiles.
func (s *Set) Restored(v model.View) {
	if !s.rule.RequireHTTPS {
		return
	}
	s.checkListed(v, "")
	for p := range v.Profiles("") {
		s.put(v, &p)
	}
}

func (s *Set) checkListed(v model.View, account string) {
	for _, w := range s.listed(account) {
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
	e := s.entryOf(v, p)
	s.mu.Lock()
	defer s.mu.Unlock()
	profiles := s.profiles[p.Account]
	switch {
	case profiles[p.ID] == e:
		return
	case e == entry{}:
		delete(profiles, p.ID)
		if len(profiles) == 0 {
			delete(s.profiles, p.Account)
		}
	case profiles == nil:
		s.profiles[p.Account] = map[string]entry{p.ID: e}
	default:
		profiles[p.ID] = e
	}
	s.changes++
	if e.webhook.name == "" && e.token.name == "" {
		return
	}
	job.Offer(s.added, struct{}{})
}

// entryOf returns the zero entry for a profile that the rule certainly allows.
func (s *Set) entryOf(v model.View, p *model.Profile) entry {
	if p.Pulls() {
		return entry{}
	}
	e := entry{webhook: s.judge(p.URL)}
	if p.SecurityID != "" {
		e.token = s.judge(tokenURL(v, p.Account, p.SecurityID))
	}
	if e != (entry{}) {
		a, _ := v.Account(p.Account)
		e.account, e.securityID = a.EventName(), p.SecurityID
	}
	return e
}

func (s *Set) judge(url string) verdict {
	refused, name := s.rule.Judge(url)
	return verdict{refused, name}
}

// remedy is empty for a profile that is not held. The caller holds the lock.
func (s *Set) remedy(e entry) string {
	held := func(v verdict) bool { return v.refused || v.name != "" && !s.allowed[v.name] }
	switch {
	case held(e.webhook) && held(e.token):
		return "Change its URL, and the token URL of the authentication settings " + e.securityID + ", to https."
	case held(e.webhook):
		return "Change its URL to https."
	case held(e.token):
		return "Change the token URL of the authentication settings " + e.securityID + " to https."
	}
	return ""
}

// tokenURL is empty for authentication settings without a token endpoint.
func tokenURL(v model.View, account, id string) string {
	if s, _ := v.Security(account, id); s.Type == model.CredentialsOAuth {
		return s.TokenURL
	}
	return ""
}

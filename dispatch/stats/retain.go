package stats

import (
	"maps"

	"example.com/belfry/dispatch/event"
)

// Retain drops all that is known of the accounts and profiles that do not exist, in the
// copies too. exists is asked without a lock, and with the profile "" about an account.
func (r *Recorder) Retain(exists func(account, profileID string) bool) {
	for _, c := range r.runs() {
		for _, p := range c.allPairs() {
			k := p.key
			asked := k.profile
			if asked == ofAccount {
				asked = ""
			}
			if !exists(k.account, asked) {
				c.forget(k.account, k.profile)
			}
		}
	}
	gone := map[string]bool{}
	for _, account := range r.Matching.accounts() {
		gone[account] = !exists(account, "")
	}
	for _, f := range r.Refusals() {
		gone[f.Account] = f.Account != "" && !exists(f.Account, "")
	}
	r.Matching.forget(gone)
	r.refusals.mu.Lock()
	defer r.refusals.mu.Unlock()
	maps.DeleteFunc(r.refusals.of, func(account string, _ event.Refusal) bool { return gone[account] })
}

func (m *Matching) accounts() (all []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for k := range m.kinds {
		all = append(all, k.Account)
	}
	return all
}

func (m *Matching) forget(gone map[string]bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	ofGone := func(k Kind, _ *Streak) bool { return gone[k.Account] }
	maps.DeleteFunc(m.kinds, ofGone)
	maps.DeleteFunc(m.open, ofGone)
}

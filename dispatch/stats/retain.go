package stats

import (
	"maps"
	"math"

	"example.com/belfry/dispatch/event"
)

// Forget drops the figures of a profile, so that they are not attributed to a
// later one with the same id. They stay in the usage of its account.
func (r *Recorder) Forget(account, profileID string) {
	r.ForgetBefore(account, profileID, math.MaxUint64)
}

// ForgetBefore is Forget if the figures are of a profile that was created before that
// config index. A node that is behind thus keeps what it has heard of a later one.
func (r *Recorder) ForgetBefore(account, profileID string, index uint64) {
	in, w := &r.t.inbox, Webhook{account, profileID}
	in.mu.Lock()
	defer in.mu.Unlock()
	for i := in.latest[w]; i > 0; i = in.deltas[i-1].before {
		in.deltas[i-1].orphan = true
	}
	delete(in.latest, w)
	in.forget[w] = max(in.forget[w], index)
}

// Recheck drops the figures of all profiles that Options.Created shows to be replaced.
// It is for when the changes of the configuration are not known one by one.
func (r *Recorder) Recheck() {
	r.t.inbox.mu.Lock()
	defer r.t.inbox.mu.Unlock()
	r.t.inbox.recheck = true
}

// Retain drops what is known of the accounts and profiles that do not exist, in the copies
// too. Only their usage stays. exists is asked without a lock, and with the profile "" about an account.
func (r *Recorder) Retain(exists func(account, profileID string) bool) {
	var all []Webhook
	r.t.visit("", func(h *held) {
		for id := range h.pairs {
			if id != ofAccount {
				all = append(all, Webhook{h.name, id})
			}
		}
	})
	for _, w := range all {
		if !exists(w.Account, w.ProfileID) {
			r.Forget(w.Account, w.ProfileID)
		}
	}
	gone := map[string]bool{}
	for _, account := range r.Matching.accounts() {
		gone[account] = !exists(account, "")
	}
	for _, f := range r.Refusals() {
		gone[f.Account] = f.Account != "" && !exists(f.Account, "")
	}
	for _, x := range r.Rejections() {
		gone[x.Account] = x.Account != "" && !exists(x.Account, "")
	}
	r.Matching.forget(gone)
	r.refusals.mu.Lock()
	defer r.refusals.mu.Unlock()
	maps.DeleteFunc(r.refusals.of, func(account string, _ event.Refusal) bool { return gone[account] })
	r.refusals.forgetRejections(func(x event.Rejection) bool { return gone[x.Account] })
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

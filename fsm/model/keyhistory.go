package model

import "slices"

// KeyHistory says when the scopes and addresses of a key have changed, so that its portal links
// and tokens do not get back what they have lost. Its numbers are log indexes.
type KeyHistory struct {
	// Gained says when the key last got each right that portal links depend on. Those that it
	// has had since it was created are not in it.
	Gained map[string]uint64 `json:"gained,omitempty"`
	// Narrowed is when the key last lost a scope or an address.
	Narrowed uint64 `json:"narrowed,omitempty"`
	// Undone is what Narrowed was when the key last got one: tokens from before have ended.
	Undone uint64 `json:"undone,omitempty"`
}

// anyAddress is the right to grant what works from any address. The other rights are named
// by the scope that the key can grant.
const anyAddress = "anyAddress"

// linkRights returns those rights of r that portal links depend on.
func (r Reach) linkRights() (rights []string) {
	for _, s := range append(PortalScopes(), ScopeAccountsManage, ScopeAdminAccounts) {
		if s.MayGrant(r.Scopes) {
			rights = append(rights, string(s))
		}
	}
	if r.Denies(Reach{ExpiresAt: r.ExpiresAt}) == "" {
		rights = append(rights, anyAddress)
	}
	return rights
}

// Note records the change of a key at a log index.
func (h *KeyHistory) Note(before, after Reach, index uint64) {
	h.noteCustomers(before.Scopes, after.Scopes, index)
	had := before.linkRights()
	for _, right := range after.linkRights() {
		if !slices.Contains(had, right) {
			h.gain(right, index)
		}
	}
	// Being disabled and expiring end tokens by themselves.
	before, after = Reach{Scopes: before.Scopes, CIDRs: before.CIDRs}, Reach{Scopes: after.Scopes, CIDRs: after.CIDRs}
	if after.Widens(before) {
		h.Undone = h.Narrowed
	}
	if before.Widens(after) {
		h.Narrowed = index
	}
}

func (h *KeyHistory) gain(right string, index uint64) {
	if h.Gained == nil {
		h.Gained = map[string]uint64{}
	}
	h.Gained[right] = index
}

// customersGained returns when the key last got admin:customers, by itself or within admin:accounts.
func (h *KeyHistory) customersGained() (index uint64, noted bool) {
	if index, noted = h.Gained[string(ScopeAdminCustomers)]; noted {
		return index, true
	}
	return h.Gained[string(ScopeAdminAccounts)], false
}

// noteCustomers updates the index that customersGained returns after a change of scopes. It writes
// nothing until the key has had admin:customers by name: the logs of releases before 0.4 must give the
// same bytes as they did there.
func (h *KeyHistory) noteCustomers(before, after []Scope, index uint64) {
	since, noted := h.customersGained()
	if !noted && !slices.Contains(before, ScopeAdminCustomers) && !slices.Contains(after, ScopeAdminCustomers) {
		return
	}
	if !ScopeAdminCustomers.Allows(before) {
		since = index
	}
	h.gain(string(ScopeAdminCustomers), since)
}

// Backs reports whether the scopes and addresses of the key have allowed it to create the link
// at all times since it did.
func (k Key) Backs(l PortalLink) bool {
	if since, _ := k.History.customersGained(); l.Account != k.Account && ScopeAdminCustomers.Allows(k.Scopes) && since <= l.CreatedIndex {
		customers := Reach{Scopes: []Scope{ScopeAdminCustomers}}
		if l.Account != DefaultAccount && customers.ForLinks(k.Account, l.Account).Denies(l.Reach()) == "" {
			return true
		}
	}
	has := k.Reach().linkRights()
	lacks := func(right string) bool {
		return !slices.Contains(has, right) || k.History.Gained[right] > l.CreatedIndex
	}
	manages := ScopeAccountsManage
	if l.Account != k.Account {
		manages = ScopeAdminAccounts
	}
	return !lacks(anyAddress) && !lacks(string(manages)) && !slices.ContainsFunc(l.Scopes, func(s Scope) bool { return lacks(string(s)) })
}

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
	had := before.linkRights()
	for _, right := range after.linkRights() {
		if slices.Contains(had, right) {
			continue
		}
		if h.Gained == nil {
			h.Gained = map[string]uint64{}
		}
		h.Gained[right] = index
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

// Backs reports whether the scopes and addresses of the key have allowed it to create the link
// at all times since it did.
func (k Key) Backs(l PortalLink) bool {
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

package model

import (
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Reach is what credentials open: what, from where, and until when.
type Reach struct {
	Scopes    []Scope
	CIDRs     []netip.Prefix // empty: from any address
	ExpiresAt time.Time      // zero: without an end
	Disabled  bool
}

// Reach returns what the key opens.
func (k Key) Reach() Reach { return Reach{k.Scopes, k.CIDRs, k.ExpiresAt, k.Disabled} }

// Reach returns what the user can do. A user signs in from any address, and has
// no end.
func (u User) Reach() Reach { return Reach{Scopes: u.Scopes, Disabled: u.Disabled} }

// The members of a Reach, as Denies names them.
const (
	ReachScopes    = "scopes"
	ReachCIDRs     = "cidrs"
	ReachExpiresAt = "expiresAt"
)

// MayGrant reports whether a holder of have may give s to others: with
// admin:accounts every scope, else those that it has.
func (s Scope) MayGrant(have []Scope) bool {
	return slices.Contains(have, ScopeAdminAccounts) || s.Allows(have)
}

// Denies names the member in which credentials of reach to would go beyond r, so
// that r must not make them, or "".
//
// admin:accounts is for the accounts of others, whose addresses and dates are not
// those of the operator. Only credentials that administer as well stay within the
// addresses of r. They may outlast it: the key of a recovery ends by itself, and
// is there to make a lasting one.
func (r Reach) Denies(to Reach) string {
	admin := slices.Contains(r.Scopes, ScopeAdminAccounts)
	switch {
	case slices.ContainsFunc(to.Scopes, func(s Scope) bool { return !s.MayGrant(r.Scopes) }):
		return ReachScopes
	case admin && !to.Administers():
		return ""
	case !within(to.CIDRs, r.CIDRs):
		return ReachCIDRs
	case !admin && later(to.ExpiresAt, r.ExpiresAt):
		return ReachExpiresAt
	}
	return ""
}

// Administers reports whether r has a scope that reaches beyond its own account.
func (r Reach) Administers() bool {
	return slices.ContainsFunc(r.Scopes, func(s Scope) bool { return strings.HasPrefix(string(s), "admin:") })
}

// Widens reports whether credentials that had the reach before can do anything
// more with r.
func (r Reach) Widens(before Reach) bool {
	return before.Disabled && !r.Disabled ||
		slices.ContainsFunc(r.Scopes, func(s Scope) bool { return !s.Allows(before.Scopes) }) ||
		!within(r.CIDRs, before.CIDRs) || later(r.ExpiresAt, before.ExpiresAt)
}

// later reports whether a comes after b, where zero is never.
func later(a, b time.Time) bool { return !b.IsZero() && (a.IsZero() || a.After(b)) }

var everywhere = []netip.Prefix{netip.PrefixFrom(netip.IPv4Unspecified(), 0), netip.PrefixFrom(netip.IPv6Unspecified(), 0)}

// within reports whether every address of inner is one of outer. No ranges are
// all addresses.
func within(inner, outer []netip.Prefix) bool {
	if len(outer) == 0 {
		return true
	}
	if len(inner) == 0 {
		inner = everywhere
	}
	return !slices.ContainsFunc(inner, func(p netip.Prefix) bool { return !covered(p, outer) })
}

// covered reports whether ranges hold all of p together: it halves p as long as
// only parts of it are held.
func covered(p netip.Prefix, ranges []netip.Prefix) bool {
	var parts []netip.Prefix
	for _, r := range ranges {
		switch {
		case !r.Overlaps(p):
		case r.Bits() <= p.Bits():
			return true
		default:
			parts = append(parts, r)
		}
	}
	if len(parts) == 0 {
		return false
	}
	low := netip.PrefixFrom(p.Masked().Addr(), p.Bits()+1)
	b := low.Addr().AsSlice()
	b[p.Bits()/8] |= 0x80 >> (p.Bits() % 8)
	high, _ := netip.AddrFromSlice(b)
	return covered(low, parts) && covered(netip.PrefixFrom(high, p.Bits()+1), parts)
}

package model

import (
	"net/netip"
	"strings"
	"testing"
	"time"
)

func ranges(text string) (out []netip.Prefix) {
	for s := range strings.FieldsSeq(text) {
		out = append(out, netip.MustParsePrefix(s))
	}
	return out
}

func TestReach_addresses(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		inner, outer string
		want         bool
	}{
		{"", "", true},
		{"10.0.0.0/8", "", true},
		{"", "10.0.0.0/8", false},
		{"", "0.0.0.0/0", false}, // not those of IPv6
		{"", "0.0.0.0/0 ::/0", true},
		{"10.1.0.0/16", "10.0.0.0/8", true},
		{"10.0.0.0/8", "10.0.0.0/8", true},
		{"10.0.0.0/7", "10.0.0.0/8", false},
		{"10.0.0.0/8 192.0.2.1/32", "10.0.0.0/8", false},
		{"192.0.2.0/24", "192.0.2.0/25 192.0.2.128/25", true}, // together
		{"192.0.2.0/24", "192.0.2.0/25 192.0.2.128/26 192.0.2.192/27", false},
		{"2001:db8::/31", "2001:db8::/32 2001:db9::/32", true},
		{"2001:db8::1/128", "0.0.0.0/0", false},
		{"192.0.2.1/32", "::/0", false},
	} {
		if got := within(ranges(tt.inner), ranges(tt.outer)); got != tt.want {
			t.Errorf("%q within %q = %t", tt.inner, tt.outer, got)
		}
	}
}

func TestReach_Denies(t *testing.T) {
	t.Parallel()
	soon, late := time.Unix(1e9, 0), time.Unix(2e9, 0)
	manage := []Scope{ScopeAccountsManage, ScopeEventsRead}
	admin := []Scope{ScopeAdminAccounts}
	office, elsewhere := ranges("10.0.0.0/8"), ranges("192.0.2.0/24")
	for _, tt := range []struct {
		name   string
		by, to Reach
		want   string
	}{
		{"its own", Reach{manage, office, soon, false}, Reach{manage, office, soon, false}, ""},
		{"less", Reach{manage, office, late, false}, Reach{nil, ranges("10.1.0.0/16"), soon, false}, ""},
		{"a scope more", Reach{Scopes: manage}, Reach{Scopes: []Scope{ScopeEventsWrite}}, ReachScopes},
		{"another address", Reach{Scopes: manage, CIDRs: office}, Reach{CIDRs: elsewhere}, ReachCIDRs},
		{"any address", Reach{Scopes: manage, CIDRs: office}, Reach{}, ReachCIDRs},
		{"a later end", Reach{Scopes: manage, ExpiresAt: soon}, Reach{ExpiresAt: late}, ReachExpiresAt},
		{"no end", Reach{Scopes: manage, ExpiresAt: soon}, Reach{}, ReachExpiresAt},
		{"an operator grants every scope", Reach{Scopes: admin}, Reach{Scopes: AllScopes()}, ""},
		{"an operator, for a customer", Reach{admin, office, soon, false}, Reach{Scopes: []Scope{ScopeEventsWrite}, CIDRs: elsewhere}, ""},
		{"an operator, for an operator elsewhere", Reach{admin, office, soon, false}, Reach{Scopes: admin}, ReachCIDRs},
		{"a recovered key makes a lasting one", Reach{admin, nil, soon, false}, Reach{Scopes: admin}, ""},
	} {
		if got := tt.by.Denies(tt.to); got != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestReach_Widens(t *testing.T) {
	t.Parallel()
	soon, late := time.Unix(1e9, 0), time.Unix(2e9, 0)
	before := Reach{[]Scope{ScopeEventsWrite}, ranges("10.0.0.0/8"), soon, false}
	for _, tt := range []struct {
		name string
		with func(*Reach)
		want bool
	}{
		{"nothing", func(*Reach) {}, false},
		{"disabled", func(r *Reach) { r.Disabled = true }, false},
		{"an included scope", func(r *Reach) { r.Scopes = []Scope{ScopeEventsTest} }, false},
		{"another scope", func(r *Reach) { r.Scopes = []Scope{ScopeEventsRead} }, true},
		{"fewer addresses", func(r *Reach) { r.CIDRs = ranges("10.0.0.0/9") }, false},
		{"any address", func(r *Reach) { r.CIDRs = nil }, true},
		{"a later end", func(r *Reach) { r.ExpiresAt = late }, true},
		{"no end", func(r *Reach) { r.ExpiresAt = time.Time{} }, true},
	} {
		after := before
		tt.with(&after)
		if after.Widens(before) != tt.want {
			t.Errorf("%s: %t", tt.name, !tt.want)
		}
	}
	off := before
	off.Disabled = true
	if !before.Widens(off) {
		t.Error("enabling does not widen")
	}
}

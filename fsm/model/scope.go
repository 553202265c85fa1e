package model

import "slices"

// Scope is a permission of a key or user. Every route declares one.
type Scope string

// The scopes. ScopeSubscriptionsManage is the contract's; it includes reading.
const (
	ScopeSubscriptionsManage Scope = "subscriptions:manage"
	ScopeSubscriptionsRead   Scope = "subscriptions:read"
	ScopeSecurityReveal      Scope = "security:reveal"
	ScopeSigningReveal       Scope = "signing:reveal" // from feature level three on
	ScopeEventsWrite         Scope = "events:write"
	ScopeEventsRead          Scope = "events:read"
	ScopeEventsTest          Scope = "events:test"     // from feature level two on
	ScopeEventsConfirm       Scope = "events:confirm"  // from feature level two on
	ScopeEventsResend        Scope = "events:resend"   // from feature level three on
	ScopeEventsErase         Scope = "events:erase"    // from feature level three on
	ScopeAccountsManage      Scope = "accounts:manage" // keys and users of the own account
	ScopeAuditRead           Scope = "audit:read"      // audit log of the own account
	ScopeAdminAccounts       Scope = "admin:accounts"  // every account
	ScopeAdminCustomers      Scope = "admin:customers" // creates accounts and their portal links; from feature level four on
	ScopeAdminEvents         Scope = "admin:events"    // events of every account, with events:write and events:read; from feature level two on
	ScopeAdminCluster        Scope = "admin:cluster"
)

// AllScopes returns every scope, in documentation order.
func AllScopes() []Scope {
	return []Scope{
		ScopeSubscriptionsManage, ScopeSubscriptionsRead, ScopeSecurityReveal, ScopeSigningReveal,
		ScopeEventsWrite, ScopeEventsRead, ScopeEventsTest, ScopeEventsConfirm, ScopeEventsResend, ScopeEventsErase, ScopeAccountsManage, ScopeAuditRead,
		ScopeAdminAccounts, ScopeAdminCustomers, ScopeAdminEvents, ScopeAdminCluster,
	}
}

// Level is the feature level from which on credentials can hold s: below it, Apply
// rejects the scope as unknown.
func (s Scope) Level() uint64 {
	switch s { //nolint:exhaustive // the others are as old as the format
	case ScopeEventsTest, ScopeEventsConfirm, ScopeAdminEvents:
		return LevelTwo
	case ScopeSigningReveal, ScopeEventsResend, ScopeEventsErase:
		return LevelThree
	case ScopeAdminCustomers:
		return LevelFour
	default:
		return 0
	}
}

// ScopesAt returns those of AllScopes that credentials can hold at a feature
// level.
func ScopesAt(level uint64) []Scope {
	return slices.DeleteFunc(AllScopes(), func(s Scope) bool { return s.Level() > level })
}

// Known reports whether s is one of AllScopes.
func (s Scope) Known() bool { return slices.Contains(AllScopes(), s) }

// Allows reports whether a caller that holds have may do what needs s.
// subscriptions:manage includes subscriptions:read, events:write includes
// events:test and events:resend, both include events:confirm, security:reveal includes
// signing:reveal, admin:accounts includes accounts:manage, audit:read, events:erase, admin:customers
// and admin:events.
func (s Scope) Allows(have []Scope) bool {
	if slices.Contains(have, s) {
		return true
	}
	switch s { //nolint:exhaustive // the others are included in none
	case ScopeSubscriptionsRead:
		return slices.Contains(have, ScopeSubscriptionsManage)
	case ScopeSigningReveal:
		return slices.Contains(have, ScopeSecurityReveal)
	case ScopeEventsTest, ScopeEventsResend:
		return slices.Contains(have, ScopeEventsWrite)
	case ScopeEventsConfirm:
		return slices.Contains(have, ScopeSubscriptionsManage) || slices.Contains(have, ScopeEventsWrite)
	case ScopeAccountsManage, ScopeAuditRead, ScopeEventsErase, ScopeAdminCustomers, ScopeAdminEvents:
		return slices.Contains(have, ScopeAdminAccounts)
	default:
		return false
	}
}

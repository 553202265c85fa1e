package model

import (
	"slices"
	"strings"
)

// ScopesElsewhere returns those of a caller's scopes that count in other accounts than
// their own: all with admin:accounts, those about events with admin:events, else none.
func ScopesElsewhere(have []Scope) []Scope {
	switch {
	case ScopeAdminAccounts.Allows(have):
		return have
	case !ScopeAdminEvents.Allows(have):
		return nil
	}
	return slices.DeleteFunc(slices.Clone(have), func(s Scope) bool { return s != ScopeAdminEvents && !strings.HasPrefix(string(s), "events:") })
}

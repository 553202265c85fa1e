package web

import (
	"cmp"
	"strings"

	"example.com/belfry/fsm/model"
)

// Screen declares one page: its address, who may see it and its handlers. Each [Area] lists its
// screens, and sectionsOf gives them their place in the menu.
type Screen struct {
	// Path is the address below Prefix, as a pattern of http.ServeMux: /profiles/{id}.
	Path string
	// File is the file name of the template. It is empty for a screen that only redirects or responds
	// with something other than a page.
	File  string
	Title string
	// Bulk, if set, offers the screen as an action on the selected rows of a list.
	Bulk *BulkItem
	// Scope is the scope that the API requires for the screen, or empty for none. PostScope, if set,
	// replaces it for a POST. A screen that the caller may not see is left out of the menu, and
	// requests for it are rejected.
	Scope, PostScope model.Scope
	// AlsoScope is a second scope that the API requires. Without it the screen is not offered.
	AlsoScope model.Scope
	// OrScope opens the screen in place of Scope. The screen then shows less.
	OrScope model.Scope
	// Public screens answer without a session.
	Public bool
	// Only restricts the screen to the console or to the portal, where no scope does that.
	Only Audience
	// ForOperators keeps the screen out of the portal's menu, palette and shortcuts. Its address still
	// works there.
	ForOperators bool
	// OfWebhook marks a screen below /profiles/ that customers have below /endpoints/. Each audience is
	// redirected from the other's address.
	OfWebhook bool
	// Anytime marks a screen whose POST needs no quorum.
	Anytime bool
	// MaxBody is the size limit of the screen's form, in bytes. Zero means MaxForm.
	MaxBody int64
	// Scripts are further scripts to load, as paths below static.
	Scripts []string

	// Get and Post handle the two methods. At least one must be set.
	Get, Post func(*Visit) (*Answer, error)
}

// IsPage reports whether the screen shows a page or takes a form.
func (s *Screen) IsPage() bool { return s.File != "" || s.Post != nil }

// Patterns returns the screen's addresses as patterns of [http.ServeMux], without a method.
func (s *Screen) Patterns() []string {
	switch {
	case s.OfWebhook:
		return []string{Prefix + s.Path, Prefix + endpointsPath + strings.TrimPrefix(s.Path, profilesPath)}
	case strings.HasSuffix(s.Path, "/"):
		return []string{Prefix + s.Path + "{$}"}
	}
	return []string{Prefix + s.Path}
}

// offered reports whether menu, tabs, palette and shortcuts may lead a caller to the screen.
func (s *Screen) offered(scopes []model.Scope, portal bool) bool {
	if portal {
		return s.Only != Operators && !s.ForOperators && s.Allows(scopes)
	}
	return s.Only != Customers && s.Allows(scopes)
}

func (s *Screen) bodyLimit() int64 { return cmp.Or(s.MaxBody, MaxForm) }

// Allows reports whether a caller with these scopes may see the screen.
func (s *Screen) Allows(scopes []model.Scope) bool {
	need := s.scopeFor(scopes)
	return (need == "" || need.Allows(scopes)) && (s.AlsoScope == "" || s.AlsoScope.Allows(scopes))
}

// scopeFor returns OrScope for a caller who has it, and otherwise Scope.
func (s *Screen) scopeFor(scopes []model.Scope) model.Scope {
	if s.OrScope != "" && s.OrScope.Allows(scopes) {
		return s.OrScope
	}
	return s.Scope
}

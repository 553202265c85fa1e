// Package events has the pages about events: search, one event and its attempts, the live tail, dead
// letters, replays, catch-ups, erasures, test events, and the tools to try matching, expressions
// and signatures.
package events

import (
	"embed"
	"html/template"
	"slices"

	"example.com/belfry/api/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Area returns the screens and templates of this package.
func Area() web.Area {
	return web.Area{
		Screens:   slices.Concat(eventScreens(), erasureScreens()),
		Templates: templates,
		Funcs:     template.FuncMap{"erasable": erasable, "statusWord": statusWord, "eventViews": viewsOf},
	}
}

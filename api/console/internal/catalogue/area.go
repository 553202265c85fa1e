// Package catalogue has the pages of the event catalogue: customers read its event types, and the
// platform declares, imports and archives channels and types.
package catalogue

import (
	"embed"
	"slices"

	"example.com/belfry/api/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Area returns the screens and templates of this package.
func Area() web.Area {
	return web.Area{
		Screens:   slices.Concat(eventTypeScreens(), channelScreens()),
		Templates: templates,
	}
}

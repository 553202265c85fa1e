// Package signing shows and rotates the signing secrets of profiles and accounts. Other areas link to
// its pages with a [Card].
package signing

import (
	"embed"

	"example.com/belfry/api/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Area returns the screens and templates of this package.
func Area() web.Area {
	return web.Area{
		Screens:   signingScreens(),
		Templates: templates,
	}
}

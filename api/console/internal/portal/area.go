// Package portal has the page of a webhook, which the console and the portal share, and the customers'
// list and forms of endpoints, each of which is a profile with its subscriptions. The portal's session,
// addresses and brand are in package web.
package portal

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
		Screens:   slices.Concat(endpointScreens(), webhookScreens()),
		Templates: templates,
	}
}

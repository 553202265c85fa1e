// Package nodes has the operator's pages about the cluster: nodes and their health, leadership
// transfer, draining, removal, state digests and the backup download.
package nodes

import (
	"embed"

	"example.com/belfry/api/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Area returns the screens and templates of this package.
func Area() web.Area {
	return web.Area{
		Screens:   clusterScreens(),
		Templates: templates,
	}
}

// Package areas lists the areas of the console, and serves the command palette (Ctrl K), which
// searches across them for screens, objects and events.
package areas

import (
	"sync"

	"example.com/belfry/api/console/internal/access"
	"example.com/belfry/api/console/internal/catalogue"
	"example.com/belfry/api/console/internal/events"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/nodes"
	"example.com/belfry/api/console/internal/portal"
	"example.com/belfry/api/console/internal/setup"
	"example.com/belfry/api/console/internal/web"
)

// All returns every area. A new area is added here; the order is that of the command palette.
func All() []web.Area {
	return []web.Area{
		web.BaseArea(), health.Area(), portal.Area(), events.Area(), setup.Area(),
		catalogue.Area(), nodes.Area(), access.Area(), paletteArea(),
	}
}

// Pages returns the screens and templates of all areas. They are loaded once per process.
var Pages = sync.OnceValues(func() (*web.Pages, error) { return web.NewPages(All()...) })

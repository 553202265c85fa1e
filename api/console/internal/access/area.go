// Package access has the pages for accounts, quotas, API keys, users, portal links and the audit
// log. It also shows and rotates signing secrets; other areas link to that with a [SigningCard].
package access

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
		Screens:   slices.Concat(accountScreens(), signingScreens(), portalLinkScreens(), quotaScreens(), keyScreens(), userScreens(), auditScreens()),
		Templates: templates,
	}
}

// Package health has the pages that show how delivery is going: the overview, the comparison of
// webhooks, and the health and incidents of one webhook. Other areas use its verdicts,
// statistics and remedies in their own pages.
package health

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
		Screens:   slices.Concat(overviewScreens(), usageScreens(), incidentScreens()),
		Templates: templates,
		Funcs:     template.FuncMap{"failedAttempts": failedAttempts, "errorRate": errorRate, "inAccount": inAccount},
	}
}

// inAccount returns href in the account of a card or row. That is empty for the page's own.
func inAccount(account, href string) string {
	if account == "" {
		return href
	}
	return web.InAccount(account, href)
}

// Package setup has the pages that edit an account's configuration: subscriptions, profiles,
// authentication settings, client certificates, their hierarchy and the platform's defaults. It
// also has the bulk actions of all lists.
package setup

import (
	"embed"
	"html/template"
	"slices"

	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

//go:embed templates
var templates embed.FS

// Area returns the screens and templates of this package.
func Area() web.Area {
	return web.Area{
		Screens: slices.Concat(
			subscriptionScreens(), profileScreens(), securityScreens(), certificateScreens(), renewalScreens(), hierarchyScreens(),
			endpointScreens(), defaultsScreens(), pickerScreens(), proposalScreens(), selectionScreens(),
		),
		Templates: templates,
		Funcs:     template.FuncMap{"laxRegex": model.ResponseRegexWarning, "certificateTrouble": troubleOfCertificate, "webhookURL": web.WebhookURL},
	}
}

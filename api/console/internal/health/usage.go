package health

import (
	"io"
	"net/url"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func usageScreens() []web.Screen {
	return []web.Screen{{Path: "/export/usage", Scope: model.ScopeEventsRead, Get: exportUsage}}
}

// usageLinks returns the links that download the usage of the page's account, or of all accounts.
func usageLinks(all bool) (links []web.ExportLink) {
	for _, o := range []web.Option{{Value: "", Label: "Last 30 days"}, {Value: "last", Label: "Last month"}} {
		q := url.Values{}
		if o.Value != "" {
			q.Set("month", o.Value)
		}
		if all {
			q.Set("all", "true")
		}
		links = append(links, web.ExportLink{Label: o.Label, Href: web.Address(web.At("/export/usage"), q)})
	}
	return links
}

func exportUsage(v *web.Visit) (*web.Answer, error) {
	f := client.UsageFilter{AllAccounts: v.Query("all") == "true"}
	now := v.Now().UTC()
	if v.Query("month") == "last" {
		first := time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC)
		f.From, f.To = first.AddDate(0, -1, 0), first.Add(-format.Day)
	}
	return v.Export("usage", func(form client.ExportForm, w io.Writer) error { return v.API.ExportUsage(v.Ctx(), f, form, w) })
}

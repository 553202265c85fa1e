package events

import (
	"io"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func exportScreens() []web.Screen {
	return []web.Screen{
		{Path: "/export/events", Scope: model.ScopeEventsRead, Get: exportEvents},
		{Path: "/export/dead-letters", Scope: model.ScopeEventsRead, Get: exportDeadLetters},
	}
}

func exportEvents(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(searchNames...)
	filter := eventFilter(v, f)
	if f.Failed() {
		return v.Redirect(web.Address(web.At("/events"), v.Request.URL.Query())), nil
	}
	return v.Export("events", func(form client.ExportForm, w io.Writer) error {
		return v.API.ExportEvents(v.Ctx(), filter, form, "", w)
	})
}

func exportDeadLetters(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(deadNames...)
	filter := deadFilterOf(v, f)
	if f.Failed() {
		return v.Redirect(web.Address(web.At("/dead-letters"), v.Request.URL.Query())), nil
	}
	return v.Export("dead-letters", func(form client.ExportForm, w io.Writer) error {
		return v.API.ExportDeadLetters(v.Ctx(), filter, form, "", w)
	})
}

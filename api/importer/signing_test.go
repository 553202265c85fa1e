package importer

import (
	"testing"

	"example.com/belfry/fsm/model"
)

func TestImport_keepsForms(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		contentType, scheme string
		routing             model.Routing // of the target; release 0.3 has none
		shown, want         any
	}{
		{model.ContentTypeForm, "twilio", model.RoutingAll, nil, "BRACKETS"},
		{model.ContentTypeForm, "github", model.RoutingAll, "JSON", "JSON"},
		{model.ContentTypeForm, "stripe", model.RoutingAll, nil, nil},
		{model.DefaultContentType, "github", model.RoutingAll, nil, nil},
		{model.ContentTypeForm, "twilio", "", nil, nil},
		{model.ContentTypeForm, "twilio", "", "BRACKETS", nil},
		{model.ContentTypeForm, "twilio", "", "REPEATED", "REPEATED"},
	} {
		m := &importer{to: &server{}}
		m.to.me.Routing = c.routing
		wanted := map[string]any{"webhook.contentType": c.contentType, fieldScheme: c.scheme, fieldFormStyle: c.shown}
		m.keepFormStyle(wanted)
		if wanted[fieldFormStyle] != c.want {
			t.Errorf("%+v: got %v", c, wanted[fieldFormStyle])
		}
	}
}

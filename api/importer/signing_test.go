package importer

import (
	"testing"

	"example.com/belfry/fsm/model"
)

func TestImport_keepsForms(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		contentType, scheme string
		shown, want         any
	}{
		{model.ContentTypeForm, "twilio", nil, "BRACKETS"},
		{model.ContentTypeForm, "github", "JSON", "JSON"},
		{model.ContentTypeForm, "stripe", nil, nil},
		{model.DefaultContentType, "github", nil, nil},
	} {
		wanted := map[string]any{"webhook.contentType": c.contentType, fieldScheme: c.scheme, fieldFormStyle: c.shown}
		keepFormStyle(wanted)
		if wanted[fieldFormStyle] != c.want {
			t.Errorf("%+v: got %v", c, wanted[fieldFormStyle])
		}
	}
}

package event

import (
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

func TestDecode_namesOfLevelFour(t *testing.T) {
	t.Parallel()
	own := []model.ChannelSpec{{Name: "INSTAGRAM", Own: true, Events: []model.EventType{{Name: "RCS.PROVIDER_UPDATE"}}}}
	for _, tc := range []struct {
		catalogue                    *model.Catalogue
		channel, name, posted, cloud string
	}{
		{nil, "INSTAGRAM", "DELIVERY", "to INSTAGRAM", "to INSTAGRAM"},
		{nil, "SMS", "PROVIDER_UPDATE", "of this channel", "of this channel"},
		{model.NewCatalogueAt(model.FeatureLevel, own), "INSTAGRAM", "DELIVERY", "of this channel", "of this channel"},
		{model.NewCatalogueAt(model.FeatureLevel, own), "RCS", "PROVIDER_UPDATE", "to RCS", "to INSTAGRAM"},
	} {
		check := func(form Form, body, want string) {
			var got string
			if es, err := Decode([]byte(body), form, Options{Catalogue: tc.catalogue, NewID: func() string { return "made" }}); err != nil {
				got = err.Error()
			} else {
				got = "to " + es[0].Channel
			}
			if !strings.Contains(got, want) {
				t.Errorf("%s: %s, want %s", body, got, want)
			}
		}
		check(FormJSON, `{"channel":"`+tc.channel+`","event":"`+tc.name+`","payload":{}}`, tc.posted)
		check(FormCloudEvent, `{"specversion":"1.0","id":"1","source":"s","type":"`+tc.channel+"."+tc.name+`","data":{}}`, tc.cloud)
	}
}

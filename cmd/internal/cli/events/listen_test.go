package events

import (
	"testing"

	"example.com/belfry/fsm/model"
)

// An empty list covers the event types that are added to a built-in channel while the command runs.
func TestListen_allOfAnExtendedChannel(t *testing.T) {
	t.Parallel()
	l := listener{channels: []string{"SMS"}}
	got, err := l.wanted(model.NewCatalogueAt(model.FeatureLevel, []model.ChannelSpec{{Name: "SMS", Events: []model.EventType{{Name: "OPT_OUT"}}}}))
	if err != nil || len(got) != 1 || len(got[0].Events) != 0 {
		t.Errorf("got %+v, %v", got, err)
	}
}

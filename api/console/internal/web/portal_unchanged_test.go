package web_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/net/html"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// What the API says reaches a customer as it is, except why the service has failed.
func TestPortal_answersUnchanged(t *testing.T) {
	t.Parallel()
	const said = `/console/a: belfry has disabled the profile on this node, href="/console/b"`
	area := web.Area{
		Screens: []web.Screen{{Path: "/events", File: "x.html", Get: func(v *web.Visit) (*web.Answer, error) {
			job, err := v.API.Replay(v.Ctx(), "r")
			return v.Show(job.Reason), err
		}}},
		Templates: fstest.MapFS{"templates/x.html": {Data: []byte(`{{define "content"}}<p data-confirm="{{.V}}">{{.V}}</p>{{end}}`)}},
	}
	for name, tt := range map[string]struct {
		answer any
		times  int
	}{
		"data":    {map[string]string{"reason": said}, 2},
		"refusal": {model.Errorf(model.CodeConflict, "%s", said), 1},
		"failure": {model.Errorf(model.CodeUnavailable, "%s", said), 0},
	} {
		c := serving(t, area, fakeapi.New().AsCustomer().Set("GET /events/1/replays/r", tt.answer))
		body := html.UnescapeString(consoletest.PortalRequest(t, c, "GET", "/events").Body.String())
		if n := strings.Count(body, said); n != tt.times || n == 0 && !strings.Contains(body, "temporarily unavailable") {
			t.Errorf("%s: the text is there %d times, want %d\n%s", name, n, tt.times, body)
		}
	}
}

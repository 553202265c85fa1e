package cluster_test

import (
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

func TestEventGroups(t *testing.T) {
	t.Parallel()
	f := &apitest.FakeEventGroups{}
	h := apitest.New(t, func(o *api.Options) { o.EventGroups, o.Fleet = f, f })
	for _, c := range []struct {
		body   string
		free   int64
		status int
		want   string
	}{
		{`{"count":1}`, 9, 200, `{"count":1,"maxCount":8,"groups":[{"group":"events-0","leader":"n1","changing":false,"pending":3,"deadLetters":0}]}`},
		{`{"count":2}`, 9, 409, "the disk of node n2 is nearly full"},
		{`{}`, 10, 400, "count"},
		{`{"count":0}`, 10, 400, "must be between 1 and 8"},
		{`{"count":9}`, 10, 400, "must be between 1 and 8"},
		{`{"count":8}`, 10, 200, `"events-7"`},
		{`{"count":7}`, 10, 409, "cannot be lowered"},
	} {
		f.Free = c.free
		if got := h.Must(t, http.MethodPut, apitest.EventGroupsPath, apitest.KeyAdmin, c.body, c.status); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s", c.body, got)
		}
	}
	f.Err = model.Errorf(model.CodeUnavailable, "no leader is known")
	h.Must(t, http.MethodPut, apitest.EventGroupsPath, apitest.KeyAdmin, `{"count":8}`, 503)
	h.Must(t, http.MethodGet, apitest.EventGroupsPath, apitest.KeyAdmin, "", 200)
}

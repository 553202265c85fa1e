package rest_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

func TestWarnings_size(t *testing.T) {
	t.Parallel()
	longest := strings.Repeat("x", rest.MaxWarningLength)
	if cut := rest.HeaderText(longest + "x"); rest.HeaderText(longest) != longest || cut != longest[3:]+"..." {
		t.Errorf("cut to %d bytes", len(cut))
	}
	const fitting = 8
	room := rest.MaxWarningBytes - fitting*len("profile : "+model.ResponseRegexWarning("."))
	for _, above := range []int{0, 1} {
		var list []string
		for i := range fitting { // their ids take the room
			list = append(list, fmt.Sprintf(`{"profileId":"%0*d","responseRegex":".",%s}`, (room+above+i)/fitting, i, apitest.Hook))
		}
		res := apitest.New(t).Do(t, apitest.Scenario{Method: http.MethodPut, URL: apitest.ConfigurationPath, Key: apitest.KeyManage, Body: `{"profiles":[` + strings.Join(list, ",") + `]}`})
		if got := res.Header().Values(apitest.HeaderWarning); len(got) != fitting || slices.Contains(got, rest.MoreWarnings) != (above == 1) {
			t.Errorf("%d bytes above the limit: %q", above, got)
		}
	}
}

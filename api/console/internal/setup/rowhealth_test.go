package setup_test

import (
	"regexp"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

func TestLists_healthIsNeverFalselyGreen(t *testing.T) {
	t.Parallel()
	partly := fakeapi.ShopActivity()
	partly.Unreachable = []string{"n2"}
	for want, states := range map[string]any{
		"healthy disabled failing idle":    fakeapi.ShopActivity(),
		"unknown disabled failing unknown": partly,
		"unknown disabled unknown unknown": model.Errorf(model.CodeInternal, "no"),
	} {
		api, _ := fakeapi.WithShop()
		page := consoletest.Get(t, consoletest.New(t, api.Set("GET /events/1/destinations", states)), "/profiles").Body.String()
		var got []string
		for _, m := range regexp.MustCompile(`data-label="Health">.*?</span>(\w+)`).FindAllStringSubmatch(page, -1) {
			got = append(got, m[1])
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%v, want %s", got, want)
		}
	}
}

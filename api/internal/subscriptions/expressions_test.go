package subscriptions_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/dispatch/expr"
)

// storing are the requests that store an expression; the later ones need the first.
func storing(filter, transform string) []apitest.Scenario {
	profile := fmt.Sprintf(`{"profileId":"p","webhook":{"notifyUrl":"https://example.com/hook"},"transform":%q}`, transform)
	subscription := fmt.Sprintf(`"subscriptionId":"s","events":["DELIVERY"],"profile":{"profileId":"p"},"filter":%q`, filter)
	return []apitest.Scenario{
		{Method: http.MethodPost, URL: "/subscriptions/1/profiles", Body: profile},
		{Method: http.MethodPut, URL: "/subscriptions/1/profiles/p", Body: fmt.Sprintf(`{"transform":%q}`, transform)},
		{Method: http.MethodPost, URL: "/subscriptions/1/subscription/SMS", Body: "{" + subscription + "}"},
		{Method: http.MethodPut, URL: "/accounts/1/configuration", Body: `{"profiles":[` + profile + `]}`},
		{Method: http.MethodPut, URL: "/accounts/1/configuration", Body: `{"subscriptions":[{"channel":"SMS",` + subscription + `}]}`},
	}
}

func TestExpressions_extensions(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	for _, sc := range storing(`math.abs(payload.n) > 1`, `payload.transformMap(k, v, v)`) {
		sc.Key = apitest.KeyFull
		if res := h.Do(t, sc); res.Code >= http.StatusMultipleChoices {
			t.Errorf("%s %s: %d %s", sc.Method, sc.URL, res.Code, res.Body)
		}
	}
}

// held keeps a turn for a while.
type held time.Duration

func (h held) Check() error {
	time.Sleep(time.Duration(h))
	return nil
}

func TestExpressions_overTheirShare(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		processors := expr.NewProcessors(1, nil)
		h := apitest.New(t, func(o *api.Options) { o.Processors = processors })
		requests := storing(`payload.n > 1`, `[payload.n]`)
		requests[4] = storing(`payload.n > 2`, `[payload.n]`)[4] // the stored filter is not checked again
		for _, sc := range append(requests, apitest.Scenario{Method: http.MethodPost, URL: apitest.EvaluatePath, Body: `{"filter":"true","transform":"[1]"}`}) {
			go func() {
				work := processors.Begin(t.Context(), apitest.Other, expr.ForPeople)
				work.Check(held(expr.MaxWait + time.Second))
				work.End()
			}()
			synctest.Wait()
			sc.Key = apitest.KeyFull
			if res := h.Do(t, sc); res.Code != http.StatusTooManyRequests || res.Header().Get("Retry-After") == "" || !strings.Contains(res.Body.String(), apitest.Acme) {
				t.Errorf("%s %s: %d %s", sc.Method, sc.URL, res.Code, res.Body)
			}
			time.Sleep(2 * time.Second)
			if res := h.Do(t, sc); res.Code >= http.StatusMultipleChoices && sc.URL != apitest.EvaluatePath { // which has no events here
				t.Errorf("%s %s afterwards: %d %s", sc.Method, sc.URL, res.Code, res.Body)
			}
		}
	})
}

// A filter that an earlier release has stored does not keep its subscription from being edited.
func TestExpressions_storedFilterStays(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	do := func(sc apitest.Scenario) int {
		sc.Key = apitest.KeyFull
		return h.Do(t, sc).Code
	}
	valid, never := storing(`payload.n > 1`, `[1]`), storing(`event.resource`, `[1]`)
	if got := [...]int{do(valid[0]), do(never[2]), do(valid[2])}; got != [...]int{http.StatusCreated, http.StatusBadRequest, http.StatusCreated} {
		t.Fatalf("creating: %v", got)
	}
	at := apitest.JoinPath(apitest.Acme, "SMS", "s")
	stored := h.Config.Subs[at]
	stored.Filter = "event.resource"
	h.Config.Subs[at] = stored
	for filter, want := range map[string]int{"event.resource": http.StatusOK, "event.user": http.StatusBadRequest} {
		body := fmt.Sprintf(`{"name":"new","events":["DELIVERY"],"profile":{"profileId":"p"},"filter":%q}`, filter)
		if got := do(apitest.Scenario{Method: http.MethodPut, URL: "/subscriptions/1/subscription/SMS/s", Body: body}); got != want {
			t.Errorf("%s: %d, want %d", filter, got, want)
		}
	}
}

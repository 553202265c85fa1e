package api

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

// storing are the requests that store an expression; the later ones need the first.
func storing(filter, transform string) []scenario {
	profile := jsonf(`{"profileId":"p","webhook":{"notifyUrl":"https://example.com/hook"},"transform":%q}`, transform)
	subscription := jsonf(`"subscriptionId":"s","events":["DELIVERY"],"profile":{"profileId":"p"},"filter":%q`, filter)
	return []scenario{
		{method: http.MethodPost, url: "/subscriptions/1/profiles", body: profile},
		{method: http.MethodPut, url: "/subscriptions/1/profiles/p", body: jsonf(`{"transform":%q}`, transform)},
		{method: http.MethodPost, url: "/subscriptions/1/subscription/SMS", body: "{" + subscription + "}"},
		{method: http.MethodPut, url: "/accounts/1/configuration", body: `{"profiles":[` + profile + `]}`},
		{method: http.MethodPut, url: "/accounts/1/configuration", body: `{"subscriptions":[{"channel":"SMS",` + subscription + `}]}`},
	}
}

func TestExpressions_featureLevel(t *testing.T) {
	t.Parallel()
	for _, level := range []uint64{model.LevelTwo, model.LevelThree} {
		h := newHarness(t, func(o *Options) { o.FeatureLevel = func() uint64 { return level } })
		extended := storing(`math.abs(payload.n) > 1`, `payload.transformMap(k, v, v)`)
		for i, sc := range storing(`payload.n > 1`, `[payload.n]`) {
			sc.key, extended[i].key = keyFull, keyFull
			if level == model.LevelThree {
				sc = extended[i]
			} else if res := h.do(t, extended[i]); res.Header().Get(headerErrorCode) != string(model.CodeConflict) || !strings.Contains(res.Body.String(), model.NeedsUpgrade) {
				t.Errorf("%s %s with older nodes: %d %s", sc.method, sc.url, res.Code, res.Body)
			}
			if res := h.do(t, sc); res.Code >= http.StatusMultipleChoices {
				t.Errorf("%s %s at level %d: %d %s", sc.method, sc.url, level, res.Code, res.Body)
			}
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
		h := newHarness(t, func(o *Options) { o.Processors = processors })
		for _, sc := range append(storing(`payload.n > 1`, `[payload.n]`), scenario{method: http.MethodPost, url: evaluatePath, body: `{"filter":"true","transform":"[1]"}`}) {
			go func() {
				work := processors.Begin(t.Context(), accOther, expr.ForPeople)
				work.Check(held(expr.MaxWait + time.Second))
				work.End()
			}()
			synctest.Wait()
			sc.key = keyFull
			if res := h.do(t, sc); res.Code != http.StatusTooManyRequests || res.Header().Get("Retry-After") == "" || !strings.Contains(res.Body.String(), accAcme) {
				t.Errorf("%s %s: %d %s", sc.method, sc.url, res.Code, res.Body)
			}
			time.Sleep(2 * time.Second)
			if res := h.do(t, sc); res.Code >= http.StatusMultipleChoices && sc.url != evaluatePath { // which has no events here
				t.Errorf("%s %s afterwards: %d %s", sc.method, sc.url, res.Code, res.Body)
			}
		}
	})
}

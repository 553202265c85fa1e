package subscriptions_test

import (
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// Every operation of the contract: taken, invalid, forbidden, not there, no
// leader. Only the first changes anything.
func TestContract_everyOperation(t *testing.T) {
	t.Parallel()
	for _, op := range apitest.ContractOps() {
		t.Run(op.Method+" "+strings.TrimPrefix(op.Path, apitest.ContractPrefix), func(t *testing.T) {
			t.Parallel()
			h := apitest.ContractHarness(t)
			before := h.Config.Changes()
			refused := func(status int, messageID, field string, sc apitest.Scenario) {
				t.Helper()
				sc.Method = op.Method
				if sc.Key == "" {
					sc.Key = apitest.KeyManage
				}
				sc.Status = status
				e := apitest.ReadContractError(t, sc.On(t, h))
				if e.MessageID != messageID {
					t.Errorf("messageId %q, want %q", e.MessageID, messageID)
				}
				if field != "" && len(e.Errors[field]) != 1 {
					t.Errorf("validationErrors %v do not name %s once", e.Errors, field)
				}
				if field == "" && len(e.Errors) > 0 {
					t.Errorf("validationErrors %v, want none", e.Errors)
				}
			}
			bad := apitest.Scenario{URL: op.URL, Body: op.Bad}
			if op.BadURL != "" {
				bad = apitest.Scenario{URL: op.BadURL, Body: op.Body}
			}
			refused(400, "BAD_REQUEST", op.Field, bad)
			switch {
			case strings.HasPrefix(op.Missing, "{"):
				refused(404, "NOT_FOUND", "", apitest.Scenario{URL: op.URL, Body: op.Missing})
			case op.Missing != "":
				refused(404, "NOT_FOUND", "", apitest.Scenario{URL: op.Missing, Body: op.Body})
			}
			refused(403, "FORBIDDEN", "", apitest.Scenario{URL: op.URL, Body: op.Body, Key: apitest.KeyNone})
			if op.Method != http.MethodGet {
				refused(403, "FORBIDDEN", "", apitest.Scenario{URL: op.URL, Body: op.Body, Key: apitest.KeyRead})
			}
			noLeader := model.Errorf(model.CodeUnavailable, "there is no leader right now")
			h.Config.Fail, h.Cluster.Err = noLeader, noLeader
			refused(503, "SERVICE_UNAVAILABLE", "", apitest.Scenario{
				URL: op.URL, Body: op.Body, Headers: map[string]string{"Retry-After": "1", apitest.HeaderErrorCode: "unavailable", "Location": ""},
			})
			h.Config.Fail, h.Cluster.Err = nil, nil
			if after := h.Config.Changes(); after != before {
				t.Errorf("%d changes by requests that were refused", after-before)
			}
			key := apitest.KeyManage
			if op.Method == http.MethodGet {
				key = apitest.KeyRead // reading is included in managing, not the other way round
			}
			body := apitest.Scenario{Method: op.Method, URL: op.URL, Key: key, Body: op.Body, Status: op.Status, Headers: map[string]string{"Content-Type": "application/json"}}.On(t, h)
			if op.Answer != "" && body != op.Answer {
				t.Errorf("the answer is\n%s\nwant\n%s", body, op.Answer)
			}
			if strings.Contains(h.Log.String(), apitest.Canary) {
				t.Error("a secret is in the log")
			}
		})
	}
}

// The table above has every route of the contract.
func TestContract_tableIsComplete(t *testing.T) {
	t.Parallel()
	covered, ours := map[string]bool{}, 0
	for _, op := range apitest.ContractOps() {
		covered[op.Method+" "+op.Path] = true
		if op.Ours {
			ours++
		}
	}
	n := 0
	for _, r := range apitest.New(t).Router.Routes() {
		if r.Surface != rest.SurfaceContract {
			continue
		}
		n++
		if !covered[r.Method+" "+r.Path] {
			t.Errorf("%s %s has no row", r.Method, r.Path)
		}
	}
	if n -= ours; n != 22 || len(covered)-ours != 22 {
		t.Errorf("%d routes and %d rows beside %d of ours, want 22 of both", n, len(covered)-ours, ours)
	}
}

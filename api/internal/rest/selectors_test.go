package rest_test

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"

	"example.com/belfry/api/internal/apitest"
)

var (
	// selectorName fits the members of a body that select what a request acts on.
	selectorName = regexp.MustCompile(`^(.*Id|filter|from|to|before|search|searches|value|values|cursor|scopes|channel|event)$`)
	// notSelectors are the members that only have such a name.
	notSelectors = regexp.MustCompile(`^(` + strings.Join([]string{
		`(create|update)(Key|User) scopes`,                                            // empty is none
		`update(Account|Key|User) (accountId|keyId)`,                                  // repeat the path
		`(create|update)-(subscription|profile) (filter|.*GroupId|clientCert.*)`,      // stored settings
		`publishEvents (eventId|applicationId|entityId|callsConfigurationId|channel)`, // describe the event
	}, "|") + `)$`)
)

// emptied returns a body once for each way in which one of its selectors can be empty.
func emptied(operation string, body map[string]any, s *openapi3.Schema) (out []map[string]any) {
	properties := maps.Clone(s.Properties)
	for _, part := range slices.Concat(s.AllOf, s.OneOf) {
		if len(properties) == 0 {
			properties = part.Value.Properties
		}
	}
	for name, p := range properties {
		if !selectorName.MatchString(name) || notSelectors.MatchString(operation+" "+name) {
			continue
		}
		values := []any{nil, "", []any{}, []any{""}}
		inner, _ := body[name].(map[string]any)
		if inner != nil {
			for _, changed := range emptied(operation, inner, p.Value) {
				values = append(values, changed)
			}
		}
		for _, v := range values {
			changed := maps.Clone(body)
			changed[name] = v
			out = append(out, changed)
		}
	}
	return out
}

// INV api-empty-selects-nothing, for every change in the API document.
func TestEmptySelectors(t *testing.T) {
	t.Parallel()
	h, samples := apitest.SampleHarness(t), apitest.Samples()
	doc := apitest.Must(apitest.Document())
	tried := 0
	for path, item := range doc.Paths.Map() {
		for method, op := range item.Operations() {
			scope, _ := op.Extensions["x-scope"].(string)
			if method == http.MethodGet || strings.HasPrefix(path, "/auth/") || strings.HasSuffix(scope, ":read") || strings.HasPrefix(op.OperationID, "test") {
				continue // it changes nothing, or its credentials decide
			}
			s := samples[method+" "+path]
			refused := func(url, body string, header http.Header) {
				tried++
				req := httptest.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
				req.Header = http.Header{"Content-Type": {apitest.TypeJSON}, "Authorization": {"App " + apitest.KeyAdmin}, "Belfry-Account": {apitest.Acme}}
				if !strings.HasPrefix(path, "/subscriptions/") && !strings.HasPrefix(path, "/events/") {
					req.Header.Del("Belfry-Account")
				}
				maps.Copy(req.Header, header)
				res := httptest.NewRecorder()
				h.ServeHTTP(res, req)
				if res.Code != http.StatusBadRequest {
					t.Errorf("%s: %s %s %v %s: %d %s", op.OperationID, method, url, header, body, res.Code, res.Body)
				}
			}
			refused(s.URL, s.Body, http.Header{"Belfry-Account": {""}})
			url, _, _ := strings.Cut(s.URL, "?")
			refused(url+"?accountId=", s.Body, nil)
			for _, p := range op.Parameters {
				switch at := slices.Index(strings.Split(path, "/"), "{"+p.Value.Name+"}"); {
				case p.Value.In == "query":
					refused(url+"?"+p.Value.Name+"=", s.Body, nil)
				case at >= 0 && at < strings.Count(path, "/"): // without its last part, a path is another one
					refused(strings.Join(slices.Replace(strings.Split(url, "/"), at, at+1, ""), "/"), s.Body, nil)
				}
			}
			var body map[string]any
			if op.RequestBody == nil || json.Unmarshal([]byte(s.Body), &body) != nil {
				continue
			}
			for _, changed := range emptied(op.OperationID, body, op.RequestBody.Value.Content.Get(apitest.TypeJSON).Schema.Value) {
				refused(s.URL, string(apitest.Must(json.Marshal(changed))), nil)
			}
			if body["accountId"] == nil && !notSelectors.MatchString(op.OperationID+" accountId") {
				body["accountId"] = ""
				refused(s.URL, string(apitest.Must(json.Marshal(body))), nil)
			}
		}
	}
	if tried < 250 {
		t.Errorf("only %d requests were tried", tried)
	}
}

// INV api-empty-selects-nothing: also for a key that reaches no other account, which is not told to get one.
func TestEmptySelectors_ownAccount(t *testing.T) {
	t.Parallel()
	h := apitest.SampleHarness(t)
	req := httptest.NewRequestWithContext(t.Context(), http.MethodDelete, apitest.SubsSMS+"/sub-1", http.NoBody)
	req.Header = http.Header{"Authorization": {"App " + apitest.KeyManage}, "Belfry-Account": {""}}
	res := httptest.NewRecorder()
	h.ServeHTTP(res, req)
	if res.Code != http.StatusBadRequest || !strings.Contains(res.Body.String(), "must not be empty") {
		t.Errorf("%d %s", res.Code, res.Body)
	}
}

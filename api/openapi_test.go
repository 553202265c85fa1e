package api_test

import (
	"encoding/json"
	"html"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// The document's channels and events are those of the catalogue, both ways.
func TestDocument_catalogue(t *testing.T) {
	t.Parallel()
	type channel struct {
		Formats bool     `json:"formats"`
		Events  []string `json:"events"`
	}
	var names []string
	events, want, got := map[string]bool{}, map[string]channel{}, map[string]channel{}
	for _, c := range model.Channels() {
		names = append(names, c.Name)
		want[c.Name] = channel{c.FormatAware, c.Events}
		for _, e := range c.Events {
			events[e] = true
		}
	}
	list := apitest.SchemaOf(t, "EventName")
	if err := json.Unmarshal(apitest.Must(json.Marshal(list.Extensions["x-channels"])), &got); err != nil {
		t.Fatal(err)
	}
	for what, d := range map[string]string{
		"channels":          cmp.Diff(names, apitest.EnumOf(apitest.SchemaOf(t, "Channel"))),
		"events":            cmp.Diff(slices.Sorted(maps.Keys(events)), apitest.EnumOf(list)),
		"events by channel": cmp.Diff(want, got),
	} {
		if d != "" {
			t.Errorf("%s (-catalogue +document):\n%s", what, d)
		}
	}
}

// The numbers of the document are the limits of the code.
func TestDocument_limits(t *testing.T) {
	t.Parallel()
	for _, schema := range []string{"ProfileCreate", "ProfileUpdate"} {
		props := apitest.SchemaOf(t, schema).Properties
		for name, want := range map[string][2]int{
			"maxBucketSize": {model.MinMaxBucketSize, model.MaxMaxBucketSize}, "windowSize": {model.MinWindowSize, model.MaxWindowSize},
			"connectTimeout": {model.MinConnectTimeoutMs, model.MaxConnectTimeoutMs}, "readTimeout": {model.MinReadTimeoutMs, model.MaxReadTimeoutMs},
			"rateLimit": {model.MinRateLimit, model.MaxRateLimit},
		} {
			if p := props[name].Value; p.Min == nil || p.Max == nil || int(*p.Min) != want[0] || int(*p.Max) != want[1] {
				t.Errorf("%s.%s is not between %v", schema, name, want)
			}
		}
		if got := *props["headers"].Value.MaxProps; got != model.MaxHeaders {
			t.Errorf("%s.headers: %d, want %d", schema, got, model.MaxHeaders)
		}
	}
	for path, want := range map[string]int{
		"Webhook.notifyUrl": model.MaxURLLength, "Credentials.tokenUrl": model.MaxTokenURL, "Credentials.refreshToken": model.MaxRefreshToken, "ProfileCreate.responseRegex": model.MaxRegexLength,
		"ConnectionTest.webhookUrl": model.MaxURLLength, "Credentials.password": model.MaxTextLength, "Criterion.applicationId": model.MaxTextLength,
	} {
		schema, name, _ := strings.Cut(path, ".")
		if p := apitest.SchemaOf(t, schema).Properties[name].Value; p.MaxLength == nil || int(*p.MaxLength) != want {
			t.Errorf("%s: maxLength is not %d", path, want)
		}
	}
	for name, want := range map[string]int{"Criteria": model.MaxListItems, "Resources": model.MaxListItems, "Users": model.MaxListItems, "Events": model.MaxListItems, "FilterValues": rest.MaxFilterValues} {
		if s := apitest.SchemaOf(t, name); s.MaxItems == nil || int(*s.MaxItems) != want {
			t.Errorf("%s: maxItems is not %d", name, want)
		}
	}
	if got := *apitest.SchemaOf(t, "Id").MaxLength; got != model.MaxIDLength {
		t.Errorf("Id: %d, want %d", got, model.MaxIDLength)
	}
}

// Each operation names the scope of its row, its certificate rate and the
// answers that the chain in front of it can give.
func TestDocument_operations(t *testing.T) {
	t.Parallel()
	doc, err := apitest.Document()
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range apitest.New(t).Router.Routes() {
		op := doc.Paths.Find(r.Path).GetOperation(r.Method)
		what := r.Method + " " + r.Path
		scope, _ := op.Extensions["x-scope"].(string)
		want := string(r.Scope)
		if r.Scope == rest.ScopePublic || r.Scope == rest.ScopeCaller {
			want = ""
		}
		if public := op.Security != nil && len(*op.Security) == 0; scope != want || public != (r.Scope == rest.ScopePublic) {
			t.Errorf("%s: x-scope %q and public %v, the table has %s", what, scope, public, r.Scope)
		}
		if _, limited := op.Extensions["x-rate-limit"]; limited != r.Certificates {
			t.Errorf("%s: x-rate-limit is there: %v, want %v", what, limited, r.Certificates)
		}
		codes := []int{500}
		if r.Scope != rest.ScopePublic {
			codes = append(codes, 400, 401, 429)
		}
		if r.Scope.Known() {
			codes = append(codes, 403)
		}
		if r.Surface == rest.SurfaceContract {
			codes = append(codes, 400, 404)
		}
		if r.Surface == rest.SurfaceContract || r.Linearize {
			codes = append(codes, 503)
		}
		for _, c := range codes {
			if op.Responses.Status(c) == nil {
				t.Errorf("%s lacks the answer %d", what, c)
			}
		}
		if takes := op.Parameters.GetByInAndName("query", "consistency") != nil; takes != r.Linearize {
			t.Errorf("%s documents consistency: %v, the table reads: %v", what, takes, r.Linearize)
		}
		// An operation's first query parameter changes its function in generated clients, so existing operations say it in words.
		if takes := op.Parameters.GetByInAndName("query", rest.ParamAccount) != nil || strings.Contains(op.Description, "?accountId="); takes != (r.Account == rest.ByQuery || r.Account == rest.ByEvent) {
			t.Errorf("%s documents the parameter accountId: %v, unlike the table", what, takes)
		}
		for _, p := range op.Parameters {
			if name := p.Value.Name; r.Changes() && p.Value.In == "query" && name != rest.ParamAccount && name != rest.ParamConsistency && !slices.Contains(r.Params, name) {
				t.Errorf("%s lacks %s in its params, so that other spellings of it are ignored", what, name)
			}
		}
		if op.Summary == "" || len(op.Tags) != 1 {
			t.Errorf("%s lacks a summary or a tag", what)
		}
	}
}

// The examples of the document are taken by the server.
func TestDocument_examplesWork(t *testing.T) {
	t.Parallel()
	doc, err := apitest.Document()
	if err != nil {
		t.Fatal(err)
	}
	h := apitest.New(t)
	send := func(method, path, url string, names ...string) {
		t.Helper()
		examples := doc.Paths.Find(path).GetOperation(method).RequestBody.Value.Content.Get(apitest.TypeJSON).Examples
		if len(examples) != len(names) {
			t.Errorf("%s %s has %d examples, of which %d are tried", method, path, len(examples), len(names))
		}
		status := map[string]int{"POST": 201, "PUT": 200}[method]
		for _, name := range names {
			h.Must(t, method, url, apitest.KeyManage, string(apitest.Must(json.Marshal(examples[name].Value.Value))), status)
		}
	}
	const chain = apitest.ContractPrefix + "/subscription/{channel}"
	send("POST", chain, apitest.SubsSMS, "everything", "reuse")
	send("POST", apitest.Security, apitest.Security, "basic", "oauth", "custom", "hmac")
	send("POST", apitest.Profiles, apitest.Profiles, "plain", "knobs")
	send("PUT", apitest.Profiles+"/{profileId}", apitest.Profiles+"/shop-hook", "url", "clear")
	send("PUT", apitest.Security+"/{authId}", apitest.Security+"/shop-hmac", "secret")
	send("PUT", chain+"/{subscriptionId}", apitest.SubsSMS+"/shop-sms", "switch")
}

// The page shows every operation of the document with its answers in words.
func TestDocsPage_everyOperation(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	page := apitest.Scenario{Method: "GET", URL: "/docs", Status: 200, HasNot: []string{"<td></td>", "<p></p>", "<code></code>"}}.On(t, h)
	doc, err := apitest.Document()
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	for p, item := range doc.Paths.Map() {
		for m, op := range item.Operations() {
			n++
			for _, want := range []string{`<article id="` + op.OperationID + `">`, `href="#` + op.OperationID + `"`, `<b>` + m + `</b> ` + p + `<`, "<p>" + html.EscapeString(op.Summary) + "</p>"} {
				if !strings.Contains(strings.ReplaceAll(page, "&#39;", "'"), strings.ReplaceAll(want, "&#39;", "'")) {
					t.Errorf("the page lacks %s", want)
				}
			}
		}
	}
	if got := strings.Count(page, "<article"); got != n || n != len(h.Router.Routes()) {
		t.Errorf("%d operations on the page, %d in the document, %d in the table", got, n, len(h.Router.Routes()))
	}
	if strings.Contains(page, "Problem4") || strings.Contains(page, "Contract4") {
		t.Error("answers are named by their key in the document")
	}
	if len(page) > 1<<20 {
		t.Error("the page has " + strconv.Itoa(len(page)) + " bytes")
	}
}

package apitest

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
	"github.com/getkin/kin-openapi/routers/gorillamux"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/rest"
)

// Document is openapi.yaml, loaded and validated once.
var Document = sync.OnceValues(func() (*openapi3.T, error) {
	doc, err := openapi3.NewLoader().LoadFromData(api.OpenAPI())
	if err != nil {
		return nil, err
	}
	return doc, doc.Validate(context.Background())
})

// closeAnswers has the document allow no members in answers but those it names: tests
// find what is missing there. Clients must not be told so, or they would refuse the
// answers of later versions.
func closeAnswers(doc *openapi3.T) {
	sent := map[*openapi3.Schema]bool{} // by clients: as they are
	var walk func(*openapi3.SchemaRef, bool)
	walk = func(ref *openapi3.SchemaRef, closes bool) {
		if ref == nil || ref.Value == nil || sent[ref.Value] {
			return
		}
		s := ref.Value
		if !closes {
			sent[s] = true
		} else if len(s.Properties) > 0 && s.AdditionalProperties.Schema == nil {
			s.AdditionalProperties.Has = new(bool)
		}
		for _, p := range s.Properties {
			walk(p, closes)
		}
		for _, p := range slices.Concat(s.AllOf, s.AnyOf, s.OneOf, openapi3.SchemaRefs{s.Items, s.AdditionalProperties.Schema}) {
			walk(p, closes)
		}
	}
	for _, closes := range []bool{false, true} {
		for _, item := range doc.Paths.Map() {
			for _, op := range item.Operations() {
				if !closes && op.RequestBody != nil {
					for _, m := range op.RequestBody.Value.Content {
						walk(m.Schema, closes)
					}
				}
				for _, r := range op.Responses.Map() {
					for _, m := range r.Value.Content {
						if closes {
							walk(m.Schema, closes)
						}
					}
				}
			}
		}
	}
}

var (
	documentRouter = routerOf(Document)
	openedRouter   = routerOf(func() (*openapi3.T, error) { return openapi3.NewLoader().LoadFromData(api.OpenAPIWithOwnNames()) })
	decodesNDJSON  = sync.OnceFunc(func() { openapi3filter.RegisterBodyDecoder(TypeNDJSON, openapi3filter.FileBodyDecoder) })
)

func routerOf(load func() (*openapi3.T, error)) func() (routers.Router, error) {
	return sync.OnceValues(func() (routers.Router, error) {
		doc, err := load()
		if err != nil {
			return nil, err
		}
		closeAnswers(doc)
		decodesNDJSON()
		return gorillamux.NewRouter(doc)
	})
}

// checkAgainstDocument validates one exchange. A request that was answered
// with 2xx must be valid; every answer on a known path must be.
func (h *Harness) checkAgainstDocument(t *testing.T, req *http.Request, body []byte, res *httptest.ResponseRecorder, offSpec bool) {
	t.Helper()
	served := documentRouter
	if h.Options.Catalogue() != nil {
		served = openedRouter
	}
	router, err := served()
	if err != nil {
		t.Fatalf("openapi.yaml: %v", err)
	}
	if rest, ok := strings.CutPrefix(req.URL.Path, ContractAlias); ok {
		req = req.Clone(req.Context())
		req.URL.Path = ContractPrefix + rest
	}
	head := req.Method == http.MethodHead
	if head {
		req = req.Clone(req.Context())
		req.Method = http.MethodGet
		if res.Body.Len() > 0 {
			t.Errorf("HEAD %s answers with a body", req.URL)
		}
	}
	route, params, err := router.FindRoute(req)
	if err != nil {
		if res.Code != http.StatusNotFound && res.Code != http.StatusMethodNotAllowed {
			t.Errorf("%s %s answered %d but is not in openapi.yaml: %v", req.Method, req.URL.Path, res.Code, err)
		}
		return
	}
	req.Body = io.NopCloser(bytes.NewReader(body))
	in := &openapi3filter.RequestValidationInput{
		Request: req, PathParams: params, Route: route,
		Options: &openapi3filter.Options{AuthenticationFunc: openapi3filter.NoopAuthenticationFunc, IncludeResponseStatus: true, SkipSettingDefaults: true},
	}
	if res.Code < 400 && !offSpec {
		if err := openapi3filter.ValidateRequest(req.Context(), in); err != nil {
			t.Errorf("%s %s was taken but breaks openapi.yaml: %v", req.Method, req.URL, err)
		}
	}
	out := &openapi3filter.ResponseValidationInput{RequestValidationInput: in, Status: res.Code, Header: res.Header(), Options: in.Options}
	if strings.HasPrefix(res.Header().Get("Content-Type"), TypeXML) || strings.HasPrefix(res.Header().Get("Content-Type"), "text/") ||
		strings.HasPrefix(res.Header().Get("Content-Type"), string(rest.FormNDJSON)) || head {
		o := *in.Options
		o.ExcludeResponseBody = true
		out.Options = &o
	}
	out.SetBodyBytes(res.Body.Bytes())
	if err := openapi3filter.ValidateResponse(req.Context(), out); err != nil {
		t.Errorf("the answer %d to %s %s breaks openapi.yaml: %v\n%s", res.Code, req.Method, req.URL, err, res.Body)
	}
}

// SchemaOf is a named schema of the document.
func SchemaOf(t *testing.T, name string) *openapi3.Schema {
	t.Helper()
	doc, err := Document()
	if err != nil {
		t.Fatal(err)
	}
	ref := doc.Components.Schemas[name]
	if ref == nil {
		t.Fatalf("openapi.yaml has no schema %s", name)
	}
	return ref.Value
}

// EnumOf lists the values that a schema allows.
func EnumOf(s *openapi3.Schema) []string {
	out := make([]string, len(s.Enum))
	for i, v := range s.Enum {
		out[i], _ = v.(string)
	}
	return out
}

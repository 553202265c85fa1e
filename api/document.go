package api

import (
	"cmp"
	_ "embed"
	"fmt"
	"net/http"
	"regexp"
	"sync"

	"example.com/belfry/api/configfile"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

//go:embed openapi.yaml
var openAPI []byte

// OpenAPI returns the OpenAPI document of all surfaces, as YAML. The caller
// must not change it.
func OpenAPI() []byte { return openAPI }

// OpenAPIWithOwnNames returns the document that a node serves once a channel has been declared. The
// caller must not change it.
func OpenAPIWithOwnNames() []byte { return openedAPI() }

// openedAPI is the document for a cluster with a catalogue of its own: its lists of channels and
// events admit other names, and an event needs no channel. The embedded one keeps them closed,
// because generated code has types and constants for them. This one names nothing that is declared,
// since it is public.
var openedAPI = sync.OnceValue(func() []byte {
	b := builtInNames.ReplaceAll(openAPI, []byte("x-extensible-enum$1"))
	b = builtInChannel.ReplaceAll(b, []byte("required: [$1"))
	return builtInItems.ReplaceAll(b, fmt.Appendf(nil, "maxItems: %d", model.MaxListItems+model.MaxChannelEvents))
})

var (
	builtInNames   = regexp.MustCompile(`enum(: \[.*) # built-in names`)
	builtInItems   = regexp.MustCompile(`maxItems: \d+ # built-in names`)
	builtInChannel = regexp.MustCompile(`required: \[channel, (.*) # built-in names`)
)

var configurationSchema = sync.OnceValues(func() ([]byte, error) { return configfile.Schema(openedAPI()) })

// ConfigurationSchema returns the JSON schema of configuration files. The caller must
// not change it.
func ConfigurationSchema() ([]byte, error) { return configurationSchema() }

// documentRoute serves a public document. read may add headers.
func documentRoute(path, media string, read func(*rest.Request) ([]byte, error)) rest.Route {
	return rest.Route{Method: http.MethodGet, Path: path, Scope: rest.ScopePublic, Quiet: true, Handle: func(r *rest.Request) error {
		b, err := read(r)
		if err != nil {
			return err
		}
		r.Header().Set("Cache-Control", "no-cache")
		r.Write(http.StatusOK, media, b)
		return nil
	}}
}

func documentRoutes() []rest.Route {
	return []rest.Route{
		documentRoute("/openapi.yaml", "application/yaml", func(r *rest.Request) ([]byte, error) {
			if !r.Catalogue().Undeclared() {
				return openedAPI(), nil
			}
			return openAPI, nil
		}),
		documentRoute("/configuration.schema.json", "application/schema+json", func(*rest.Request) ([]byte, error) { return ConfigurationSchema() }),
	}
}

// docsRoutes serves the home page and /docs, rendered from table at the first request.
func docsRoutes(table func() []rest.Route, version string) []rest.Route {
	render := sync.OnceValues(func() (*docPages, error) {
		var routes []docRoute
		for _, r := range table() {
			scope := map[model.Scope]string{rest.ScopePublic: "none needed", rest.ScopeCaller: "any valid credentials"}[r.Scope]
			if r.ForCustomers {
				scope = string(r.Scope + " or " + model.ScopeAdminCustomers)
			}
			routes = append(routes, docRoute{Method: r.Method, Path: r.Path, Scope: cmp.Or(scope, string(r.Scope)), Public: r.Scope == rest.ScopePublic})
		}
		return renderDocs(openAPI, routes, version)
	})
	page := func(path string, body func(*docPages) []byte) rest.Route {
		return documentRoute(path, "text/html; charset=utf-8", func(r *rest.Request) ([]byte, error) {
			pages, err := render()
			if err != nil {
				return nil, err
			}
			r.Header().Set("Content-Security-Policy", pages.Policy)
			r.Header().Set("Referrer-Policy", "no-referrer")
			return body(pages), nil
		})
	}
	return []rest.Route{page("/", func(p *docPages) []byte { return p.Home }), page("/docs", func(p *docPages) []byte { return p.Docs })}
}

package api

import (
	"cmp"
	_ "embed"
	"fmt"
	"net/http"
	"regexp"
	"sync"

	"example.com/belfry/api/configfile"
	"example.com/belfry/api/internal/apidocs"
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
func documentRoute(path, media string, read func(*request) ([]byte, error)) route {
	return route{method: http.MethodGet, path: path, scope: scopePublic, quiet: true, handle: func(r *request) error {
		b, err := read(r)
		if err != nil {
			return err
		}
		r.header().Set("Cache-Control", "no-cache")
		r.write(http.StatusOK, media, b)
		return nil
	}}
}

func documentRoutes() []route {
	return []route{
		documentRoute("/openapi.yaml", "application/yaml", func(r *request) ([]byte, error) {
			if !r.catalogue().Undeclared() {
				return openedAPI(), nil
			}
			return openAPI, nil
		}),
		documentRoute("/configuration.schema.json", "application/schema+json", func(*request) ([]byte, error) { return ConfigurationSchema() }),
	}
}

// docsRoutes serves the home page and /docs, rendered from table at the first request.
func docsRoutes(table func() []route, version string) []route {
	render := sync.OnceValues(func() (*apidocs.Pages, error) {
		var routes []apidocs.Route
		for _, r := range table() {
			scope := map[model.Scope]string{scopePublic: "none needed", scopeCaller: "any valid credentials"}[r.scope]
			if r.forCustomers {
				scope = string(r.scope + " or " + model.ScopeAdminCustomers)
			}
			routes = append(routes, apidocs.Route{Method: r.method, Path: r.path, Scope: cmp.Or(scope, string(r.scope)), Public: r.scope == scopePublic})
		}
		return apidocs.Render(openAPI, routes, version)
	})
	page := func(path string, body func(*apidocs.Pages) []byte) route {
		return documentRoute(path, "text/html; charset=utf-8", func(r *request) ([]byte, error) {
			pages, err := render()
			if err != nil {
				return nil, err
			}
			r.header().Set("Content-Security-Policy", pages.Policy)
			r.header().Set("Referrer-Policy", "no-referrer")
			return body(pages), nil
		})
	}
	return []route{page("/", func(p *apidocs.Pages) []byte { return p.Home }), page("/docs", func(p *apidocs.Pages) []byte { return p.Docs })}
}

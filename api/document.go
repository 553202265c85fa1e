package api

import (
	"cmp"
	_ "embed"
	"net/http"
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

var configurationSchema = sync.OnceValues(func() ([]byte, error) { return configfile.Schema(openAPI) })

// ConfigurationSchema returns the JSON schema of configuration files. The caller must
// not change it.
func ConfigurationSchema() ([]byte, error) { return configurationSchema() }

func documentRoutes() []route {
	file := func(path, media string, read func() ([]byte, error)) route {
		return route{method: http.MethodGet, path: path, scope: scopePublic, quiet: true, handle: func(r *request) error {
			b, err := read()
			if err != nil {
				return err
			}
			r.header().Set("Cache-Control", "no-cache")
			r.write(http.StatusOK, media, b)
			return nil
		}}
	}
	return []route{file("/openapi.yaml", "application/yaml", func() ([]byte, error) { return openAPI, nil }), file("/configuration.schema.json", "application/schema+json", ConfigurationSchema)}
}

// docsRoutes serves the home page and /docs, rendered from table at the first request.
func docsRoutes(table *[]route, version string) []route {
	render := sync.OnceValues(func() (*apidocs.Pages, error) {
		var routes []apidocs.Route
		for _, r := range *table {
			scope := map[model.Scope]string{scopePublic: "none needed", scopeCaller: "any valid credentials"}[r.scope]
			routes = append(routes, apidocs.Route{Method: r.method, Path: r.path, Scope: cmp.Or(scope, string(r.scope)), Public: r.scope == scopePublic})
		}
		return apidocs.Render(openAPI, routes, version)
	})
	page := func(path string, body func(*apidocs.Pages) []byte) route {
		return route{method: http.MethodGet, path: path, scope: scopePublic, quiet: true, handle: func(r *request) error {
			pages, err := render()
			if err != nil {
				return err
			}
			h := r.header()
			h.Set("Content-Security-Policy", pages.Policy)
			h.Set("Referrer-Policy", "no-referrer")
			h.Set("Cache-Control", "no-cache")
			r.write(http.StatusOK, "text/html; charset=utf-8", body(pages))
			return nil
		}}
	}
	return []route{page("/", func(p *apidocs.Pages) []byte { return p.Home }), page("/docs", func(p *apidocs.Pages) []byte { return p.Docs })}
}

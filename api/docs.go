package api

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

//go:embed docs.html
var docsHTML string

//go:embed docs.css
var docsCSS string

// docPages are the rendered pages. They contain nothing from a request, so they can be cached.
type docPages struct {
	Docs, Home []byte
	Policy     string // Content-Security-Policy
}

// docRoute is an operation that the server has.
type docRoute struct {
	Method, Path string
	Scope        string // as shown on the page
	Public       bool   // needs no credentials
}

// The parts of the OpenAPI document that the page shows.
type (
	docFile struct {
		Info struct {
			Title       string `yaml:"title"`
			Description string `yaml:"description"`
		} `yaml:"info"`
		Tags  []docTag                     `yaml:"tags"`
		Paths map[string]map[string]docRaw `yaml:"paths"`
		Parts struct {
			Parameters map[string]docParam  `yaml:"parameters"`
			Bodies     map[string]docBody   `yaml:"requestBodies"`
			Responses  map[string]docResp   `yaml:"responses"`
			Schemas    map[string]docSchema `yaml:"schemas"`
		} `yaml:"components"`
	}
	docTag struct {
		Name        string `yaml:"name"`
		Description string `yaml:"description"`
	}
	docRaw struct {
		OperationID string     `yaml:"operationId"`
		Summary     string     `yaml:"summary"`
		Description string     `yaml:"description"`
		Tags        []string   `yaml:"tags"`
		Parameters  []docParam `yaml:"parameters"`
		Body        docBody    `yaml:"requestBody"`
		// Responses by status.
		Responses map[string]docResp `yaml:"responses"`
	}
	docResp struct {
		Ref         string              `yaml:"$ref"`
		Description string              `yaml:"description"`
		Content     map[string]docMedia `yaml:"content"`
	}
	docParam struct {
		Ref         string    `yaml:"$ref"`
		Name        string    `yaml:"name"`
		In          string    `yaml:"in"`
		Required    bool      `yaml:"required"`
		Description string    `yaml:"description"`
		Example     yaml.Node `yaml:"example"`
		Schema      docSchema `yaml:"schema"`
		// Row shows the schema.
		Row docRow `yaml:"-"`
	}
	docBody struct {
		Ref     string              `yaml:"$ref"`
		Content map[string]docMedia `yaml:"content"`
	}
)

// What the template gets.
type (
	docPage struct {
		Title, Version, Description string
		Style                       template.CSS
		Home                        bool
		Groups                      []docGroup
		Types                       []docType
		Links                       []docLink
	}
	docLink  struct{ Href, Text string }
	docGroup struct {
		Name, ID, Description string
		Operations            []docOperation
	}
	docOperation struct {
		ID, Method, Path, Summary, Description string
		Scope                                  string
		Parameters                             []docParam
		Bodies                                 []docForm
		Statuses                               []docStatus
		Examples                               []docExample
	}
	// docForm is a body in one media type.
	docForm struct {
		Media   string
		Rows    []docRow
		Example string
	}
	docStatus struct {
		Code, Text string
		Bodies     []docForm // of successes
	}
)

// renderDocs renders the home page and /docs from the OpenAPI document. Operations appear in the order of table.
func renderDocs(openAPI []byte, table []docRoute, version string) (*docPages, error) {
	var file docFile
	if err := yaml.Unmarshal(openAPI, &file); err != nil {
		return nil, fmt.Errorf("openapi.yaml: %w", err)
	}
	tpl, err := template.New("docs").Parse(docsHTML)
	if err != nil {
		return nil, fmt.Errorf("docs.html: %w", err)
	}
	types := &docTypes{schemas: file.Parts.Schemas}
	p := docPage{
		Title: file.Info.Title, Version: version, Description: file.Info.Description, Style: template.CSS(docsCSS), //nolint:gosec // our own embedded file
		Groups: docGroups(&file, types, table),
		Links: []docLink{
			{"/console/", "Console"}, {"/docs", "API reference"}, {"/openapi.yaml", "OpenAPI document"}, {"/readyz?verbose", "Readiness"}, {"/metrics", "Metrics"},
		},
	}
	p.Types = types.all()
	sum := sha256.Sum256([]byte(docsCSS))
	out := &docPages{Policy: "default-src 'none'; style-src 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) +
		"'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"}
	for home, page := range map[bool]*[]byte{true: &out.Home, false: &out.Docs} {
		p.Home = home
		var b bytes.Buffer
		if err := tpl.Execute(&b, p); err != nil {
			return nil, fmt.Errorf("docs.html: %w", err)
		}
		*page = b.Bytes()
	}
	return out, nil
}

// docGroups sorts the operations under their first tag. Tests compare table and document.
func docGroups(file *docFile, types *docTypes, table []docRoute) (out []docGroup) {
	for _, tag := range file.Tags {
		g := docGroup{Name: tag.Name, ID: strings.ReplaceAll(strings.ToLower(tag.Name), " ", "-"), Description: tag.Description}
		for _, r := range table {
			if op := file.Paths[r.Path][strings.ToLower(r.Method)]; len(op.Tags) > 0 && op.Tags[0] == tag.Name {
				g.Operations = append(g.Operations, docOperationOf(file, types, &r, op))
			}
		}
		out = append(out, g)
	}
	return out
}

func docOperationOf(file *docFile, types *docTypes, r *docRoute, op docRaw) docOperation {
	out := docOperation{
		ID: op.OperationID, Method: r.Method, Path: r.Path, Summary: op.Summary, Description: op.Description, Scope: r.Scope,
	}
	for _, p := range op.Parameters {
		if name, ok := strings.CutPrefix(p.Ref, "#/components/parameters/"); ok {
			p = file.Parts.Parameters[name]
		}
		if p.Name != "" {
			p.Row = types.row(p.Name, p.Schema)
			out.Parameters = append(out.Parameters, p)
		}
	}
	body := op.Body
	if name, ok := strings.CutPrefix(body.Ref, "#/components/requestBodies/"); ok {
		body = file.Parts.Bodies[name]
	}
	out.Bodies = docForms(types, body)
	for code, resp := range op.Responses {
		if name, ok := strings.CutPrefix(resp.Ref, "#/components/responses/"); ok {
			resp = file.Parts.Responses[name]
		}
		status := docStatus{Code: code, Text: resp.Description}
		if code < "300" {
			status.Bodies = docForms(types, docBody{Content: resp.Content})
		}
		out.Statuses = append(out.Statuses, status)
	}
	slices.SortFunc(out.Statuses, func(a, b docStatus) int { return cmp.Compare(a.Code, b.Code) })
	out.Examples = curls(r, out.Parameters, body)
	return out
}

// forms are the media types of a body, JSON first.
func (b docBody) forms() []string {
	return slices.SortedFunc(maps.Keys(b.Content), func(x, y string) int {
		if (x == "application/json") != (y == "application/json") {
			return map[bool]int{true: -1, false: 1}[x == "application/json"]
		}
		return cmp.Compare(x, y)
	})
}

func docForms(types *docTypes, body docBody) []docForm {
	var out []docForm
	for _, media := range body.forms() {
		m := body.Content[media]
		f := docForm{Media: media}
		if m.Schema.Format != "binary" {
			f.Rows = types.rows(m.Schema)
		}
		if all := m.all(); len(all) > 0 {
			f.Example = jsonOf(&all[0].Value.Value)
		}
		out = append(out, f)
	}
	return out
}

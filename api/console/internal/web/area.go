package web

import (
	"embed"
	"fmt"
	"html/template"
	"io/fs"
	"path"
	"slices"
	"sync"
)

// Area is a part of the console: its screens and their templates.
type Area struct {
	Screens []Screen
	// Templates holds templates/*.html, the pages, each of which defines "content", and
	// templates/parts/*.html, whose definitions every page of every area can use. File names are
	// unique among all areas. It is nil for an area without templates.
	Templates fs.FS
	// Funcs are added to the functions that templates can call.
	Funcs template.FuncMap
}

//go:embed templates
var templateFiles embed.FS

// BaseArea returns the kit's own area: the layout, the form fields, and the screens that belong to the
// session (sign-in, the portal's door, password, display settings and the status line).
func BaseArea() Area {
	return Area{Screens: slices.Concat(sessionScreens(), ssoScreens(), passwordScreens(), portalScreens(), stateScreens()), Templates: templateFiles}
}

// Pages are the screens, templates and static files of all areas. Servers can share them.
//
// Each page has its own copy of the layout and the parts, made when the page is first shown. All
// copies together take 15 MiB, and a node that only serves the API needs none.
type Pages struct {
	screens []Screen
	assets  *assets
	byFile  map[string]func() (*template.Template, error)
	// ofPortal has the same templates with inPortal returning true, so that a part can tell that it is
	// in the portal without having the Page.
	ofPortal map[string]func() (*template.Template, error)
}

// NewPages joins areas. It fails if a part does not parse or two templates have the same file name.
func NewPages(areas ...Area) (*Pages, error) {
	a, err := loadAssets()
	if err != nil {
		return nil, err
	}
	p := &Pages{assets: a, byFile: map[string]func() (*template.Template, error){}, ofPortal: map[string]func() (*template.Template, error){}}
	base := template.New("").Funcs(funcs(a)).Funcs(audienceFuncs(false)).Option("missingkey=error")
	for _, area := range areas {
		p.screens = append(p.screens, area.Screens...)
		base.Funcs(area.Funcs)
	}
	seen := map[string]bool{}
	for _, area := range areas {
		for _, name := range area.templates() {
			file := path.Base(name)
			if seen[file] {
				return nil, fmt.Errorf("console: two templates are named %s: rename one", file)
			}
			seen[file] = true
			if path.Dir(name) == "templates" {
				p.byFile[file], p.ofPortal[file] = area.lazy(base, name, false), area.lazy(base, name, true)
			} else if err := area.parse(base, name); err != nil {
				return nil, err
			}
		}
	}
	return p, nil
}

// templates returns the paths of the area's parts and pages.
func (a Area) templates() []string {
	if a.Templates == nil {
		return nil
	}
	// Glob fails only for a malformed pattern.
	parts, _ := fs.Glob(a.Templates, "templates/parts/*.html")
	pages, _ := fs.Glob(a.Templates, "templates/*.html")
	return append(parts, pages...)
}

// lazy returns a function that parses a page into a copy of base, once.
func (a Area) lazy(base *template.Template, name string, inPortal bool) func() (*template.Template, error) {
	return sync.OnceValues(func() (*template.Template, error) {
		set, err := base.Clone()
		if err != nil {
			return nil, err
		}
		return set, a.parse(set.Funcs(audienceFuncs(inPortal)), name)
	})
}

func (a Area) parse(t *template.Template, name string) error {
	b, err := fs.ReadFile(a.Templates, name)
	if err != nil {
		return err
	}
	if _, err := t.New(path.Base(name)).Parse(string(b)); err != nil {
		return fmt.Errorf("console: template %s: %w", name, err)
	}
	return nil
}

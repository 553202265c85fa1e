package areas_test

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/areas"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/web"
)

// answersOnly are the templates that no address shows, with the browser test that looks at each.
var answersOnly = map[string]string{
	"selection.html": "TestBrowser_dailyWork", "key_created.html": "TestBrowser_keyShownOnce", "portal_door.html": "TestBrowser_portal", "problem.html": "TestBrowser_screens",
}

// The browser looks at every page template: TestBrowser_screens opens every screen.
func TestAreas_templatesLookedAt(t *testing.T) {
	t.Parallel()
	screens := consoletest.Screens()
	for _, a := range areas.All() {
		if a.Templates == nil {
			continue
		}
		files, err := fs.Glob(a.Templates, "templates/*.html")
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			name := path.Base(f)
			shown := slices.ContainsFunc(screens, func(s web.Screen) bool { return s.File == name && s.Get != nil && s.Only != web.Customers })
			if !shown && answersOnly[name] == "" {
				t.Errorf("no browser looks at the template %s", name)
			}
		}
	}
}

// Every package that declares an area is in All and runs the checks of consoletest.Pages.
func TestAreas_listedAndTested(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("../*/*.go")
	if err != nil {
		t.Fatal(err)
	}
	source := map[string]string{}
	for _, f := range files {
		b, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		source[filepath.Base(filepath.Dir(f))] += string(b)
	}
	found := 0
	for name, code := range source {
		if !regexp.MustCompile(`(?m)^func (Base|palette)?Area\(\)`).MatchString(code) {
			continue
		}
		found++
		calls := []string{".Test(t)"}
		if strings.Contains(code, "//go:embed templates") {
			calls = append(calls, ".TestInBrowser(t)")
		}
		for _, call := range calls {
			if !strings.Contains(code, call) {
				t.Errorf("no test of %s calls consoletest.Pages%s", name, call)
			}
		}
	}
	if n := len(areas.All()); found != n {
		t.Errorf("%d packages declare an area, and All lists %d", found, n)
	}
}

package consoletest

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"example.com/belfry/api/console/internal/areas"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// Fixture is one page together with the API responses behind it.
type Fixture struct {
	// Screen is the screen's registered path, such as /profiles/{id}. Path is the address to request.
	Screen, Path string
	// Kind is empty, one, many (10,000 rows), unicode, rtl, or any other word.
	Kind string
	// API sets the responses of the fake API. It may be nil.
	API func(*fakeapi.API)
	// Want are texts that the page must contain, and Not texts that it must not.
	Want, Not []string
	// Status is the expected HTTP status. Zero means 200.
	Status int
	// Portal makes the browser open the page as a customer.
	Portal bool
}

// api returns a fake API with the fixture's responses.
func (f Fixture) api() *fakeapi.API {
	api := fakeapi.New()
	if f.API != nil {
		f.API(api)
	}
	return api
}

// name is the name of the fixture's subtest.
func (f Fixture) name() string { return strings.Trim(f.Path, "/") + " " + f.Kind }

// Pages are an area and the fixtures of its screens.
type Pages struct {
	Area     web.Area
	Fixtures []Fixture
	// Public are pages for a visitor who is not signed in. Only the browser opens them.
	Public []Fixture
	// Statuses are HTTP error statuses for which the area must have a fixture that the browser opens.
	Statuses []int
}

// Test runs the checks that hold for every screen, each as a subtest.
func (p Pages) Test(t *testing.T) {
	t.Helper()
	t.Parallel()
	for name, check := range map[string]func(*testing.T){
		"fixtures": p.testFixtures, "sound": p.testSound, "errors": p.testErrors, "portalWords": p.testPortalWords, "viewing": p.testViewing,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			check(t)
		})
	}
}

// Screens returns the screens of all areas.
func Screens() (all []web.Screen) {
	for _, a := range areas.All() {
		all = append(all, a.Screens...)
	}
	return all
}

// short returns the fixtures without those of 10,000 rows.
func (p Pages) short() []Fixture {
	return slices.DeleteFunc(slices.Clone(p.Fixtures), func(f Fixture) bool { return f.Kind == "many" })
}

// everyLook reports whether the browser checks the page in every look. The other fixtures differ in
// content, not in colours, and are checked only in a narrow window.
func (f Fixture) everyLook() bool { return f.Kind == "one" }

// lists are the screens of the menu and of the views of Events that show a list.
var lists = []string{
	"/", "/subscriptions", "/profiles", "/authentication", "/certificates", "/hierarchy", "/endpoints", "/events", "/dead-letters", "/replays", "/erasures",
	"/channels", "/cluster", "/accounts", "/keys", "/users", "/audit",
}

// listKinds are the kinds of fixture that each of lists must have.
var listKinds = []string{"empty", "one", "many", "unicode", "rtl"}

// testFixtures checks that every page of the area has a fixture that the browser opens in every
// look, and that each of lists has one of each of listKinds.
func (p Pages) testFixtures(t *testing.T) {
	t.Helper()
	screens, kinds := Screens(), map[string][]string{}
	for _, f := range slices.Concat(p.Fixtures, p.Public) {
		kinds[f.Screen] = append(kinds[f.Screen], f.Kind)
		if !slices.ContainsFunc(screens, func(s web.Screen) bool { return s.Path == f.Screen && s.Get != nil && s.File != "" }) {
			t.Errorf("there are fixtures of %s, which is no screen", f.Screen)
		}
	}
	for _, s := range p.Area.Screens {
		if s.Get == nil || s.File == "" || s.Only == web.Customers {
			continue
		}
		want := []string{"one"}
		if slices.Contains(lists, s.Path) {
			want = listKinds
		}
		for _, k := range want {
			if !slices.Contains(kinds[s.Path], k) {
				t.Errorf("screen %s has no fixture %q", s.Path, k)
			}
		}
	}
	for _, status := range p.Statuses {
		if !slices.ContainsFunc(p.short(), func(f Fixture) bool { return f.Status == status }) {
			t.Errorf("no browser looks at a page that is answered with %d", status)
		}
	}
}

// testSound checks every fixture's page: its status, its expected texts, that texts are escaped, and
// the rules of CheckPage.
func (p Pages) testSound(t *testing.T) {
	t.Helper()
	for _, f := range p.Fixtures {
		t.Run(f.name(), func(t *testing.T) {
			t.Parallel()
			api := f.api()
			c := New(t, api)
			res := Get(t, c, f.Path)
			status := f.Status
			if status == 0 {
				status = http.StatusOK
			}
			body := res.Body.String()
			if res.Code != status {
				t.Fatalf("GET %s = %d, want %d\n%s", f.Path, res.Code, status, body)
			}
			for _, s := range f.Want {
				if !strings.Contains(body, s) && !strings.Contains(html.UnescapeString(body), s) {
					t.Errorf("the page lacks %q", s)
				}
			}
			for _, s := range append(f.Not, "<script>alert", "ZgotmplZ", "%!", "<nil>", "[object") {
				if strings.Contains(body, s) {
					t.Errorf("the page has %q", s)
				}
			}
			CheckPage(t, c, body)
		})
	}
}

// errorTitles are the errors that every screen is tried with, and the titles of their pages.
var errorTitles = map[model.Code]string{
	model.CodeInternal: "Something went wrong", model.CodeUnavailable: "Service unavailable", model.CodeForbidden: "Access denied",
	model.CodeNotFound: "Not found", model.CodeLimit: "Too many requests",
}

// testErrors checks that a failing API gives a whole error page, never half a page.
func (p Pages) testErrors(t *testing.T) {
	t.Helper()
	seen := map[string]bool{}
	for _, f := range p.Fixtures {
		if seen[f.Screen] || f.Status != 0 {
			continue
		}
		seen[f.Screen] = true
		for code := range errorTitles {
			t.Run(strings.Trim(f.Path, "/")+" "+string(code), func(t *testing.T) {
				t.Parallel()
				api := fakeapi.New()
				api.Down = model.Errorf(code, "reason <of> the failure")
				c := New(t, api)
				res := Get(t, c, f.Path)
				body := res.Body.String()
				if res.Code >= 400 && !strings.Contains(body, errorTitles[code]) {
					t.Errorf("%d without its title\n%s", res.Code, body)
				}
				CheckPage(t, c, body)
			})
		}
	}
}

package consoletest

import (
	"maps"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"

	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

// FieldErrors returns the HTML of the error messages at a field of page, or "" if there are none.
func FieldErrors(page, field string) string {
	_, errors, _ := strings.Cut(page, `id="`+regexp.MustCompile(`[^A-Za-z0-9]+`).ReplaceAllString("f-"+field, "-")+`-error"`)
	errors, _, _ = strings.Cut(errors, "</ul>")
	return errors
}

// Submit opens the form at path, replaces its values with those in typed, and posts it. It returns the
// response's status and body. It also runs [CheckPage] on the form's page.
func Submit(t *testing.T, api *fakeapi.API, path string, typed url.Values) (status int, page string) {
	t.Helper()
	c := New(t, api)
	values := FormValues(t, Get(t, c, path).Body.String(), "")
	maps.Copy(values, typed)
	res := Post(t, c, path, values)
	CheckPage(t, c, Get(t, c, path).Body.String())
	return res.Code, res.Body.String()
}

// FormValues returns the values that a browser would send for the POST form with the given id, or for
// the first one in <main> if id is empty. The form token is left out.
func FormValues(t *testing.T, page, id string) url.Values {
	t.Helper()
	doc, err := html.Parse(strings.NewReader(page))
	if err != nil {
		t.Fatal(err)
	}
	var form *html.Node
	for n := range doc.Descendants() {
		if n.DataAtom == atom.Main {
			for f := range n.Descendants() {
				if form == nil && f.DataAtom == atom.Form && attr(f, "method") == "post" && (id == "" || attr(f, "id") == id) {
					form = f
				}
			}
		}
	}
	if form == nil {
		t.Fatalf("there is no form %q", id)
	}
	has := func(n *html.Node, name string) bool {
		for _, a := range n.Attr {
			if a.Key == name {
				return true
			}
		}
		return false
	}
	out := url.Values{}
	for n := range form.Descendants() {
		name := attr(n, "name")
		if name == "" || name == "csrf" || has(n, "disabled") {
			continue
		}
		switch n.DataAtom { //nolint:exhaustive // the others send nothing
		case atom.Input:
			if kind := attr(n, "type"); (kind == "checkbox" || kind == "radio") && !has(n, "checked") {
				continue
			}
			out.Add(name, attr(n, "value"))
		case atom.Textarea:
			text := ""
			if n.FirstChild != nil {
				text = n.FirstChild.Data
			}
			out.Add(name, text)
		case atom.Select:
			out.Add(name, chosenOption(n, has))
		}
	}
	return out
}

func chosenOption(sel *html.Node, has func(*html.Node, string) bool) string {
	first, found := "", false
	for o := range sel.Descendants() {
		if o.DataAtom != atom.Option {
			continue
		}
		if has(o, "selected") {
			return attr(o, "value")
		}
		if !found {
			first, found = attr(o, "value"), true
		}
	}
	return first
}

// HasTexts checks that got contains all of the texts.
func HasTexts(t *testing.T, got string, texts ...string) {
	t.Helper()
	for _, s := range texts {
		if !strings.Contains(got, s) {
			t.Errorf("%q is missing from %s", s, model.Shorten(got[max(0, strings.Index(got, "<main")):], 1500))
		}
	}
}

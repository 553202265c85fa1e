package e2e

import (
	"bytes"
	"io"
	"maps"
	"mime/multipart"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"example.com/belfry/cmd/internal/node/nodetest"
)

// formUser opens pages and submits their forms as a browser without scripts does, by the
// rules of the HTML standard for the values of controls and for form submission.
type formUser struct {
	t    *testing.T
	http *http.Client
}

func newFormUser(t *testing.T) formUser {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return formUser{t, &http.Client{Jar: jar, Timeout: nodetest.HTTPClient.Timeout}}
}

func htmlAttr(n *html.Node, name string) (string, bool) {
	i := slices.IndexFunc(n.Attr, func(a html.Attribute) bool { return a.Key == name })
	if i < 0 {
		return "", false
	}
	return n.Attr[i].Val, true
}

func htmlText(n *html.Node) string {
	var b strings.Builder
	for d := range n.Descendants() {
		if d.Type == html.TextNode {
			b.WriteString(d.Data)
		}
	}
	return b.String()
}

// submitted is the value that a control sends, if it sends one.
func submitted(n *html.Node) (string, bool) {
	if _, disabled := htmlAttr(n, "disabled"); disabled {
		return "", false
	}
	value, _ := htmlAttr(n, "value")
	switch kind, _ := htmlAttr(n, "type"); {
	case n.Data == "textarea": // the parser has dropped a first line end
		return htmlText(n), true
	case n.Data == "select":
		found := false
		for o := range n.Descendants() {
			if _, selected := htmlAttr(o, "selected"); o.Data == "option" && o.Type == html.ElementNode && (selected || !found) {
				value, found = htmlAttr(o, "value")
			}
		}
		return value, found
	case n.Data != "input" || kind == "file":
		return "", false
	case kind == "checkbox" || kind == "radio":
		_, checked := htmlAttr(n, "checked")
		return value, checked
	case kind == "hidden":
		return value, true
	case kind == "url":
		value = strings.Trim(value, " \t\n\f\r")
	}
	return strings.NewReplacer("\n", "", "\r", "").Replace(value), true
}

// page makes a request, and gives the main part of the page that it leads to, and its address.
func (u formUser) page(method, address, media string, body io.Reader) (*html.Node, *url.URL) {
	u.t.Helper()
	req, err := http.NewRequestWithContext(u.t.Context(), method, address, body)
	if err != nil {
		u.t.Fatal(err)
	}
	req.Header.Set("Content-Type", media)
	res, err := u.http.Do(req)
	if err != nil {
		u.t.Fatal(err)
	}
	defer res.Body.Close()
	doc, err := html.Parse(res.Body)
	if err != nil {
		u.t.Fatal(err)
	}
	for n := range doc.Descendants() {
		if n.Type == html.ElementNode && n.Data == "main" {
			if res.StatusCode != http.StatusOK {
				u.t.Errorf("%s %s: %d\n%.500s", res.Request.Method, res.Request.URL, res.StatusCode, strings.TrimSpace(htmlText(n)))
			}
			return n, res.Request.URL
		}
	}
	u.t.Fatalf("%s: %d, and no page", res.Request.URL, res.StatusCode)
	return nil, nil
}

// submit opens a page, types into its first form and sends it. It gives the text of the answer.
func (u formUser) submit(address string, typed url.Values) string {
	u.t.Helper()
	page, at := u.page(http.MethodGet, address, "", nil)
	var form *html.Node
	for n := range page.Descendants() {
		if method, _ := htmlAttr(n, "method"); form == nil && method == "post" {
			form = n
		}
	}
	if form == nil {
		u.t.Fatalf("%s has no form", address)
	}
	values := url.Values{}
	for n := range form.Descendants() {
		name, named := htmlAttr(n, "name")
		if value, sent := submitted(n); named && sent {
			values.Add(name, strings.NewReplacer("\r\n", "\r\n", "\r", "\r\n", "\n", "\r\n").Replace(value))
		}
	}
	maps.Copy(values, typed)
	action, _ := htmlAttr(form, "action")
	to, err := at.Parse(action)
	if err != nil {
		u.t.Fatal(err)
	}
	media, body := "application/x-www-form-urlencoded", io.Reader(strings.NewReader(values.Encode()))
	if enctype, _ := htmlAttr(form, "enctype"); enctype == "multipart/form-data" {
		var b bytes.Buffer
		w := multipart.NewWriter(&b)
		for name, list := range values {
			for _, value := range list {
				w.WriteField(name, value)
			}
		}
		w.Close()
		media, body = w.FormDataContentType(), &b
	}
	page, _ = u.page(http.MethodPost, to.String(), media, body)
	return htmlText(page)
}

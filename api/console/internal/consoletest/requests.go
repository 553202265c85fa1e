package consoletest

import (
	"bytes"
	"encoding/base64"
	"errors"
	"maps"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/belfry/api/console"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
)

// New returns a console with all areas that calls api. Its clock is fixed at [fakeapi.Now].
func New(tb testing.TB, api http.Handler) http.Handler {
	tb.Helper()
	return newConsole(tb, api, console.SingleSignOn{})
}

// SignOnOrigin is the public address of a console with single sign-on.
const SignOnOrigin = "https://belfry.example.com"

// NewWithSignOn is [New] for a node whose staff must sign in through an identity provider.
func NewWithSignOn(tb testing.TB, api http.Handler) http.Handler {
	tb.Helper()
	return newConsole(tb, api, console.SingleSignOn{Origin: SignOnOrigin, Only: true})
}

func newConsole(tb testing.TB, api http.Handler, sso console.SingleSignOn) http.Handler {
	tb.Helper()
	c, err := console.New(console.Options{API: api, Now: func() time.Time { return fakeapi.Now }, Version: "test", SingleSignOn: sso})
	if err != nil {
		tb.Fatal(err)
	}
	return c
}

// Get requests a page as a signed-in user. path is relative to the console's prefix.
func Get(tb testing.TB, c http.Handler, path string) *httptest.ResponseRecorder {
	tb.Helper()
	r := httptest.NewRequestWithContext(tb.Context(), http.MethodGet, web.Prefix+path, nil)
	r.Header.Set("Cookie", SessionCookie)
	w := httptest.NewRecorder()
	c.ServeHTTP(w, r)
	return w
}

// Post sends a form with the token of the session, as a browser would.
func Post(tb testing.TB, c http.Handler, path string, values url.Values) *httptest.ResponseRecorder {
	tb.Helper()
	_, account, _ := strings.Cut(path, "?account=")
	form := url.Values{"csrf": {FormToken(tb, account)}}
	maps.Copy(form, values)
	r := httptest.NewRequestWithContext(tb.Context(), http.MethodPost, web.Prefix+path, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Sec-Fetch-Site", "same-origin")
	r.Header.Set("Cookie", SessionCookie)
	w := httptest.NewRecorder()
	c.ServeHTTP(w, r)
	return w
}

// SessionCookie is the Cookie header of a browser that is signed in.
const SessionCookie = "blf_console=IBSSO:" + fakeapi.Token

// formTokens holds the results of FormToken by account, because each takes a console and a page.
var formTokens sync.Map

// FormToken returns the token that the forms of the test session carry, as a browser finds it in a
// page. account is the account that the page was opened for, or empty for the caller's own.
func FormToken(tb testing.TB, account string) string {
	tb.Helper()
	known, _ := formTokens.Load(account)
	if token, ok := known.(string); ok {
		return token
	}
	page := Get(tb, New(tb, fakeapi.New()), "/settings?account="+account).Body.String()
	_, rest, found := strings.Cut(page, `name="csrf" value="`)
	if !found {
		tb.Fatalf("the page has no form token:\n%s", page)
	}
	token, _, _ := strings.Cut(rest, `"`)
	formTokens.Store(account, token)
	return token
}

// AssetPath returns the address of a static file, below the version that the pages link to.
func AssetPath(tb testing.TB, name string) string {
	tb.Helper()
	page := Get(tb, New(tb, fakeapi.New()), "/settings").Body.String()
	return regexp.MustCompile(web.Prefix+`/static/\w+/`).FindString(page) + name
}

// WantRedirect stops the test unless res is a 303 redirect to the given address.
func WantRedirect(t *testing.T, res *httptest.ResponseRecorder, to string) {
	t.Helper()
	if res.Code != http.StatusSeeOther || res.Header().Get("Location") != to {
		t.Fatalf("the answer is %d to %q, want a redirect to %q\n%s", res.Code, res.Header().Get("Location"), to, res.Body)
	}
}

// NextMessage returns the flash message that the page after the redirect res will show.
func NextMessage(res *httptest.ResponseRecorder) string {
	sealed, _, _ := strings.Cut(strings.TrimPrefix(res.Header().Get("Set-Cookie"), "blf_flash="), ".")
	b, _ := base64.RawURLEncoding.DecodeString(sealed)
	return string(b)
}

// PostFile posts a form with a file.
func PostFile(t *testing.T, c http.Handler, path string, values url.Values, field string, content []byte) *httptest.ResponseRecorder {
	t.Helper()
	var b bytes.Buffer
	w := multipart.NewWriter(&b)
	part, err := w.CreateFormFile(field, "file.pem")
	if err != nil {
		t.Fatal(err)
	}
	_, err = part.Write(content)
	errs := []error{err, w.WriteField("csrf", FormToken(t, ""))}
	for name, vs := range values {
		for _, v := range vs {
			errs = append(errs, w.WriteField(name, v))
		}
	}
	if err := errors.Join(append(errs, w.Close())...); err != nil {
		t.Fatal(err)
	}
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, web.Prefix+path, &b)
	r.Header.Set("Content-Type", w.FormDataContentType())
	r.Header.Set("Sec-Fetch-Site", "same-origin")
	r.Header.Set("Cookie", SessionCookie)
	res := httptest.NewRecorder()
	c.ServeHTTP(res, r)
	return res
}

// Send makes a request with the given headers. It adds no session cookie and no form token.
func Send(t *testing.T, c http.Handler, method, path string, form url.Values, header map[string]string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), method, web.Prefix+path, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for k, v := range header {
		r.Header.Set(k, v)
	}
	w := httptest.NewRecorder()
	c.ServeHTTP(w, r)
	return w
}

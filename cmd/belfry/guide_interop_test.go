//go:build interop

package main

import (
	"errors"
	"html"
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// followGuide runs the commands of docs/start/guide.md, and acts as the customer where the page says
// so. It ends with the example application.
func followGuide(t *testing.T, r reader) {
	t.Helper()
	blocks := guideBlocks(t)
	serve, apply, key, link, receive, post, printed, app := blocks[0], blocks[2], blocks[3], blocks[4], blocks[6], blocks[7], blocks[8], blocks[9]
	site := r.ports.Replace("http://127.0.0.1:3000/")

	node := r.terminal(strings.TrimPrefix(serve, "make build\n"))
	node.waitFor(t, "is serving")
	// The second terminal waits at "read" while the customer works.
	resume := filepath.Join(r.dir, "resume")
	second := r.terminal("mkfifo resume\n" + apply + key + link + "echo waiting; read < resume\n" + post + app)
	second.waitFor(t, "waiting\n")

	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	browser := formBrowser{t, &http.Client{Jar: jar}}
	door := found(t, `"url":"([^"]+)"`, second.out.String())
	browser.submit(door, nil)
	form, _, _ := strings.Cut(door, "/open")
	if offered := browser.request(http.MethodGet, form+"/new-endpoint", nil); !strings.Contains(offered, "Billing") || strings.Contains(offered, "WhatsApp") {
		t.Errorf("the customer is not offered just the platform's events:\n%s", offered)
	}
	added := browser.submit(form+"/new-endpoint", url.Values{"webhook.notifyUrl": {r.ports.Replace("http://127.0.0.1:9000/")}, "events": {"BILLING *"}})
	customer := r.terminal(receive, html.UnescapeString(found(t, `(whsec_[^<\s"']{20,})`, added)))
	customer.waitFor(t, "Listening on")

	writeFile(t, resume, "\n")
	customer.waitFor(t, printed)
	second.waitFor(t, "Open "+site)
	if page := browser.request(http.MethodGet, site, nil); !strings.Contains(page, r.ports.Replace(`data-portal="http://127.0.0.1:8600/portal/`)) {
		t.Errorf("the application's page lacks the portal:\n%s", page)
	}
	invoice := strings.TrimPrefix(browser.request(http.MethodPost, site+"pay", nil), "Paid ")
	customer.waitFor(t, `verified {"type":"invoice.paid","data":{"id":"`+invoice)
	if out := second.out.String(); refused.MatchString(out) {
		t.Errorf("a request was rejected:\n%s", out)
	}
}

// guideBlocks returns the code blocks of the guide, and checks its size and its copy of the example's file.
func guideBlocks(t *testing.T) []string {
	t.Helper()
	const maxSteps, maxWords = 5, 700
	page, err := os.ReadFile("../../docs/start/guide.md")
	file, err2 := os.ReadFile("../../docs/examples/platform/northwind.yaml")
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	steps, words := len(regexp.MustCompile(`(?m)^## \d`).FindAll(page, -1)), len(strings.Fields(string(page)))
	if steps > maxSteps || words > maxWords {
		t.Errorf("the guide has %d steps and %d words, at most %d and %d", steps, words, maxSteps, maxWords)
	}
	blocks := pageCommands(t, "start/guide.md")
	for i, b := range blocks {
		_, blocks[i], _ = strings.Cut(b, "\n")
	}
	if blocks[1] != string(file) || strings.Contains(blocks[0], "--dev") {
		t.Fatalf("the guide must start a production node and show northwind.yaml as it is:\n%s%s", blocks[0], blocks[1])
	}
	if !strings.Contains(readFile(t, "../../docs/examples/platform/page.html"), blocks[5]) {
		t.Fatalf("the guide's frame is not that of page.html:\n%s", blocks[5])
	}
	return blocks
}

// found returns the first group of pattern in text.
func found(t *testing.T, pattern, text string) string {
	t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if m == nil {
		t.Fatalf("no %s in:\n%s", pattern, text)
	}
	return m[1]
}

// formBrowser is a browser without scripts.
type formBrowser struct {
	t      *testing.T
	client *http.Client
}

// submit opens a page, and posts its hidden fields and those of form.
func (b formBrowser) submit(page string, form url.Values) string {
	b.t.Helper()
	all := url.Values{}
	for _, m := range regexp.MustCompile(`type="hidden" name="(\w+)" value="([^"]*)"`).FindAllStringSubmatch(b.request(http.MethodGet, page, nil), -1) {
		all.Set(m[1], html.UnescapeString(m[2]))
	}
	maps.Copy(all, form)
	return b.request(http.MethodPost, page, all)
}

func (b formBrowser) request(method, address string, form url.Values) string {
	b.t.Helper()
	req, err := http.NewRequestWithContext(b.t.Context(), method, address, strings.NewReader(form.Encode()))
	if err != nil {
		b.t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := b.client.Do(req)
	if err != nil {
		b.t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		b.t.Fatalf("%s %s: %d %v\n%s", method, address, resp.StatusCode, err, body)
	}
	return string(body)
}

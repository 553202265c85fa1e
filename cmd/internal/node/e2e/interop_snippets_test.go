//go:build interop

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// The drivers call verify for each request of requests.json and print whether it passed. URL stands
// for the third argument, which only some snippets take.
var snippetDrivers = map[string]struct {
	file, before, after string
	command             []string
}{
	"node": {"main.mjs", "process.env.WEBHOOK_SECRET = 'SECRET'\n", `
for (const r of JSON.parse((await import("node:fs")).readFileSync("requests.json"))) {
  try { await verify(Buffer.from(r.Body), r.Headers URL); console.log(true) } catch { console.log(false) }
}`, []string{"node", "main.mjs"}},
	"python": {"main.py", "import json, os, types\nos.environ['WEBHOOK_SECRET'] = 'SECRET'\n", `
for r in (types.SimpleNamespace(**r) for r in json.load(open("requests.json"))):
    try:
        verify(r.Body.encode(), r.Headers URL)
        print("true")
    except Exception:
        print("false")`, []string{"python3", "main.py"}},
	"go": {"main.go", "package main\nimport (\"encoding/json\"; \"fmt\")\n", `
func main() {
	os.Setenv("WEBHOOK_SECRET", "SECRET")
	var requests []struct { Body, Address string; Headers map[string]string }
	b, _ := os.ReadFile("requests.json")
	json.Unmarshal(b, &requests)
	for _, r := range requests {
		h := http.Header{}
		for name, value := range r.Headers { h.Set(name, value) }
		fmt.Println(verify([]byte(r.Body), h URL))
	}
}`, []string{"go", "run", "main.go"}},
}

// The code that the console shows takes real requests of its scheme in every content type, and no others.
func TestInterop_snippets(t *testing.T) {
	s := newSigner(t)
	for _, row := range scheme.All() {
		var requests []fields
		contentTypes := []string{model.DefaultContentType, model.ContentTypeForm, "application/xml"}
		for i, contentType := range contentTypes {
			id := fmt.Sprint(row.Name, i)
			s.create(id, fields{"scheme": row.Name, "secret": suppliedSecret}, fields{"webhook": fields{"notifyUrl": s.hook.URL + "/in?a=b", "contentType": contentType}})
			got, _ := s.verifies(id, model.SigningScheme{Scheme: row.Name}, suppliedSecret)
			headers := map[string]string{}
			for name := range got.Header {
				headers[strings.ToLower(name)] = got.Header.Get(name)
			}
			for _, body := range []string{string(got.Body), string(got.Body) + " "} {
				requests = append(requests, fields{"Body": body, "Headers": headers, "Address": s.hook.URL + got.Path})
			}
		}
		for _, snippet := range row.Snippets(suppliedSecret) {
			t.Run(row.Name+" in "+snippet.Language, func(t *testing.T) {
				d, dir, url := snippetDrivers[snippet.Language], t.TempDir(), ""
				if row.SignsURL() {
					url = ", r.Address"
				}
				fill := strings.NewReplacer("'SECRET'", "'"+suppliedSecret+"'", `"SECRET"`, `"`+suppliedSecret+`"`, " URL", url)
				b, err := json.Marshal(requests)
				if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "requests.json"), b, 0o600),
					os.WriteFile(filepath.Join(dir, d.file), []byte(fill.Replace(d.before)+snippet.Code+fill.Replace(d.after)), 0o600)); err != nil {
					t.Fatal(err)
				}
				program := withLibraries(t, dir, snippet.Code, d.command[0])
				if got, want := runIn(t, dir, program, d.command[1:]...), strings.Repeat("true\nfalse\n", len(contentTypes)); got != want {
					t.Errorf("got %q, want %q", got, want)
				}
			})
		}
	}
}

// withLibraries makes available in dir what the first line of a snippet says to install, and returns
// the program that finds it.
func withLibraries(t *testing.T, dir, code, program string) string {
	t.Helper()
	first, _, _ := strings.Cut(code, "\n")
	standard := strings.HasSuffix(first, " svix") || strings.HasSuffix(first, " standardwebhooks")
	switch {
	case strings.HasPrefix(first, "# pip install ") && standard:
		return filepath.Join(installed(t, "pylibraries"), program)
	case strings.HasPrefix(first, "# pip install "):
		return filepath.Join(installed(t, "pyplatforms"), program)
	case strings.HasPrefix(first, "// npm install ") && standard:
		linkModules(t, dir, filepath.Join(installed(t, "libraries"), "node_modules"))
	case strings.HasPrefix(first, "// npm install "):
		linkModules(t, dir, installed(t, "platforms"))
	}
	return program
}

// linkModules lets the programs in dir import the packages in modules.
func linkModules(t *testing.T, dir, modules string) {
	t.Helper()
	if err := os.Symlink(modules, filepath.Join(dir, "node_modules")); err != nil {
		t.Fatal(err)
	}
}

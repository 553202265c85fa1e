package layout

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	codeBlock = regexp.MustCompile("(?s)```.*?```")
	pageLink  = regexp.MustCompile(`\]\(([^):\s]*)\)|srcset="([^":]+)"|src="([^":]+)"`)
	heading   = regexp.MustCompile(`(?m)^#+ (.+)$`)
	notInSlug = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
)

// manualPages returns the paths of the pages in docs and its folders.
func manualPages(t *testing.T) []string {
	t.Helper()
	var pages []string
	for _, pattern := range []string{"*.md", "*/*.md"} {
		found, err := filepath.Glob(filepath.Join(rootDir(t), "docs", pattern))
		if err != nil || len(found) == 0 {
			t.Fatalf("no pages match docs/%s: %v", pattern, err)
		}
		pages = append(pages, found...)
	}
	return pages
}

// slug is the fragment that leads to a heading.
func slug(title string) string {
	return strings.ReplaceAll(notInSlug.ReplaceAllString(strings.ToLower(title), ""), " ", "-")
}

// anchors are the fragments that a page can be linked with.
func anchors(page string) map[string]bool {
	found := map[string]bool{}
	for _, m := range heading.FindAllStringSubmatch(codeBlock.ReplaceAllString(page, ""), -1) {
		found[slug(m[1])] = true
	}
	return found
}

// TestDocs_links: what any Markdown file links to is there, and so is its heading. Every
// file in docs/screenshots is used by a page.
func TestDocs_links(t *testing.T) {
	t.Parallel()
	root := rootDir(t)
	linked := map[string]bool{}
	for _, f := range textFiles(t) {
		if filepath.Ext(f.path) != ".md" {
			continue
		}
		page := filepath.Join(root, f.path)
		for _, m := range pageLink.FindAllStringSubmatch(codeBlock.ReplaceAllString(f.text, ""), -1) {
			link := m[1] + m[2] + m[3]
			path, fragment, _ := strings.Cut(link, "#")
			target := page
			if path != "" {
				target = filepath.Join(filepath.Dir(page), path)
			}
			linked[target] = true
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to %s: %v", f.path, link, err)
				continue
			}
			if fragment == "" {
				continue
			}
			there, err := os.ReadFile(target)
			if err != nil {
				t.Fatal(err)
			}
			if !anchors(string(there))[fragment] {
				t.Errorf("%s links to %s, which has no such heading", f.path, link)
			}
		}
	}
	if len(linked) == 0 {
		t.Error("the manual has no links")
	}
	folder := filepath.Join(root, "docs", "screenshots")
	pictures, err := os.ReadDir(folder)
	if err != nil {
		t.Fatal(err)
	}
	for _, picture := range pictures {
		if !linked[filepath.Join(folder, picture.Name())] {
			t.Errorf("no page uses docs/screenshots/%s", picture.Name())
		}
	}
}

// TestDocs_messages: docs/operations/troubleshooting.md quotes messages as the code has them.
func TestDocs_messages(t *testing.T) {
	t.Parallel()
	root := rootDir(t)
	page, err := os.ReadFile(filepath.Join(root, "docs", "operations", "troubleshooting.md"))
	if err != nil {
		t.Fatal(err)
	}
	var source strings.Builder
	for _, p := range list(t, "./...") {
		for _, f := range p.GoFiles {
			b, err := os.ReadFile(filepath.Join(p.Dir, f))
			if err != nil {
				t.Fatal(err)
			}
			source.Write(b)
		}
	}
	joined := regexp.MustCompile(`"\s*\+\s*"`).ReplaceAllString(source.String(), "")
	quoted := 0
	for line := range strings.Lines(string(page)) {
		if !strings.HasPrefix(line, "| ") {
			continue
		}
		sign, _, _ := strings.Cut(strings.TrimPrefix(line, "| "), " | ")
		for _, m := range regexp.MustCompile("`([^`]+ [^`]+)`").FindAllStringSubmatch(sign, -1) {
			for part := range strings.SplitSeq(m[1], "…") {
				quoted++
				if !strings.Contains(joined, strings.TrimSpace(part)) {
					t.Errorf("docs/operations/troubleshooting.md quotes %q, which no message says", strings.TrimSpace(part))
				}
			}
		}
	}
	if quoted == 0 {
		t.Error("the page quotes no message")
	}
}

// TestDocs_console: docs/guides/accounts.md names buttons and pages as the console does.
func TestDocs_console(t *testing.T) {
	t.Parallel()
	root := rootDir(t)
	page, err := os.ReadFile(filepath.Join(root, "docs", "guides", "accounts.md"))
	if err != nil {
		t.Fatal(err)
	}
	var console strings.Builder
	err = filepath.WalkDir(filepath.Join(root, "api", "console"), func(f string, _ os.DirEntry, err error) error {
		if ext := filepath.Ext(f); err != nil || ext != ".go" && ext != ".html" || strings.HasSuffix(f, "_test.go") {
			return err
		}
		b, err := os.ReadFile(f)
		console.Write(b)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	named := 0
	for line := range strings.Lines(string(page)) {
		if !strings.HasPrefix(line, "*Console:*") {
			continue
		}
		for _, m := range regexp.MustCompile(`\*\*([^*]+)\*\*`).FindAllStringSubmatch(line, -1) {
			named++
			if !strings.Contains(console.String(), m[1]) {
				t.Errorf("docs/guides/accounts.md says **%s**, which the console does not", m[1])
			}
		}
	}
	if named == 0 {
		t.Error("the page names nothing of the console")
	}
}

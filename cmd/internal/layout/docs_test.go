package layout

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

var citedTest = regexp.MustCompile("`(Test[A-Za-z0-9_]+)`")

// TestDocs_citedTestsExist: what docs name as the proof of a promise is there, and so are
// the tests that the Makefile runs by name.
func TestDocs_citedTestsExist(t *testing.T) {
	t.Parallel()
	root := rootDir(t)
	declared := map[string]bool{}
	decl := regexp.MustCompile(`(?m)^func (Test[A-Za-z0-9_]+)\(`)
	for _, p := range list(t, "-tags", "drill,chaos,interop,browser", "./...") {
		for _, files := range [][]string{p.TestGoFiles, p.XTestGoFiles} {
			for _, f := range files {
				b, err := os.ReadFile(filepath.Join(p.Dir, f))
				if err != nil {
					t.Fatal(err)
				}
				for _, m := range decl.FindAllSubmatch(b, -1) {
					declared[string(m[1])] = true
				}
			}
		}
	}
	for page, name := range map[string]*regexp.Regexp{
		"docs/testing.md": citedTest, "chaos/drill/DESIGN.md": citedTest, "Makefile": regexp.MustCompile(`\b(Test[A-Z]\w*)`),
	} {
		b, err := os.ReadFile(filepath.Join(root, page))
		if err != nil {
			t.Fatal(err)
		}
		cited := name.FindAllSubmatch(b, -1)
		if len(cited) == 0 {
			t.Errorf("%s names no test", page)
		}
		for _, m := range cited {
			if !declared[string(m[1])] {
				t.Errorf("%s names %s, which there is not", page, m[1])
			}
		}
	}
}

// TestDocs_catalogue: docs/reference/catalogue.md lists all channels with their events.
func TestDocs_catalogue(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(filepath.Join(rootDir(t), "docs", "reference", "catalogue.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range model.Channels() {
		formats, batched, single := "", []string{}, []string{}
		if c.FormatAware {
			formats = "yes"
		}
		for _, e := range c.Events {
			if model.Batches(c.Name, e) {
				batched = append(batched, "`"+e+"`")
			} else {
				single = append(single, "`"+e+"`")
			}
		}
		row := "| `" + c.Name + "` |"
		for _, cell := range []string{formats, strings.Join(batched, ", "), strings.Join(single, ", ")} {
			row += strings.TrimSuffix(" "+cell, " ") + " |"
		}
		if !strings.Contains(string(page), "\n"+row+"\n") {
			t.Errorf("docs/reference/catalogue.md lacks the row\n%s", row)
		}
	}
}

// TestDocs_architecture: the page stays short, and the packages and files that it names exist.
func TestDocs_architecture(t *testing.T) {
	t.Parallel()
	const maxWords = 1500
	page, err := os.ReadFile(filepath.Join(rootDir(t), "docs", "architecture.md"))
	if err != nil {
		t.Fatal(err)
	}
	if n := len(strings.Fields(string(page))); n > maxWords {
		t.Errorf("docs/architecture.md has %d words, at most %d", n, maxWords)
	}
	paths := regexp.MustCompile(`\b(?:api|cluster|cmd|dispatch|fsm)/[a-z/.]*[a-z]`).FindAllString(string(page), -1)
	if len(paths) == 0 {
		t.Error("the page names no path")
	}
	for _, p := range paths {
		if _, err := os.Stat(filepath.Join(rootDir(t), p)); err != nil {
			t.Errorf("docs/architecture.md names %s, which there is not", p)
		}
	}
}

// TestDocs_dataDirectories: a reader follows several pages in one clone, and a node that starts on
// another page's data has other keys and members.
func TestDocs_dataDirectories(t *testing.T) {
	t.Parallel()
	pages := manualPages(t)
	usedBy := map[string]string{"data/run": "make run", "data/cluster": "make cluster"}
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`serve .*--data-dir (data/\S+)`).FindAllStringSubmatch(string(text), -1) {
			if other, used := usedBy[m[1]]; used && other != page {
				t.Errorf("%s starts a node in %s, as %s does", page, m[1], other)
			}
			usedBy[m[1]] = page
		}
	}
}

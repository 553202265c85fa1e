package layout

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"
)

// notOurs are the folders of what is built or downloaded, and of what releases wrote.
var notOurs = []string{
	".git", ".tools", "bin", "chaos-out", "cover", "data", "dist",
	"cmd/internal/released/testdata",
}

// textFile is a file of the repository, with its path from the root.
type textFile struct{ path, text string }

// textFiles returns the repository's own files, without the binary ones. Tests share them.
func textFiles(tb testing.TB) []textFile {
	tb.Helper()
	return once("texts", func() []textFile {
		var files []textFile
		repo := os.DirFS(rootDir(tb))
		err := fs.WalkDir(repo, ".", func(name string, e fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case e.IsDir() && slices.Contains(notOurs, name):
				return fs.SkipDir
			case !e.Type().IsRegular():
				return nil
			}
			b, err := fs.ReadFile(repo, name)
			if !bytes.Contains(b, []byte{0}) {
				files = append(files, textFile{name, string(b)})
			}
			return err
		})
		if err != nil {
			tb.Fatal(err)
		}
		return files
	})
}

var (
	// mention is the path of a page, with a heading as `"Heading" in PATH`, `PATH#heading` or `PATH, under "Heading"`.
	mention = regexp.MustCompile(`(?:\\?"([^"\\]+)\\?" in )?\b(docs/[\w/-]+\.md)(?:#([\w-]+)|,? under \\?"([^"\\]+)\\?")?`)
	// lineBreak is the end of a line, with the comment sign that begins the next.
	lineBreak = regexp.MustCompile(`\s*\n\s*(?:(?://|#) )?`)
)

// brokenMentions counts the pages that the text names, and returns those that the repository lacks.
func brokenMentions(repo fs.FS, text string) (count int, faults []string) {
	if !strings.Contains(text, ".md") {
		return 0, nil
	}
	for _, m := range mention.FindAllStringSubmatch(lineBreak.ReplaceAllString(text, " "), -1) {
		count++
		name, title := m[2], m[1]+m[3]+m[4]
		page, err := fs.ReadFile(repo, name)
		switch {
		case err != nil:
			faults = append(faults, name+", which there is not")
		case title != "" && !anchors(string(page))[slug(title)]:
			faults = append(faults, fmt.Sprintf("%s, which has no heading %q", name, title))
		}
	}
	return count, faults
}

// TestDocs_mentions: every page that a message, comment, template, rule or example names is there,
// and so is its heading.
func TestDocs_mentions(t *testing.T) {
	t.Parallel()
	repo, total := os.DirFS(rootDir(t)), 0
	for _, f := range textFiles(t) {
		count, faults := brokenMentions(repo, f.text)
		total += count
		for _, fault := range faults {
			t.Errorf("%s names %s", f.path, fault)
		}
	}
	if total == 0 {
		t.Error("no file names a page")
	}
}

// The check finds what it is there to find.
func TestBrokenMentions(t *testing.T) {
	t.Parallel()
	// Joined, so that TestDocs_mentions does not look for them.
	page, gone := path.Join("docs", "a", "page.md"), path.Join("docs", "gone.md")
	repo := fstest.MapFS{page: {Data: []byte("# Page\n\n## A lost key\n```\n# Comment\n```\n")}}
	noHeading := []string{page + `, which has no heading "Comment"`}
	for text, want := range map[string][]string{
		"(see " + page + ").":                   nil,
		"../../" + page + "#a-lost-key.":        nil,
		`follow "A lost key" in ` + page:        nil,
		"see " + gone:                           {gone + ", which there is not"},
		page + "#Comment":                       noHeading,
		`"see \"Comment\" in ` + page + `"`:     noHeading,
		"// follow \"Comment\" in\n// " + page:  noHeading,
		"# " + page + ", under\n# \"Comment\".": noHeading,
	} {
		count, faults := brokenMentions(repo, text)
		if diff := cmp.Diff(want, faults); diff != "" || count != 1 {
			t.Errorf("%q has %d mentions, want 1; faults (-want +got):\n%s", text, count, diff)
		}
	}
}

// TestDocs_alerts: every alert leads to its remedy, and every remedy belongs to an alert.
func TestDocs_alerts(t *testing.T) {
	t.Parallel()
	const remedies = "docs/operations/alerts.md"
	page, err := os.ReadFile(filepath.Join(rootDir(t), remedies))
	if err != nil {
		t.Fatal(err)
	}
	rules, err := os.ReadFile(filepath.Join(rootDir(t), "deploy", "prometheus", "alerts.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert       string            `yaml:"alert"`
				Annotations map[string]string `yaml:"annotations"`
			} `yaml:"rules"`
		} `yaml:"groups"`
	}
	if err := yaml.Unmarshal(rules, &file); err != nil {
		t.Fatal(err)
	}
	alerts, sections := map[string]bool{}, map[string]bool{}
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			alerts[rule.Alert] = true
			if got, want := rule.Annotations["runbook"], remedies+"#"+slug(rule.Alert); got != want {
				t.Errorf("the runbook of %s is %q, want %q", rule.Alert, got, want)
			}
		}
	}
	for _, m := range regexp.MustCompile(`(?m)^## (.+)\n+[^#\n]`).FindAllSubmatch(page, -1) {
		sections[string(m[1])] = true
	}
	if diff := cmp.Diff(alerts, sections); diff != "" || len(alerts) == 0 {
		t.Errorf("the alerts (-) and the sections of %s (+) differ:\n%s", remedies, diff)
	}
}

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestDocs_files types the commands of docs/guides/files.md, and wants what the page shows.
//
//test:long
func TestDocs_files(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/guides/files.md")
	if err != nil {
		t.Fatal(err)
	}
	block := func(kind string) string {
		_, rest, ok := strings.Cut(string(page), "```"+kind+"\n")
		text, _, closed := strings.Cut(rest, "```")
		if !ok || !closed {
			t.Fatalf("the page has no %s", kind)
		}
		return text
	}
	c := tokenCluster{dir: t.TempDir(), base: freeBase(t, 1)}
	c.env = []string{"BELFRY_URL=http://" + c.api(1), "PATH=" + c.dir + ":" + os.Getenv("PATH")}
	c.first(t)
	if err := os.Symlink(binary, filepath.Join(c.dir, "belfry")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(c.dir, "shop.yaml"), []byte(block("yaml")), 0o600); err != nil {
		t.Fatal(err)
	}
	var script, want strings.Builder
	for line := range strings.Lines(block("console")) {
		if cmd, ok := strings.CutPrefix(line, "$ "); ok {
			script.WriteString(cmd)
		} else {
			want.WriteString(line)
		}
	}
	script.WriteString(`test $? = 1 || echo "diff ended with $?"
belfry apply --file shop.yaml >/dev/null
belfry export > once.yaml; belfry export > again.yaml; cmp once.yaml again.yaml
unset SHOP_SECRET
belfry diff --file once.yaml 2>/dev/null
belfry apply --schema | grep -c draft-07
`)
	want.WriteString("no differences\n1\n")
	sh := exec.CommandContext(t.Context(), "sh", "-c", script.String())
	sh.Dir, sh.Env = c.dir, append(os.Environ(), c.env...)
	out, err := sh.Output()
	if err != nil || string(out) != want.String() {
		t.Errorf("%v: got\n%s\nwant\n%s", err, out, want.String())
	}
	exported, err := os.ReadFile(filepath.Join(c.dir, "once.yaml"))
	if err != nil || !regexp.MustCompile(`secretKey: \{env: SHOP_HMAC_SECRET_KEY\}`).Match(exported) || strings.Contains(string(exported), "choose-a-long") {
		t.Errorf("exported: %v\n%s", err, exported)
	}
}

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A plain "go build", the chart and the changelog agree with the file VERSION.
func TestVersion_agrees(t *testing.T) {
	t.Parallel()
	want := strings.TrimSpace(sourceVersion)
	if !regexp.MustCompile(`^\d+\.\d+\.\d+(-dev)?$`).MatchString(want) {
		t.Fatalf("VERSION is %q: write 1.2.3 for a release, and 1.2.3-dev before it", want)
	}
	if p := start(t, t.TempDir(), nil, "version"); p.exit(t) != 0 || !strings.HasPrefix(p.out.String(), "belfry "+want) {
		t.Errorf("belfry version prints %s, want %s", p.out, want)
	}
	if chart := readFile(t, "../../deploy/kubernetes/Chart.yaml"); !strings.Contains(chart, "\nversion: "+want+"\nappVersion: "+want+"\n") {
		t.Errorf("the chart does not have the version %s: run make generate", want)
	}
	heading := "## " + strings.TrimSuffix(want, ".0")
	if strings.HasSuffix(want, "-dev") {
		heading = "## Unreleased"
	}
	if got := regexp.MustCompile(`(?m)^## .*`).FindString(readFile(t, "../../CHANGELOG.md")); got != heading {
		t.Errorf("the changelog begins with %q, but VERSION asks for %q", got, heading)
	}
}

// To dpkg, each step of a repository's life is an upgrade, however its source was fetched.
func TestVersion_rises(t *testing.T) {
	t.Parallel()
	for _, tool := range []string{"git", "dpkg"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("the test needs %s: install it", tool)
		}
	}
	repo := filepath.Join(t.TempDir(), "repo")
	if err := os.CopyFS(filepath.Join(repo, "deploy/package"), os.DirFS("../../deploy/package")); err != nil {
		t.Fatal(err)
	}
	// In an archive of the source, the script's placeholder is already filled in.
	script := filepath.Join(repo, "deploy/package/version.sh")
	writeFile(t, script, regexp.MustCompile(`archived='\d+'`).ReplaceAllLiteralString(readFile(t, script), `archived='$Format:%ct$'`))
	shell := func(args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "sh", append([]string{"-ec"}, args...)...)
		cmd.Dir = repo
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + repo}
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", args, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	commit := func(version string, second int) string {
		return fmt.Sprintf("echo %s > cmd/belfry/VERSION; git add .; GIT_COMMITTER_DATE='%d +0000' git commit -q --allow-empty -m Next;", version, 1_800_000_000+second)
	}
	shell("mkdir -p cmd/belfry; git init -q; git config user.name test; git config user.email test@example.com")
	toPackage, _, _ := strings.Cut(readFile(t, "../../deploy/package/dist.sh"), "export PACKAGE_VERSION")
	installed := "0~e97434b5" // the package of release 0.4
	for _, step := range []struct{ do, want string }{
		{commit("0.9.0-dev", 0), "0.9.0-dev.1800000000.1"},
		{commit("0.9.0-dev", 0), "0.9.0-dev.1800000000.2"},
		{"echo >> deploy/package/nfpm.yaml;", "0.9.0-dev.1800000000.2.dirty"},
		{commit("0.9.0-dev", 1) + "git tag v0.1.0;", "0.9.0-dev.1800000001.3"},
		{commit("0.9.0-dev", 2) + `git clone -q --depth 1 "file://$PWD" ../shallow; cd ../shallow;`, "0.9.0-dev.1800000002.1"},
		{commit("0.9.0-dev", 3) + "git archive --prefix=archive/ HEAD | tar -xmf - -C ..; cd ../archive;", "0.9.0-dev.1800000003"},
		{commit("0.9.0", 4), "0.9.0"},
		{commit("0.10.0-dev", 5), "0.10.0-dev.1800000005.7"},
	} {
		got := shell(step.do + "sh deploy/package/version.sh")
		if got != step.want {
			t.Errorf("after %s the version is %s, want %s", step.do, got, step.want)
		}
		next := shell(toPackage+`echo "$PACKAGE_VERSION"`, "deploy/package/dist.sh", got, ".", ".")
		shell("dpkg --compare-versions " + installed + " lt " + next)
		installed = next
	}
}

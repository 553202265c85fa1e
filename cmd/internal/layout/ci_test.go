package layout

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The last line of .ci/run names the checks that could not run. The scripts are
// real; make and govulncheck are fakes.
func TestCI_lastLine(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("the scripts of CI need bash")
	}
	const (
		offline = `echo 'govulncheck: fetching vulnerabilities: no such host' >&2; exit 1`
		skipped = `^=== passed in \d+ s, but SKIPPED: the vulnerability check \(its database cannot be reached\)`
		failed  = `^=== make lint: FAILED after \d+ s$`
	)
	// The cases run in turn: a script cannot be started while another case's fork holds it open for writing.
	for _, tt := range []struct {
		name, govulncheck, more, want string
		code                          int
	}{
		{"no findings", `echo 'No vulnerabilities found.'`, ":", `^=== everything passed in \d+ s$`, 0},
		{"no database", offline, ":", skipped + `$`, 0},
		{"a finding", `echo '#1: api.Forbidden calls http.Error'; exit 3`, ":", failed, 1},
		{"another error", `echo 'govulncheck: loading packages' >&2; exit 1`, ":", failed, 1},
		{"two tests lack a program", offline, ".ci/interop unknown; .ci/interop unknown; :", skipped + `; the interop tests with unknown$`, 0},
	} {
		dir := t.TempDir()
		for name, script := range map[string]string{
			"govulncheck": tt.govulncheck,
			"make":        `case $1 in lint) .ci/vulncheck govulncheck ;; test-more) ` + tt.more + ` ;; esac`,
		} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		cmd := exec.CommandContext(t.Context(), filepath.Join(rootDir(t), ".ci", "run"))
		cmd.Env = append(os.Environ(), "PATH="+dir+string(os.PathListSeparator)+os.Getenv("PATH"))
		out, err := cmd.CombinedOutput()
		lines := strings.Split(strings.TrimSpace(string(out)), "\n")
		if cmd.ProcessState.ExitCode() != tt.code || !regexp.MustCompile(tt.want).MatchString(lines[len(lines)-1]) {
			t.Errorf("%s: %v, want exit code %d and a last line like %s:\n%s", tt.name, err, tt.code, tt.want, out)
		}
	}
}

package layout

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// requireVulncheck is the variable that makes a skipped vulnerability check a failure.
const requireVulncheck = "BELFRY_CI_REQUIRE_VULNCHECK"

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
		name, govulncheck, more, required, want string
		code                                    int
	}{
		{"no findings", `echo 'No vulnerabilities found.'`, ":", "", `^=== everything passed in \d+ s$`, 0},
		{"no database", offline, ":", "", skipped + `$`, 0},
		{"no findings, check required", `echo 'No vulnerabilities found.'`, ":", "1", `^=== everything passed in \d+ s$`, 0},
		{"no database, check required", offline, ":", "1", failed, 1},
		{"a finding", `echo '#1: api.Forbidden calls http.Error'; exit 3`, ":", "", failed, 1},
		{"another error", `echo 'govulncheck: loading packages' >&2; exit 1`, ":", "", failed, 1},
		{"two tests lack a program", offline, ".ci/interop unknown; .ci/interop unknown; :", "", skipped + `; the interop tests with unknown$`, 0},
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
		cmd.Env = append(os.Environ(), "PATH="+dir+string(os.PathListSeparator)+os.Getenv("PATH"), requireVulncheck+"="+tt.required)
		out, err := cmd.CombinedOutput()
		lines := strings.Split(strings.TrimSpace(string(out)), "\n")
		if cmd.ProcessState.ExitCode() != tt.code || !regexp.MustCompile(tt.want).MatchString(lines[len(lines)-1]) {
			t.Errorf("%s: %v, want exit code %d and a last line like %s:\n%s", tt.name, err, tt.code, tt.want, out)
		}
	}
}

// workflowJob is the part of a GitHub workflow's job that the tests read.
type workflowJob struct {
	Strategy struct{ Matrix struct{ Target []string } }
	Env      map[string]string
	Steps    []struct{ Run string }
}

func workflowJobs(t *testing.T, name string) map[string]workflowJob {
	t.Helper()
	var workflow struct{ Jobs map[string]workflowJob }
	err := yaml.Unmarshal([]byte(readFromRoot(t, ".github/workflows/"+name)), &workflow)
	if err != nil || len(workflow.Jobs) == 0 {
		t.Fatalf("%s has no jobs: %v", name, err)
	}
	return workflow.Jobs
}

func readFromRoot(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(rootDir(t), path))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// The workflows only call make, with targets that exist, so all that they do can be run without GitHub.
func TestCI_workflowsCallMake(t *testing.T) {
	t.Parallel()
	makefile := readFromRoot(t, "Makefile")
	for _, name := range []string{"ci.yml", "nightly.yml"} {
		for _, job := range workflowJobs(t, name) {
			for _, step := range job.Steps {
				command := strings.TrimPrefix(step.Run, `sudo env "PATH=$PATH" `)
				if command != "" && command != "make ${{ matrix.target }}" {
					t.Errorf("%s runs %q; give that a target in the Makefile", name, step.Run)
				}
			}
			for _, arguments := range job.Strategy.Matrix.Target {
				target, _, _ := strings.Cut(arguments, " ")
				if !strings.Contains(makefile, "\n"+target+":") {
					t.Errorf("%s runs make %s, which the Makefile lacks", name, target)
				}
			}
		}
	}
}

// The workflow for each change runs the steps of .ci/run, and cannot skip the vulnerability check.
func TestCI_workflowMatchesRun(t *testing.T) {
	t.Parallel()
	var steps []string
	for _, m := range regexp.MustCompile(`(?m)^step (\S+)$`).FindAllStringSubmatch(readFromRoot(t, ".ci/run"), -1) {
		steps = append(steps, m[1])
	}
	job := workflowJobs(t, "ci.yml")["make"]
	if len(steps) == 0 || !slices.Equal(job.Strategy.Matrix.Target, steps) {
		t.Errorf("ci.yml runs %v, but .ci/run runs %v", job.Strategy.Matrix.Target, steps)
	}
	if job.Env[requireVulncheck] == "" {
		t.Errorf("ci.yml does not set %s", requireVulncheck)
	}
}

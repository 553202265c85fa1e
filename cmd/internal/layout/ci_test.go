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

// The last line of .ci/run names the checks that could not run, and .ci/strict fails for them.
// The scripts are real; make and govulncheck are fakes.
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
		{"a test skips by itself", offline, `echo '--- SKIP: TestInterop_page (0.00s)'`, skipped + `; TestInterop_page$`, 0},
		{"two tests lack a program", offline, ".ci/interop unknown; .ci/interop unknown; :", skipped + `; the interop tests with unknown$`, 0},
	} {
		runCI(t, tt.name, tt.govulncheck, `case $1 in lint) .ci/vulncheck govulncheck ;; test-more) `+tt.more+` ;; esac`, tt.code, tt.want, "run")
	}

	const refused = `^=== make suite: FAILED, because it SKIPPED: `
	for _, tt := range []struct {
		name, makes, want string
		code              int
	}{
		{"nothing is skipped", `echo "made $1"`, `^made suite$`, 0},
		{"make fails", `echo broken; exit 2`, `^broken$`, 2},
		{"no database", `.ci/vulncheck govulncheck`, refused + `the vulnerability check \(its database cannot be reached\)$`, 1},
		{"a test lacks a program", `.ci/interop unknown; :`, refused + `the interop tests with unknown$`, 1},
		{"a drill skips", `echo '    --- SKIP: TestDrill_upgrade/0.5 (0.00s)'`, refused + `TestDrill_upgrade/0\.5$`, 1},
		{"a long run is left out", `echo '--- SKIP: TestSim_days (0.00s)'`, `^--- SKIP`, 0},
	} {
		runCI(t, "strict: "+tt.name, offline, tt.makes, tt.code, tt.want, "strict", "suite")
	}
}

// runCI runs a script of .ci with fakes of govulncheck and make, and checks its exit code and last line.
func runCI(t *testing.T, name, govulncheck, makes string, code int, want, script string, args ...string) {
	t.Helper()
	dir := t.TempDir()
	for program, text := range map[string]string{"govulncheck": govulncheck, "make": makes} {
		if err := os.WriteFile(filepath.Join(dir, program), []byte("#!/bin/sh\n"+text+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(rootDir(t), ".ci", script), args...)
	cmd.Env = append(os.Environ(), "PATH="+dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if cmd.ProcessState.ExitCode() != code || !regexp.MustCompile(want).MatchString(lines[len(lines)-1]) {
		t.Errorf("%s: %v, want exit code %d and a last line like %s:\n%s", name, err, code, want, out)
	}
}

// workflowJob is the part of a GitHub workflow's job that the tests read.
type workflowJob struct {
	Strategy struct{ Matrix struct{ Target []string } }
	Steps    []workflowStep
}

type workflowStep struct{ If, Run string }

// allowUserNamespaces lifts the restriction that Ubuntu has had since 24.04.
const allowUserNamespaces = "sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0"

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

// The workflows prepare their runner and call make, with targets that exist, so all that they do can
// be run without GitHub. They call it through .ci/strict, so that a skipped suite fails.
func TestCI_workflowsCallMake(t *testing.T) {
	t.Parallel()
	makefile := readFromRoot(t, "Makefile")
	for _, name := range []string{"ci.yml", "nightly.yml"} {
		for _, job := range workflowJobs(t, name) {
			for _, step := range job.Steps {
				command := strings.TrimPrefix(step.Run, `sudo env "PATH=$PATH" `)
				if !slices.Contains([]string{"", "sudo apt-get update", allowUserNamespaces, ".ci/strict ${{ matrix.target }}"}, command) {
					t.Errorf("%s runs %q; give that a target in the Makefile, and call it through .ci/strict", name, step.Run)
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

// The workflow for each change runs the steps of .ci/run.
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
}

// The targets that run the chart's pods get user namespaces first.
func TestCI_userNamespaces(t *testing.T) {
	t.Parallel()
	for name, target := range map[string]string{"ci.yml": "test-more", "nightly.yml": "kube"} {
		steps := workflowJobs(t, name)["make"].Steps
		allow := workflowStep{If: "matrix.target == '" + target + "'", Run: allowUserNamespaces}
		if !slices.Contains(steps[:len(steps)-1], allow) {
			t.Errorf("%s does not allow user namespaces before make %s", name, target)
		}
	}
}

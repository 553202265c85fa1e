package layout

import (
	"fmt"
	"path"
	"slices"
	"testing"
)

// maxPackageLines bounds the source of a package, without its tests. How many files and methods
// that takes is free, so that every job can have its file.
const maxPackageLines = 6000

// largePackages have limits of their own: their size when they were listed, plus 5 %. No number is
// raised and no row is added. A feature that needs more first moves a job out, into an internal package.
var largePackages = map[string]int{
	"cluster":                9460,
	"dispatch":               6990,
	"dispatch/outbox":        12420,
	"dispatch/history/query": 6280,
	"dispatch/webhook":       6310,
	"fsm":                    11110,
}

func TestSource_largePackages(t *testing.T) {
	t.Parallel()
	lines := map[string]int{}
	for _, p := range sources(t) {
		if !p.test {
			lines[path.Dir(p.path)] += p.fset.File(p.file.Pos()).LineCount()
		}
	}
	for _, fault := range checkSizes(lines, largePackages, maxPackageLines) {
		t.Error(fault)
	}
}

// checkSizes finds the packages above their limit, and the listed ones that usual would give 5 % of room too.
func checkSizes(lines, listed map[string]int, usual int) (faults []string) {
	for name, n := range lines {
		if most := max(usual, listed[name]); n > most {
			faults = append(faults, fmt.Sprintf("%s has %d lines, at most %d: move a job out into an internal package", name, n, most))
		}
	}
	for name := range listed {
		if lines[name]*105 <= usual*100 {
			faults = append(faults, name+" is no longer large: remove it from the list")
		}
	}
	slices.Sort(faults)
	return faults
}

func TestCheckSizes(t *testing.T) {
	t.Parallel()
	lines := map[string]int{"atLimit": 105, "aboveLimit": 106, "atOwnLimit": 200, "grown": 201, "nearLimit": 101, "small": 100}
	listed := map[string]int{"atOwnLimit": 200, "deleted": 200, "grown": 200, "nearLimit": 200, "small": 200}
	want := []string{
		"aboveLimit has 106 lines, at most 105: move a job out into an internal package",
		"deleted is no longer large: remove it from the list",
		"grown has 201 lines, at most 200: move a job out into an internal package",
		"small is no longer large: remove it from the list",
	}
	if got := checkSizes(lines, listed, 105); !slices.Equal(got, want) {
		t.Errorf("faults %q, want %q", got, want)
	}
}

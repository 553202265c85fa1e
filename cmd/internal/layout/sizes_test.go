package layout

import (
	"fmt"
	"go/ast"
	"path"
	"slices"
	"testing"
)

// A package may have maxFiles source files and a type maxMethods methods. The larger ones are
// listed with their sizes, and the list only falls: no number is raised and no row is added.
// A feature that needs room first moves a job out, into a package or a type of its own.
const maxFiles, maxMethods = 40, 60

// exemptType has no limit: the Go client has a method for each operation of the API.
const exemptType = "api/client.Client"

var largePackages = map[string]int{
	"api":              90,
	"cluster":          57,
	"cmd/internal/cli": 64,
	"dispatch":         45,
	"dispatch/outbox":  67,
	"fsm":              61,
	"fsm/model":        53,
}

var largeTypes = map[string]int{
	"api.request":                    67,
	"api/console/internal/web.Visit": 67,
	"chaos/check.History":            63,
	"cluster.Group":                  77,
	"cluster.Node":                   98,
	"dispatch.scheduler":             73,
	"dispatch/outbox.Store":          86,
	"dispatch/outbox.state":          133,
	"dispatch/query.Service":         78,
	"fsm.Store":                      68,
	"fsm.txn":                        68,
	"fsm.Writer":                     84,
}

func TestSource_largePackages(t *testing.T) {
	t.Parallel()
	files := map[string]int{}
	for _, p := range sources(t) {
		if !p.test {
			files[path.Dir(p.path)]++
		}
	}
	for _, fault := range checkSizes(files, largePackages, maxFiles) {
		t.Errorf("source files: %s", fault)
	}
}

func TestSource_largeTypes(t *testing.T) {
	t.Parallel()
	methods := map[string]int{}
	for _, p := range sources(t) {
		for _, d := range p.file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv != nil && !p.test {
				methods[path.Dir(p.path)+"."+receiverName(f.Recv.List[0].Type)]++
			}
		}
	}
	delete(methods, exemptType)
	for _, fault := range checkSizes(methods, largeTypes, maxMethods) {
		t.Errorf("methods: %s", fault)
	}
}

// checkSizes returns no faults if listed has exactly the sizes above limit.
func checkSizes(sizes, listed map[string]int, limit int) (faults []string) {
	for name, n := range sizes {
		if most := max(limit, listed[name]); n > most {
			faults = append(faults, fmt.Sprintf("%s has grown to %d, at most %d: the list only falls, so move a job out first", name, n, most))
		}
	}
	for name, n := range listed {
		if sizes[name] <= limit {
			faults = append(faults, name+" is no longer large: remove it from the list")
		} else if sizes[name] < n {
			faults = append(faults, fmt.Sprintf("%s has shrunk from %d to %d: lower its size in the list", name, n, sizes[name]))
		}
	}
	slices.Sort(faults)
	return faults
}

// Growth fails, and so does room that is left in the list.
func TestCheckSizes(t *testing.T) {
	t.Parallel()
	sizes := map[string]int{"atLimit": 10, "aboveLimit": 11, "asListed": 20, "grown": 21, "shrunk": 19, "small": 10}
	listed := map[string]int{"asListed": 20, "deleted": 20, "grown": 20, "shrunk": 20, "small": 20}
	want := []string{
		"aboveLimit has grown to 11, at most 10: the list only falls, so move a job out first",
		"deleted is no longer large: remove it from the list",
		"grown has grown to 21, at most 20: the list only falls, so move a job out first",
		"shrunk has shrunk from 20 to 19: lower its size in the list",
		"small is no longer large: remove it from the list",
	}
	if got := checkSizes(sizes, listed, 10); !slices.Equal(got, want) {
		t.Errorf("faults %q, want %q", got, want)
	}
}

// receiverName is T for the receivers T, *T and *T[K].
func receiverName(e ast.Expr) string {
	for n := range ast.Preorder(e) {
		if id, ok := n.(*ast.Ident); ok {
			return id.Name
		}
	}
	return ""
}

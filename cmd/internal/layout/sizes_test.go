package layout

import (
	"go/ast"
	"path"
	"testing"
)

// A package may have maxFiles source files and a type maxMethods methods. The larger
// ones are listed with their sizes, so that growth there is a decision that a review sees.
const maxFiles, maxMethods = 40, 60

var largePackages = map[string]int{
	"api":              90,
	"api/console":      99,
	"cluster":          57,
	"cmd/internal/cli": 64,
	"dispatch":         45,
	"dispatch/outbox":  67,
	"fsm":              61,
	"fsm/model":        53,
}

var largeTypes = map[string]int{
	"api.request":            68,
	"api/client.Client":      147,
	"api/console.visit":      171,
	"chaos/check.History":    63,
	"cluster.Group":          77,
	"cluster.Node":           98,
	"dispatch.scheduler":     73,
	"dispatch/outbox.Store":  86,
	"dispatch/outbox.state":  133,
	"dispatch/query.Service": 79,
	"fsm.Store":              68,
	"fsm.txn":                68,
	"fsm.Writer":             84,
}

func TestSource_largePackages(t *testing.T) {
	t.Parallel()
	files := map[string]int{}
	for _, p := range sources(t) {
		if !p.test {
			files[path.Dir(p.path)]++
		}
	}
	checkSizes(t, files, largePackages, maxFiles, "files: move a job into a package under internal, or change largePackages")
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
	checkSizes(t, methods, largeTypes, maxMethods, "methods: give the new job a type of its own, or change largeTypes")
}

// checkSizes requires that listed has exactly the sizes above limit.
func checkSizes(t *testing.T, sizes, listed map[string]int, limit int, remedy string) {
	t.Helper()
	for name, n := range sizes {
		if n > max(limit, listed[name]) {
			t.Errorf("%s has grown to %d %s", name, n, remedy)
		}
	}
	for name, n := range listed {
		if sizes[name] <= limit {
			t.Errorf("%s is no longer large: remove it from the list", name)
		} else if sizes[name] < n {
			t.Errorf("%s has shrunk from %d to %d: lower its size in the list", name, n, sizes[name])
		}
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

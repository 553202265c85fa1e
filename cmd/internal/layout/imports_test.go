package layout

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

const module = "example.com/belfry"

// pkg is what "go list" says of one package of this module.
type pkg struct {
	ImportPath, Name, Dir, Doc, Export string
	GoFiles, TestGoFiles, XTestGoFiles []string
	Imports, TestImports, XTestImports []string
	Deps                               []string
}

// rel is the import path without the module.
func (p *pkg) rel() string { return strings.TrimPrefix(strings.TrimPrefix(p.ImportPath, module), "/") }

var root = sync.OnceValues(func() (string, error) {
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}").Output()
	return strings.TrimSpace(string(out)), err
})

func rootDir(tb testing.TB) string {
	tb.Helper()
	dir, err := root()
	if err != nil {
		tb.Fatal(err)
	}
	return dir
}

// list runs go list in the root of the module. What does not compile is the
// business of the build: -e goes on without it.
func list(tb testing.TB, args ...string) []*pkg {
	tb.Helper()
	return once(strings.Join(args, " "), func() []*pkg { return goList(tb, args) })
}

func goList(tb testing.TB, args []string) []*pkg {
	tb.Helper()
	cmd := exec.Command("go", append([]string{"list", "-e", "-json"}, args...)...)
	cmd.Dir = rootDir(tb)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		tb.Fatalf("go list %v: %v\n%s", args, err, stderr.Bytes())
	}
	var ps []*pkg
	dec := json.NewDecoder(bytes.NewReader(out))
	for {
		p := &pkg{}
		if err := dec.Decode(p); errors.Is(err, io.EOF) {
			return ps
		} else if err != nil {
			tb.Fatal(err)
		}
		ps = append(ps, p)
	}
}

// within reports whether path is dir or below it.
func within(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// rule says what a part of the module may import.
type rule struct {
	// part is a folder; the most specific rule counts.
	part string
	// may are the folders of the module that it may import, besides its own
	// part.
	may []string
	// stdOnly forbids everything outside the standard library and may.
	stdOnly bool
	// but are the exceptions to stdOnly.
	but []string
	// not are packages outside the module that it must not import.
	not []string
	// why is the reason, or what to do instead; shown with a violation.
	why string
}

// noStorage keeps the HTTP side away from what lies below the interfaces it declares.
var noStorage = []string{"go.etcd.io/bbolt", "github.com/hashicorp/raft"}

// rules are the layers of the module, and the only place that states them: add a
// package here. Siblings (fsm, cluster, dispatch, api) share the leaves fsm/model,
// fsm/datafile, fsm/job, dispatch/event and dispatch/expr, declare the interfaces they need, and meet in
// cmd/internal/node.
var rules = []rule{
	{part: "fsm/model", stdOnly: true, but: []string{"golang.org/x/text"}, why: "the vocabulary that every package shares"},
	{part: "fsm/model/routing", may: []string{"fsm/model"}, not: noStorage, why: "the index, the console and the importer rank subscriptions alike"},
	{part: "fsm/datafile", stdOnly: true, why: "whoever keeps files shares it"},
	{part: "fsm/seal", may: []string{"fsm/model", "fsm/datafile"}},
	{part: "fsm", not: []string{"math/rand", "math/rand/v2", "crypto/rand", module + "/fsm/job", module + "/fsm/keyring"}, why: "it declares Proposer and its observers, Apply is deterministic, and configuration in it would differ between nodes"},
	{part: "fsm/job", may: []string{"fsm/model"}, why: "the background jobs of every room share it"},
	{part: "fsm/keyring", may: []string{"fsm"}, why: "it runs beside the state machine, and declares what it needs of the other nodes"},
	{part: "cluster", may: []string{"fsm/job", "fsm/model", "fsm/datafile"}, why: "it replicates bytes and does not know the commands; it takes an Options struct"},
	{part: "dispatch/event", may: []string{"fsm/model"}, stdOnly: true},
	{part: "dispatch/expr", may: []string{"fsm/model", "dispatch/event"}, why: "the API checks what dispatch evaluates"},
	{part: "dispatch/index", may: []string{"fsm/model", "dispatch/event", "dispatch/expr"}, stdOnly: true},
	{part: "dispatch/outbox/idfile", may: []string{"fsm/datafile"}, stdOnly: true},
	{part: "dispatch/history/query", may: []string{"fsm/job", "fsm/model", "dispatch/event", "dispatch/expr", "dispatch/index", "dispatch/internal/timeline", "dispatch/internal/unpause", "dispatch/outbox", "dispatch/partition", "dispatch/peercall", "dispatch/stats", "dispatch/tail"}, why: "it declares the peers and parts of a node that it asks"},
	{part: "dispatch", may: []string{"fsm/job", "fsm/model", "fsm/datafile"}, why: "it reads the configuration through fsm/model and takes an Options struct"},
	{part: "api/forwarded", stdOnly: true},
	{part: "api", may: []string{"fsm/job", "fsm/model", "fsm/datafile", "dispatch/event", "dispatch/expr", "api/client", "api/configfile"}, not: noStorage, why: "it declares the interfaces it needs and takes an Options struct"},
	{part: "api/internal/rest", may: []string{"fsm/job", "fsm/model", "dispatch/event", "dispatch/expr", "api/client", "api/forwarded", "api/internal/advice", "api/internal/credential", "api/internal/fairshare", "api/internal/strictjson"}, not: noStorage, why: "the areas of the API build on it"},
	apiArea("subscriptions", "dispatch/expr", "api/internal/advice", "api/certfile", "api/internal/payloadschema", "api/internal/wire"),
	apiArea("events", "dispatch/expr", "api/internal/advice", "api/internal/payloadschema"),
	apiArea("accounts", "api/forwarded", "api/internal/credential"),
	apiArea("cluster"),
	{part: "api/internal/wire", may: []string{"fsm/model", "api/client"}, stdOnly: true, why: "the server, configuration files and the console share it"},
	{part: "api/internal/advice", may: []string{"fsm/model"}, not: noStorage, why: "the server and the console give the same warnings"},
	{part: "api/client", may: []string{"fsm/job", "fsm/model", "dispatch/event"}, not: noStorage, why: "a program that imports the client must not link the server"},
	{part: "api/certfile", may: []string{"fsm/model", "api/client"}, not: noStorage, why: "the API, the command line and the console read the same files"},
	{part: "api/configfile", may: []string{"fsm/model", "api/client", "api/internal/wire", "api/internal/strictjson", "api/internal/payloadschema"}, not: noStorage, why: "the command line and the console share the form of files"},
	{part: "api/console", may: []string{"fsm/job", "fsm/model", "dispatch/event", "api/client", "api/certfile", "api/configfile", "api/forwarded", "api/internal/wire", "api/internal/advice"}, not: noStorage},
	{part: "config", may: []string{"fsm/model", "fsm/datafile"}},
	{part: "chaos", may: []string{"fsm/job", "api/client", "fsm/model", "dispatch/dispatchtest"}},
	{part: "cmd/belfry", may: []string{"cmd/internal/backup", "cmd/internal/cli", "cmd/internal/node"}},
	{part: "cmd/internal/bucket", may: []string{"fsm/job", "config"}, why: "the node and the command line share it"},
	{part: "cmd/internal/backup", may: []string{"fsm/job", "cmd/internal/bucket", "config", "fsm/datafile"}, why: "the node and the command line share it"},
	{part: "cmd/internal/node", may: []string{"cmd/internal/backup", "cmd/internal/bucket", "fsm", "cluster", "dispatch", "api", "config"}},
	{part: "cmd/internal/cli", may: []string{"fsm/job", "config", "fsm/model", "fsm/datafile", "fsm/seal", "dispatch/event", "cmd/internal", "api/importer", "api/client", "api/certfile", "api/configfile"}},
	{part: "api/importer", may: []string{"fsm/job", "fsm/model", "api/client", "api/configfile"}},
	{part: "cmd/internal/demo", may: []string{"fsm/job", "fsm/model", "dispatch/event/sample", "cmd/internal/signature", "api/client"}},
	{part: "cmd/internal/bench", may: []string{"fsm/job", "fsm/model", "dispatch/event", "api/client"}, why: "it measures from outside"},
	{part: "cmd/internal/signature", may: []string{"fsm/model"}, stdOnly: true},
	{part: "cmd/internal/gendocs", may: []string{"config", "cmd/internal/cli"}},
	{part: "cmd/internal/layout"},
	{part: "cmd/internal/released"},
}

// apiArea is the rule for a package of handlers, which imports neither the root nor another area.
func apiArea(name string, may ...string) rule {
	all := []string{"fsm/model", "dispatch/event", "api/client", "api/internal/rest", "api/internal/fairshare", "api/internal/strictjson"}
	return rule{part: "api/internal/" + name, may: append(all, may...), not: noStorage, why: "what areas share belongs in api/internal/rest"}
}

// nowhere lists what no package imports, tests included, and why.
var nowhere = map[string]string{
	"log":                         "use the injected hclog.Logger (cmd/internal/cli/server takes it over and is the exception)",
	"log/slog":                    "use the injected hclog.Logger (fsm/model implements slog.LogValuer and is the exception)",
	"math/rand":                   "use math/rand/v2",
	"github.com/pkg/errors":       "use errors and fmt",
	"github.com/stretchr/testify": "standard library plus go-cmp",
}

// ruleOf finds the most specific rule.
func ruleOf(rel string) (rule, bool) {
	var best rule
	for _, r := range rules {
		if within(rel, r.part) && len(r.part) > len(best.part) {
			best = r
		}
	}
	return best, best.part != ""
}

// violation says why a package that is rel must not import imp, or "".
func violation(rel, imp string) string {
	r, ok := ruleOf(rel)
	if !ok {
		return "belongs to no layer: give it a rule in cmd/internal/layout"
	}
	because := ""
	if r.why != "" {
		because = ": " + r.why
	}
	if slices.ContainsFunc(r.not, func(n string) bool { return within(imp, n) }) {
		return "must not import " + imp + because
	}
	if !within(imp, module) {
		std := !strings.Contains(strings.SplitN(imp, "/", 2)[0], ".")
		if r.stdOnly && !std && !slices.ContainsFunc(r.but, func(b string) bool { return within(imp, b) }) {
			return "imports " + imp + ", but may import the standard library only" + because
		}
		return ""
	}
	target := strings.TrimPrefix(strings.TrimPrefix(imp, module), "/")
	if within(target, r.part) {
		return ""
	}
	if within(target, "cmd/internal/node") && r.part != "cmd/belfry" {
		return "imports cmd/internal/node, which only cmd/belfry may"
	}
	if slices.ContainsFunc(r.may, func(m string) bool { return within(target, m) }) {
		return ""
	}
	return "imports " + target + ", which is outside its layer" + because
}

func TestImports(t *testing.T) {
	t.Parallel()
	for _, p := range list(t, "-tags", "drill,chaos,interop,browser", "./...") {
		for _, imp := range p.Imports {
			if msg := violation(p.rel(), imp); msg != "" {
				t.Errorf("%s %s", p.rel(), msg)
			}
		}
		for _, imp := range slices.Concat(p.Imports, p.TestImports, p.XTestImports) {
			for bad, why := range nowhere {
				if (imp == bad || within(imp, bad) && strings.Contains(bad, ".")) && p.rel() != "fsm/model" && p.rel() != "cmd/internal/cli/server" {
					t.Errorf("%s imports %s: %s", p.rel(), imp, why)
				}
			}
		}
	}
}

// The rules refuse what they are there to refuse.
func TestViolation(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		rel, imp string
		ok       bool
	}{
		{"fsm", "cluster", false},
		{"fsm", "fsm/model", true},
		{"fsm", "fsm/seal", true},
		{"fsm", "fsm/job", false},
		{"fsm/model", "fsm", false},
		{"fsm/datafile", "fsm/model", false},
		{"cluster", "fsm/datafile", true},
		{"fsm/model", "github.com/google/uuid", false},
		{"fsm", "crypto/rand", false},
		{"fsm/seal", "crypto/rand", true},
		{"cluster", "fsm", false},
		{"cluster/transport", "fsm/model", true},
		{"cluster/transport", "dispatch/event", false},
		{"dispatch", "cluster", false},
		{"dispatch/outbox", "dispatch/event", true},
		{"dispatch/index", "dispatch/outbox", false},
		{"dispatch/history/query", "dispatch/outbox", true},
		{"dispatch/history/query", "dispatch", false},
		{"dispatch/history/query", "cluster", false},
		{"dispatch/history/query", "api", false},
		{"dispatch/webhook", "code.dny.dev/ssrf", true},
		{"dispatch/event", "fsm/model", true},
		{"dispatch/event", "fsm/datafile", false},
		{"api", "dispatch/event", true},
		{"api", "dispatch", false},
		{"api", "dispatch/webhook", false},
		{"api", "go.etcd.io/bbolt", false},
		{"api/console", "go.etcd.io/bbolt", false},
		{"api", "config", false},
		{"api/internal/events", "api/internal/rest", true},
		{"api/internal/events", "api/internal/accounts", false},
		{"api/internal/events", "api", false},
		{"api/internal/rest", "api/internal/events", false},
		{"config", "fsm/model", true},
		{"config", "fsm", false},
		{"cmd/internal/node", "api", true},
		{"cmd/internal/node", "cmd/internal/cli", false},
		{"cmd/internal/cli", "cmd/internal/node", false},
		{"cmd/belfry", "cmd/internal/node", true},
		{"cmd/internal/demo", "fsm", false},
		{"util", "fmt", false},
	} {
		imp := tt.imp
		if _, known := ruleOf(imp); known {
			imp = module + "/" + imp
		}
		if msg := violation(tt.rel, imp); (msg == "") != tt.ok {
			t.Errorf("%s imports %s: %q, want ok=%t", tt.rel, tt.imp, msg, tt.ok)
		}
	}
}

func TestPackageNames(t *testing.T) {
	t.Parallel()
	banned := []string{"util", "utils", "common", "types", "mocks", "helper", "helpers", "misc", "pkg", "base", "shared", "interfaces"}
	for _, p := range list(t, "./...") {
		for part := range strings.SplitSeq(p.rel(), "/") {
			if slices.Contains(banned, part) {
				t.Errorf("%s: %q says nothing about what is in it", p.rel(), part)
			}
		}
		if p.Name != "main" && p.Name != filepath.Base(p.ImportPath) {
			t.Errorf("%s is called package %s", p.rel(), p.Name)
		}
		if strings.Count(p.rel()+"/", "internal/") > 1 {
			t.Errorf("%s is an internal package inside another: move it to its room", p.rel())
		}
		if p.Doc == "" {
			t.Errorf("%s has no package comment", p.rel())
		}
	}
}

package console

import (
	"bytes"
	"encoding/json"
	"html/template"
	"net/http"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"
)

const (
	// maxPageCost is the processor time that a page may take, as a multiple of a plain table's.
	maxPageCost = 2.0
	// costRounds is how often a page near the limit is measured. A cheaper one needs fewer rounds.
	costRounds = 10
)

// Pages with 10,000 rows behind them are compared with a plain table of as many rows. The two
// take turns, because the speed of a shared processor varies more than twofold within seconds.
// What the fake API takes does not count.
func TestPages_fast(t *testing.T) { //nolint:paralleltest // it measures
	if raceDetector {
		t.Skip("the race detector distorts the costs")
	}
	table := plainTable(t, 10_000)
	for _, f := range fixtures() {
		if f.kind != "many" {
			continue
		}
		api := newFakeAPI()
		f.api(api)
		timed := &timedAPI{t: t, api: api}
		c := newConsole(t, timed)
		get(t, c, f.path) // parses the templates
		timed.spent = 0
		var pages, tables time.Duration
		var cost float64
		for round := 1; round <= costRounds; round++ {
			pages += costOf(t, func() { get(t, c, f.path) })
			tables += costOf(t, table)
			if cost = float64(pages-timed.spent) / float64(tables); cost <= maxPageCost*float64(round)/costRounds {
				break
			}
		}
		t.Logf("%-40s %.2f", f.path, cost)
		if cost > maxPageCost {
			t.Errorf("%s costs %.2f times as much as a plain table, want at most %.2f", f.path, cost, maxPageCost)
		}
	}
}

// plainTable returns a function that decodes and renders a list with the standard library alone.
func plainTable(t *testing.T, rows int) func() {
	t.Helper()
	type row struct{ Name, Description string }
	list, err := json.Marshal(slices.Repeat([]row{{"object.action", "Occurs when an object changes."}}, rows))
	if err != nil {
		t.Fatal(err)
	}
	table := template.Must(template.New("").Parse(`{{range .}}<tr><td>{{.Name}}<td>{{.Description}}{{end}}`))
	return func() {
		var decoded []row
		if err := json.Unmarshal(list, &decoded); err != nil {
			t.Fatal(err)
		}
		if err := table.Execute(new(bytes.Buffer), decoded); err != nil {
			t.Fatal(err)
		}
	}
}

// costOf returns the processor time that work takes, without collecting the garbage of earlier work.
func costOf(t *testing.T, work func()) time.Duration {
	t.Helper()
	runtime.GC()
	begin := processorTime(t)
	work()
	return processorTime(t) - begin
}

// timedAPI counts the time that answers take. It gives one after another, as
// what one takes of the processor could not be told from another's.
type timedAPI struct {
	t     *testing.T
	api   http.Handler
	mu    sync.Mutex
	spent time.Duration
}

func (a *timedAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	begin := processorTime(a.t)
	a.api.ServeHTTP(w, r)
	a.spent += processorTime(a.t) - begin
}

// processorTime is what the process has taken of the processor so far.
func processorTime(t *testing.T) time.Duration {
	t.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		t.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

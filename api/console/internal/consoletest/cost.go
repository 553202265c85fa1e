package consoletest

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

// Benchmark measures each page that has 10,000 rows behind it. The metric x-table is its processor
// time as a multiple of a plain table of as many rows; the aim is at most 2. The two take turns,
// because the speed of a shared processor varies within seconds. The fake API's time does not count.
func (p Pages) Benchmark(b *testing.B) {
	b.Helper()
	table := plainTable(b, 10_000)
	for _, f := range p.Fixtures {
		if f.Kind != "many" {
			continue
		}
		b.Run(f.name(), func(b *testing.B) {
			timed := &timedAPI{b: b, api: f.api()}
			c := New(b, timed)
			Get(b, c, f.Path) // parses the templates
			timed.spent = 0
			var pages, tables time.Duration
			for b.Loop() {
				pages += costOf(b, func() { Get(b, c, f.Path) })
				tables += costOf(b, table)
			}
			b.ReportMetric(float64(pages-timed.spent)/float64(b.N), "ns/op")
			b.ReportMetric(float64(pages-timed.spent)/float64(tables), "x-table")
		})
	}
}

// plainTable returns a function that decodes and renders a list with the standard library alone.
func plainTable(b *testing.B, rows int) func() {
	b.Helper()
	type row struct{ Name, Description string }
	list, err := json.Marshal(slices.Repeat([]row{{"object.action", "Occurs when an object changes."}}, rows))
	if err != nil {
		b.Fatal(err)
	}
	table := template.Must(template.New("").Parse(`{{range .}}<tr><td>{{.Name}}<td>{{.Description}}{{end}}`))
	return func() {
		var decoded []row
		if err := json.Unmarshal(list, &decoded); err != nil {
			b.Fatal(err)
		}
		if err := table.Execute(new(bytes.Buffer), decoded); err != nil {
			b.Fatal(err)
		}
	}
}

// costOf returns the processor time that work takes, without collecting the garbage of earlier work.
func costOf(b *testing.B, work func()) time.Duration {
	b.Helper()
	runtime.GC()
	begin := processorTime(b)
	work()
	return processorTime(b) - begin
}

// timedAPI adds up the processor time of the API's responses. It handles one request at a time,
// because the times of concurrent requests could not be told apart.
type timedAPI struct {
	b     *testing.B
	api   http.Handler
	mu    sync.Mutex
	spent time.Duration
}

func (a *timedAPI) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	begin := processorTime(a.b)
	a.api.ServeHTTP(w, r)
	a.spent += processorTime(a.b) - begin
}

// processorTime returns the processor time that the process has used so far.
func processorTime(b *testing.B) time.Duration {
	b.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

//go:build chaos && linux

package bench

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"example.com/belfry/fsm/job"
)

const (
	// A row is the median of readTurns turns, or of fewer once a node has spent rowBudget on it.
	// A turn repeats the row for turnLength.
	readTurns  = 5
	rowBudget  = time.Second
	turnLength = 30 * time.Millisecond
	// maxReadRatio is the rule: ten times as many other events cost at most twice as much.
	maxReadRatio = 2
	// Nodes are at rest when each uses less than restCPU in a second, on average.
	restCPU      = 60 * time.Millisecond
	restPatience = time.Minute
)

var readsSize = flag.Int("size", 100_000, "events of the smaller node of Figures_reads, a multiple of 1,000")

// cpuTime returns what the node has used. Unlike /proc and /metrics, its clock counts nanoseconds.
func (h *haystack) cpuTime() time.Duration {
	var used unix.Timespec
	must(0, unix.ClockGettime(int32(^h.node.Pid()<<3|2), &used)) // as clock_getcpuclockid(3) makes the id
	return time.Duration(used.Nano())
}

// requests returns how many the node has served, apart from its own checks of /livez.
func (h *haystack) requests(ctx context.Context) (n float64) {
	for line := range bytes.Lines(must(h.admin.Metrics(ctx))) {
		if !bytes.Contains(line, []byte(`route="/livez"`)) {
			addUp(line, map[string]*float64{"belfry_http_requests_total": &n})
		}
	}
	return n
}

// callerTime returns the CPU time of this process and of the commands that have ended.
func callerTime() (used time.Duration) {
	for _, who := range []int{unix.RUSAGE_SELF, unix.RUSAGE_CHILDREN} {
		var u unix.Rusage
		must(0, unix.Getrusage(who, &u))
		used += time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	return used
}

// readCost is what one row costs at one haystack.
type readCost struct {
	node, caller []float64 // ms, of each turn
	spent        time.Duration
	requests     int
	firstEvent   time.Duration // of a job that sends any
	wrong        string
}

// turn measures the row once more, and checks an answer.
func (c *readCost) turn(ctx context.Context, h *haystack, row readRow) (answer string) {
	ctx, cancel := context.WithTimeout(ctx, readsPatience)
	defer cancel()
	var err error
	h.hook.first.Store(nil)
	times, requests := 0, h.requests(ctx)
	began, node, caller := time.Now(), h.cpuTime(), callerTime()
	for times == 0 || err == nil && row.marks&isJob == 0 && time.Since(began) < turnLength {
		answer, err = row.ask(ctx, h)
		times++
	}
	node, caller = h.cpuTime()-node, callerTime()-caller
	c.node, c.caller = append(c.node, 1000*node.Seconds()/float64(times)), append(c.caller, 1000*caller.Seconds()/float64(times))
	c.spent += node
	// One request was for the metrics. A node counts each after its response, so a turn can miss its last.
	c.requests = max(c.requests, int(math.Round((h.requests(ctx)-requests-1)/float64(times))))
	if first := h.hook.first.Load(); first != nil && row.marks&isJob != 0 {
		c.firstEvent = first.Sub(began)
	}
	switch {
	case err != nil:
		c.wrong = err.Error()
	case row.marks&isJob == 0 && cutOff.MatchString(answer): // a job may end before it has counted
		c.wrong = "cut off"
	default:
		c.wrong = row.want(h, answer)
	}
	return answer
}

func typical(turns []float64) float64 {
	return median(len(turns), func(i int) float64 { return turns[i] })
}

// shortFigure writes a decimal only below ten.
func shortFigure(v float64) string {
	if v < 9.95 {
		return fmt.Sprintf("%.1f", v)
	}
	return fmt.Sprintf("%.0f", v)
}

// readCells returns one build's cells of a row: the node's CPU time, its ratio, and notes.
func readCells(row readRow, small, large readCost) string {
	both := func(a, b float64) string { return shortFigure(a) + " → " + shortFigure(b) }
	ratio := typical(large.node) / typical(small.node)
	shown := shortFigure(ratio)
	if row.marks&readsAll != 0 {
		shown = "(" + shown + ")"
	} else if ratio > maxReadRatio {
		shown = "**" + shown + "**"
	}
	var notes []string
	if row.through == "command" || row.through == "Go" {
		notes = append(notes, "caller "+both(typical(small.caller), typical(large.caller))+" ms")
	}
	if large.firstEvent > 0 {
		notes = append(notes, "first event "+both(small.firstEvent.Seconds(), large.firstEvent.Seconds())+" s")
	}
	if small.wrong != "" {
		notes = append(notes, "**small: "+small.wrong+"**")
	}
	if large.wrong != "" {
		notes = append(notes, "**large: "+large.wrong+"**")
	}
	return fmt.Sprintf(" %s | %s | %d → %d | %s |", both(typical(small.node), typical(large.node)), shown, small.requests, large.requests, strings.Join(notes, "; "))
}

// awaitRest waits until no node is still working on what came before.
func awaitRest(t *testing.T, all []*haystack) {
	t.Helper()
	used := func() (sum time.Duration) {
		for _, h := range all {
			sum += h.cpuTime()
		}
		return sum
	}
	ctx, cancel := context.WithTimeout(t.Context(), restPatience)
	defer cancel()
	if !await(ctx, func() bool {
		before := used()
		job.Sleep(t.Context(), time.Second)
		return used()-before < time.Duration(len(all))*restCPU
	}) {
		fmt.Printf("%s: WARNING: the nodes do not come to rest, so the figures include their own work\n", t.Name())
	}
}

// measureRow has the haystacks take turns. Only a wrong answer of the first two fails: the others are the rival's.
func measureRow(t *testing.T, row readRow, all []*haystack) []readCost {
	t.Helper()
	if row.marks&isJob != 0 {
		awaitRest(t, all)
	}
	costs := make([]readCost, len(all))
	for turn := range readTurns {
		for i, h := range all {
			c := &costs[i]
			if turn > 0 && (row.marks&isJob != 0 || c.spent > rowBudget || c.wrong != "") {
				continue
			}
			answer := c.turn(t.Context(), h, row)
			if c.wrong != "" && i < 2 {
				t.Errorf("at %d events: %s: %.300s", h.size, c.wrong, answer)
			}
		}
	}
	return costs
}

// TestFigures_reads times every read and job at -size events and at ten times as many.
func TestFigures_reads(t *testing.T) {
	if *readsSize < 1000 || *readsSize%1000 != 0 {
		t.Fatal("-size must be a multiple of 1,000")
	}
	builds := []string{builtBinary(t)}
	if *rival != "" {
		builds = append(builds, *rival)
	}
	var all []*haystack
	head, line := "| through | what |", "| --- | --- |"
	for _, build := range builds {
		all = append(all, openHaystack(t, build, *readsSize), openHaystack(t, build, 10**readsSize))
		head += " " + filepath.Base(build) + ": node's CPU, ms | ratio | requests | notes |"
		line += strings.Repeat(" --- |", 4)
	}
	for _, h := range all {
		h.signIn(t.Context())
	}
	awaitRest(t, all)
	table := []string{head, line}
	for _, row := range readRows() {
		t.Run(row.through+"/"+row.name, func(t *testing.T) {
			costs, cells := measureRow(t, row, all), "| "+row.through+" | "+row.name+" |"
			for i := 0; i < len(costs); i += 2 {
				cells += readCells(row, costs[i], costs[i+1])
			}
			t.Log(cells)
			table = append(table, cells)
		})
	}
	fmt.Printf("%d → %d events\n\n%s\n\n", *readsSize, 10**readsSize, strings.Join(table, "\n"))
}

//go:build drill && linux

package drill

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/chaos/process"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// frail is a single node, which no other can help, on a disk that fails.
type frail struct {
	*Node

	t      *testing.T
	disk   *process.Disk
	rng    *rand.Rand
	logged int // before its last start
}

// slowSync widens the steps of a node, so that a fault meets one under way.
const slowSync = 10 * time.Millisecond

func newFrail(t *testing.T, s *Site) *frail {
	t.Helper()
	if err := process.LossyDisks(); err != nil {
		t.Skip(err)
	}
	f := &frail{Node: s.Node("solo", "--bootstrap", "--min-free-disk", "16MiB"), t: t, rng: rand.New(rand.NewPCG(1, 2))}
	f.Env = []string{"GODEBUG=asyncpreemptoff=1"} // its signals would interrupt a slow sync, as on no real disk
	err := os.Mkdir(f.Dir, 0o700)
	if err == nil {
		f.disk, err = process.NewDisk(f.Dir, f.Dir+".disk")
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		f.Kill()
		if err := f.disk.Close(); err != nil {
			t.Error(err)
		}
	})
	return f
}

func (f *frail) start() {
	f.logged = len(f.Log())
	f.disk.SetFault(process.DiskFault{SyncTakes: slowSync})
	f.Start()
}

func (f *frail) losePower() {
	f.Kill()
	if _, err := f.disk.PowerFail(f.rng); err != nil {
		f.t.Fatal(err)
	}
}

// fillDisk has every write fail for a second. The node may stop because of that, and is killed if not.
func (f *frail) fillDisk() {
	f.disk.SetFault(process.DiskFault{WriteErr: syscall.ENOSPC})
	within(f.t.Context(), time.Second, func() bool { return !f.Alive() })
	f.Kill()
}

// interrupt has a fault strike at once, and then ever later after begun, until the node gets its work done in between.
func (f *frail) interrupt(work string, fault func(*frail), step time.Duration, begun, done func() bool) {
	f.t.Helper()
	if done() {
		f.t.Fatalf("%s is done before the first fault, so the drill proves nothing", work)
	}
	for n := 1; time.Duration(n)*step < patience/4; n++ {
		fault(f)
		f.start()
		f.s.Wait(work+" goes on", begun)
		if within(f.t.Context(), time.Duration(n)*step, done) {
			f.t.Logf("%s: done after %d faults", work, n)
			return
		}
	}
	f.t.Fatalf("%s does not end", work)
}

// TestDrill_historyFaults: power fails, or the disk is full, while history is migrated from release
// 0.2, written and erased. No pending delivery is lost. History that was on disk survives the
// power failures; on a full disk the node may remove it. An event is missing, or the unsynced
// end of a segment damaged, only where a gap is reported.
func TestDrill_historyFaults(t *testing.T) {
	old := Release(t, "033c351")
	t.Run("power", func(t *testing.T) { historyFaults(t, old, (*frail).losePower, false) })
	t.Run("full", func(t *testing.T) { historyFaults(t, old, (*frail).fillDisk, true) })
}

func historyFaults(t *testing.T, old string, fault func(*frail), full bool) {
	t.Helper()
	s := New(t)
	f, m := newFrail(t, s), newMessages(t, s)
	c := s.Client(f.Node)
	m.mayLack = full
	f.Binary = old
	f.Start()
	f.Ready()
	hook, down := s.Webhook(), s.Webhook()
	down.Answer(503)
	for name, h := range map[string]*Webhook{"reports": hook, "released": hook, "pending": down} {
		s.Subscribe(name, h.URL())
	}
	arrived(s, hook, m.post(c, "released", 1000))
	waiting := m.post(c, "pending", 200)
	f.Stop()

	exists := func(name string) bool { _, err := os.Stat(filepath.Join(f.Dir, name)); return err == nil }
	f.Binary = ""
	f.start()
	s.Wait("the migration has begun", func() bool {
		files, _ := os.ReadDir(filepath.Join(f.Dir, "attempts.db.segments")) // asked again
		return slices.ContainsFunc(files, func(e os.DirEntry) bool { return !strings.HasPrefix(e.Name(), "ledger") })
	})
	from := "state found"
	if full { // at the open, it would remove the released file at once
		from = "initial configuration"
	}
	started := func() bool { return strings.Contains(f.Log()[f.logged:], from) }
	f.interrupt("the migration", fault, 150*time.Millisecond, started, func() bool { return !exists("attempts.db") })
	f.Ready()
	m.check(c, "released", false)

	load := s.Load("reports", f.Node)
	for n := range 3 {
		waiting = append(waiting, m.post(c, "pending", 100)...)
		s.For(time.Duration(n) * 300 * time.Millisecond)
		fault(f)
		f.start()
	}

	state := m.erase(c)
	f.interrupt("the erasure", fault, 200*time.Millisecond, f.IsReady, func() bool { return state().State == client.ErasureDone })
	f.losePower() // DONE must be on disk
	if found := holders(t, f.Node); found != nil {
		t.Errorf("the number is still in %q", found)
	}
	down.Answer(0)
	f.start()
	f.Ready()
	m.check(c, "released", true)
	arrived(s, down, waiting)
	for id := range down.Taken() {
		if _, erased := m.about[id]; erased {
			t.Errorf("%s was delivered after its erasure", id)
		}
	}
	load.Settled(hook)
	for _, id := range slices.Concat(waiting, load.accepted) {
		if _, err := c.Event(t.Context(), id); model.CodeOf(err) == model.CodeNotFound {
			m.wantGap(c, id)
		} else if err != nil {
			t.Fatalf("event %s: %v", id, err)
		}
	}
	for line := range strings.Lines(f.Log()) {
		if !strings.Contains(line, "is damaged") {
			continue
		}
		// A power failure may keep a later block of an open segment and lose an earlier one. Nothing else explains damage.
		if full || !strings.Contains(line, "a file of the history is damaged") || !strings.Contains(line, `"sealed":false`) {
			t.Errorf("a fault has damaged a file: %s", line)
		}
		l, err := c.SearchEvents(t.Context(), event.Filter{EventID: "none", From: m.began}, client.Part{})
		if err != nil || !slices.ContainsFunc(l.Gaps, func(g event.Gap) bool { return g.Reason == event.GapDamaged }) {
			t.Errorf("the gaps are %+v, %v, after: %s", l.Gaps, err, line)
		}
	}
}

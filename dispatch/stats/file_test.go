package stats

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"example.com/belfry/dispatch/event"
)

// start is the start of a node with the file at path.
func start(tb testing.TB, c *clock, path string) *File {
	tb.Helper()
	f, _ := loaded(tb, c, path) // its effects are what the tests look at
	return f
}

func loaded(tb testing.TB, c *clock, path string) (*File, error) {
	tb.Helper()
	f := NewFile(c.recorder(), path, hclog.NewNullLogger())
	tb.Cleanup(f.close)
	return f, f.load(tb.Context())
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

func TestFile_Run(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		path, r := filepath.Join(t.TempDir(), "stats.log"), New(Options{})
		ctx, stop := context.WithCancel(t.Context())
		f := NewFile(r, path, hclog.NewNullLogger())
		go func() { _ = f.Run(ctx) }() // it returns nil
		<-f.Loaded()
		synctest.Wait()
		if r.IncompleteBefore("a", day).IsZero() {
			t.Error("a node without a file knows of nothing that is missing")
		}
		r.Founded()
		r.Attempt("a", "p", "gone", 0)
		time.Sleep(writeEvery)
		synctest.Wait()
		killed := start(t, &clock{time.Now()}, path).r
		if attempts(killed, "a", Window) != 1 || !killed.IncompleteBefore("a", month).IsZero() || killed.Activity("a", nil)[0].FailedAt.IsZero() {
			t.Errorf("after a kill: %d attempts", attempts(killed, "a", Window))
		}
		size := f.size
		time.Sleep(time.Hour)
		synctest.Wait()
		if f.size != size {
			t.Errorf("an idle node has written %d bytes", f.size-size)
		}
		r.Attempt("a", "p", "ok", 0)
		stop()
		synctest.Wait()
		if n := attempts(start(t, &clock{time.Now()}, path).r, "a", day); n != 2 {
			t.Errorf("after a stop: %d attempts, want 2", n)
		}
	})
}

// Whichever byte is wrong, nothing counts twice, a loss is admitted, and a peer makes it
// up. INV stats-file-harmless, stats-gaps-named.
func TestFile_damage(t *testing.T) {
	t.Parallel()
	c, path := newClock(), filepath.Join(t.TempDir(), "stats.log")
	f := start(t, c, path)
	f.r.Founded()
	var last int64
	for i := range 3 {
		last = f.size
		f.r.Attempt("a", strconv.Itoa(i), "ok", 0)
		f.save(false)
	}
	whole, err := os.ReadFile(path)
	must(t, err)
	try := func(what string, content []byte, silent int64) {
		t.Helper()
		must(t, os.WriteFile(path, content, 0o600))
		again := start(t, c, path)
		defer again.close()
		if n := attempts(again.r, "a", day); n > 3 || n < silent && again.r.IncompleteBefore("a", day).IsZero() {
			t.Errorf("%s: %d attempts, and nothing is said to be missing", what, n)
		}
		follow(t, again.r, f.r, &Position{})
		if attempts(again.r, "a", day) != 3 || !again.r.IncompleteBefore("a", day).IsZero() {
			t.Errorf("%s: %d attempts after asking a peer", what, attempts(again.r, "a", day))
		}
	}
	for i := range whole {
		wrong, silent := slices.Clone(whole), int64(3)
		wrong[i] ^= 0x40
		if int64(i) >= last && int64(i) < last+int64(frameHead) {
			silent = 2 // like a last write that was cut short
		}
		try("byte "+strconv.Itoa(i), wrong, silent)
	}
	try("empty", nil, 3)
	try("zeros", make([]byte, 5000), 3)
	for _, torn := range [][]byte{whole[:last+3], whole[:len(whole)-1], append(whole[:last:last], make([]byte, 100)...)} {
		must(t, os.WriteFile(path, torn, 0o600))
		again := start(t, c, path)
		again.r.Attempt("a", "0", "ok", 0)
		again.save(true)
		if r := start(t, c, path).r; attempts(r, "a", day) != 3 || !r.IncompleteBefore("a", day).IsZero() {
			t.Errorf("after a torn write and one more: %d attempts", attempts(r, "a", day))
		}
	}
}

// A power failure keeps any of the sectors that were not synced, and the others read as zeros.
// That costs the last frame and is no damage. The same hole in an earlier frame is.
func TestFile_powerFailure(t *testing.T) {
	t.Parallel()
	const profiles = 40 // so that a frame has several sectors
	c, path := newClock(), filepath.Join(t.TempDir(), "stats.log")
	f := start(t, c, path)
	f.r.Founded()
	var ends []int
	for range 3 {
		for i := range profiles {
			f.r.Attempt("a", strconv.Itoa(i), "ok", 0)
		}
		f.save(false)
		ends = append(ends, int(f.size))
	}
	whole, err := os.ReadFile(path)
	must(t, err)
	if ends[2]-ends[1] < 3*sector {
		t.Fatalf("the frames end at %v, and are too short for a hole in the middle", ends)
	}
	restart := func(zerosFrom, to int) (*File, error) {
		holed := slices.Clone(whole)
		clear(holed[zerosFrom:to])
		must(t, os.WriteFile(path, holed, 0o600))
		return loaded(t, c, path)
	}
	for at := ends[1] / sector * sector; at < ends[2]; at += sector {
		again, err := restart(max(at, ends[1]), min(at+sector, ends[2]))
		if err != nil {
			t.Errorf("without the sector at %d: %v", at, err)
		}
		again.r.Attempt("a", "0", "ok", 0)
		again.save(true)
		if r := start(t, c, path).r; attempts(r, "a", day) != 2*profiles+1 || !r.IncompleteBefore("a", day).IsZero() {
			t.Errorf("without the sector at %d: %d attempts, incomplete before %v", at, attempts(r, "a", day), r.IncompleteBefore("a", day))
		}
	}
	for at := ends[0] / sector * sector; at < ends[1]; at += sector {
		if again, err := restart(max(at, ends[0]), min(at+sector, ends[1])); err == nil || again.r.IncompleteBefore("a", day).IsZero() {
			t.Errorf("the loss of the synced sector at %d is not reported: %v", at, err)
		}
	}
	if _, err := restart(ends[1]-2*sector, ends[2]); err == nil {
		t.Error("zeros from within a synced frame to the end are not reported")
	}
}

// INV stats-file-harmless.
func TestFile_unwritable(t *testing.T) {
	t.Parallel()
	c, path := newClock(), filepath.Join(t.TempDir(), "stats.log")
	var log bytes.Buffer
	f := start(t, c, path)
	f.log = hclog.New(&hclog.LoggerOptions{Output: &log})
	f.r.Founded()
	f.save(false)
	must(t, f.out.Close())
	must(t, os.MkdirAll(filepath.Join(path+newSuffix, "in the way"), 0o700))
	for _, wait := range []time.Duration{retryEvery - 1, 1, 0} {
		f.r.Attempt("a", "p", "ok", 0)
		f.save(false)
		c.pass(wait)
	}
	if n := testutil.ToFloat64(f.failed); n != 2 || bytes.Count(log.Bytes(), []byte("cannot save")) != 1 || attempts(f.r, "a", day) != 3 {
		t.Errorf("%v failures: %s", n, &log)
	}
	if start(t, c, path).r.IncompleteBefore("a", day).IsZero() {
		t.Error("a restart does not know that the file is behind")
	}
	must(t, os.RemoveAll(path+newSuffix))
	c.pass(retryEvery)
	f.save(false)
	if r := start(t, c, path).r; attempts(r, "a", day) != 3 || !r.IncompleteBefore("a", day).IsZero() {
		t.Errorf("%d attempts were saved later, want 3", attempts(r, "a", day))
	}
}

func TestFile_bounded(t *testing.T) {
	t.Parallel()
	c, path := newClock(), filepath.Join(t.TempDir(), "stats.log")
	f, rounds := start(t, c, path), int64(0)
	for before := int64(0); f.size >= before; rounds++ {
		if before = f.size; before > int64(rewriteFactor*f.r.t.bytes+minRewrite+pageBytes) {
			t.Fatalf("the file has %d bytes", before)
		}
		for i := range 2000 {
			f.r.Attempt(strconv.Itoa(i), "p", "ok", 0)
		}
		f.save(false)
	}
	if n := used(start(t, c, path).r, "*").Attempts; n != 2000*rounds || f.size > int64(f.r.t.bytes) {
		t.Errorf("%d attempts in %d bytes after a rewrite, want %d", n, f.size, 2000*rounds)
	}
}

func TestFile_leavesRoom(t *testing.T) {
	t.Parallel()
	c, path := newClock(), filepath.Join(t.TempDir(), "stats.log")
	f := start(t, c, path)
	for i := range 2000 {
		f.r.Attempt(strconv.Itoa(i), "p", "ok", 0)
	}
	for _, lacks := range []int{1, 0} {
		f.Spare = func() int64 { return int64(f.r.t.bytes - lacks) }
		f.save(true)
		if _, err := os.Stat(path); (err == nil) != (lacks == 0) {
			t.Errorf("with %d bytes too few: %v", lacks, err)
		}
	}
}

func TestFile_cannotBeOpened(t *testing.T) {
	t.Parallel()
	c, path := newClock(), filepath.Join(t.TempDir(), "stats.log")
	must(t, os.Symlink(path, path))
	f := start(t, c, path)
	f.r.Attempt("a", "p", "ok", 0)
	f.save(true)
	if _, err := os.Lstat(path + unreadSuffix); err != nil || attempts(start(t, c, path).r, "a", day) != 1 {
		t.Errorf("the file was not set aside for a new one: %v", err)
	}
}

// A node that starts with a wrong clock keeps its figures until it knows the cluster's time.
func TestFile_clockNotAgreed(t *testing.T) {
	t.Parallel()
	for agreed, want := range map[bool]int64{false: 1, true: 0} {
		c, path := newClock(), filepath.Join(t.TempDir(), "stats.log")
		f := start(t, c, path)
		f.r.Attempt("a", "p", "ok", 0)
		f.save(true)
		c.pass(3 * month)
		f = NewFile(New(Options{Now: c.Now, Agreed: func() bool { return agreed }}), path, hclog.NewNullLogger())
		t.Cleanup(f.close)
		must(t, f.load(t.Context()))
		c.pass(-3 * month)
		agreed = true
		if got := attempts(f.r, "a", Window); got != want {
			t.Errorf("%d attempts, want %d", got, want)
		}
	}
}

// Failures that were saved while the clock was ahead do not make a webhook fail after a restart.
func TestFile_fromTheFuture(t *testing.T) {
	t.Parallel()
	c, path, agreed := newClock(), filepath.Join(t.TempDir(), "stats.log"), false
	f := start(t, c, path)
	f.r.Attempt("a", "p", "temporary", 0)
	f.r.Deliveries("a", "p", event.StatusDead, 1)
	f.save(true)
	c.pass(-month)
	f.r.Attempt("a", "p", "ok", 0)
	f.save(true)
	f = NewFile(New(Options{Now: c.Now, Agreed: func() bool { return agreed }}), path, hclog.NewNullLogger())
	t.Cleanup(f.close)
	must(t, f.load(t.Context()))
	agreed = true
	if got := f.r.Latest("a")[Webhook{"a", "p"}]; !got.Success.Equal(c.now) || !f.r.Activity("a", nil)[0].FailedAt.IsZero() || got.Dead != 0 {
		t.Errorf("at %s: %+v", c.now, got)
	}
}

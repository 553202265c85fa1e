package outbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// raised drives a store that moves ids to files early.
func raised(t *testing.T, o Options) *driver {
	t.Helper()
	return raisedTo(t, model.FeatureLevel, o)
}

func raisedTo(t *testing.T, level uint64, o Options) *driver {
	t.Helper()
	if o.TableIDs == 0 {
		o.TableIDs = 10
	}
	return driveAt(t, level, openTest(t, o))
}

// settled accepts events with these ids and has them delivered.
func (d *driver) settled(at time.Time, window time.Duration, prefix string, from, to int) {
	d.t.Helper()
	a, s := &Accept{At: at}, &Settle{At: at}
	for i := from; i < to; i++ {
		id := fmt.Sprint(prefix, i)
		a.Events = append(a.Events, AcceptedEvent{
			Event: given(id), Request: i, Digest: [32]byte{1}, ForgetAt: at.Add(window), Targets: []Target{{DeliveryID: "d-" + id, ProfileID: "p"}},
		})
		s.Settlements = append(s.Settlements, Settlement{DeliveryID: "d-" + id, Status: event.StatusDelivered, Attempt: 1})
	}
	d.apply(a)
	d.apply(s)
}

// knows posts the ids again and fails for those that are answered otherwise. Those
// that are new have no deliveries.
func (d *driver) knows(at time.Time, what, prefix string, from, to int, want event.Acceptance) {
	d.t.Helper()
	a := &Accept{At: at}
	for i := from; i < to; i++ {
		a.Events = append(a.Events, AcceptedEvent{Event: given(fmt.Sprint(prefix, i)), Request: i, Digest: [32]byte{1}, ForgetAt: at.Add(1)})
	}
	rs, err := DecodeResults(d.apply(a).([]byte))
	if err != nil {
		d.t.Fatal(err)
	}
	for i, r := range rs {
		if r.Status != want {
			d.t.Fatalf("%s: %s%d is answered %+v, want %s", what, prefix, from+i, r, want)
		}
	}
}

func filesIn(t *testing.T, s *Store) int {
	t.Helper()
	names, err := os.ReadDir(FilesDir(s.opts.Path))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	return len(names)
}

// Ids are known for their whole window, whichever way they went: to files, through
// merges, a restart, and a snapshot to another node. Then their files go.
func TestEventIDs_wholeWindow(t *testing.T) {
	t.Parallel()
	const n, hour = 600, time.Hour
	path := filepath.Join(t.TempDir(), "o.db")
	d := raised(t, Options{Path: path, Limits: Limits{Receipts: 5}})
	flush := func() {
		t.Helper()
		d.s.spill()
		if err := d.s.Flush(); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 24 {
		d.settled(testEpoch.Add(time.Duration(i)*hour), 24*hour, "e", i*n/24, (i+1)*n/24)
		flush()
	}
	at := testEpoch.Add(24*hour - 1)
	check := func(what string) {
		t.Helper()
		d.knows(at, what, "e", 0, n, event.Duplicate)
		if got := d.accept(at, given("e3"), 2, 24*hour, "x"); !got.Conflict {
			t.Errorf("%s: other content is answered %+v", what, got)
		}
		if !d.s.knows("acme", "e3") || d.s.knows("other", "e3") {
			t.Errorf("%s: want the id of acme to be known, and that of another account not", what)
		}
	}
	check("at the end of the window")
	if in := d.s.st.receipts.settled; in >= 20 || filesIn(t, d.s) < 5 || filesIn(t, d.s) > partsPerWindow+maxFiles+2 {
		t.Errorf("%d settled ids are in memory, %d files: want fewer than 20, and a few files", in, filesIn(t, d.s))
	}
	if err := d.s.Close(); err != nil {
		t.Fatal(err)
	}
	d = drive(t, openTest(t, Options{Path: path, TableIDs: 10}))
	check("after a restart")

	snapshot := snapshotOf(t, d.s)
	other := drive(t, openTest(t, Options{TableIDs: 10}))
	if err := other.s.Restore(io.NopCloser(bytes.NewReader(snapshot))); err != nil {
		t.Fatal(err)
	}
	sameDigest(t, d.s, other.s)
	first := d
	d = drive(t, other.s)
	check("on a node that joined")

	d = first
	d.knows(at.Add(1), "after the window", "e", 0, n/24, event.Accepted)
	d.knows(at.Add(1), "after the window of others", "e", n/24, n, event.Duplicate)
	d.apply(&Retain{At: at.Add(48 * hour), Retention: Retention{Age: 1, Bytes: 1, Count: 1}})
	flush()
	if got, files := d.s.Stats().Receipts, filesIn(t, d.s); got != 0 || files != 0 {
		t.Errorf("two days later %d ids are remembered and there are %d files", got, files)
	}
}

// More ids than the limit: the oldest go, a part at a time, and it is told how long
// ids are remembered now.
func TestEventIDs_limit(t *testing.T) {
	t.Parallel()
	const limit = 160
	d := raised(t, Options{Limits: Limits{EventIDs: limit}, IdempotencyWindow: 24 * time.Hour})
	minute := func(i int) time.Time { return testEpoch.Add(time.Duration(i) * time.Minute) }
	for i := range limit {
		d.settled(minute(i), 24*time.Hour, "e", i, i+1)
	}
	if w := d.s.IDWindow(minute(limit)); w.Short() {
		t.Errorf("at the limit: %+v", w)
	}
	d.knows(minute(limit), "at the limit", "e", 0, limit, event.Duplicate)
	d.settled(minute(limit), 24*time.Hour, "e", limit, limit+1)
	d.knows(minute(limit), "one above", "e", limit/partsPerLimit, limit+1, event.Duplicate)
	if w, want := d.s.IDWindow(minute(limit)), (limit-limit/partsPerLimit)*time.Minute; !w.Short() || w.Now != want {
		t.Errorf("one above the limit: %+v, want %s", w, want)
	}
	d.knows(minute(limit), "one above", "e", 0, limit/partsPerLimit, event.Accepted)
	later := minute(limit).Add(25 * time.Hour)
	d.settled(later, 24*time.Hour, "late", 0, 1)
	if w := d.s.IDWindow(later); w.Short() {
		t.Errorf("when what was dropped would be over: %+v", w)
	}
}

func TestRemember_bounds(t *testing.T) {
	t.Parallel()
	d := raised(t, Options{})
	for n, ok := range map[int]bool{MinEventIDs - 1: false, MinEventIDs: true, MaxEventIDs: true, MaxEventIDs + 1: false} {
		if err, refused := d.apply(&Remember{At: testEpoch, EventIDs: n}).(*model.Error); refused == ok {
			t.Errorf("%d ids: %v", n, err)
		} else if ok && d.s.EventIDs() != n {
			t.Errorf("%d ids were set and there may be %d", n, d.s.EventIDs())
		}
	}
}

// What is known when the cluster is raised to level 2 stays known.
func TestEventIDs_raise(t *testing.T) {
	t.Parallel()
	d := driveAt(t, 0, openTest(t, Options{TableIDs: 10}))
	at := testEpoch
	d.settled(at, time.Hour, "e", 0, 500)
	d.accept(at, given("pending"), 1, time.Hour, "p1")
	if err := d.s.Flush(); err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(snapshotOf(t, d.s), metaEventIDs) {
		t.Error("below level 2 the snapshot has what release 0.1 does not know")
	}
	d.apply(&Raise{Level: model.LevelTwo})
	d.s.spill()
	d.knows(at.Add(time.Hour-1), "after the raise", "e", 0, 500, event.Duplicate)
	d.knows(at.Add(time.Hour), "after their window", "e", 0, 500, event.Accepted)
	if got := d.accept(at.Add(2*time.Hour), given("pending"), 1, time.Hour, "p2"); got.Status != event.Duplicate {
		t.Errorf("what was pending is answered %+v", got)
	}
}

// One command from a clock that was far ahead sets log time, which then stands
// still until the other clocks have caught up. Ids are remembered all the same.
func TestEventIDs_clockAhead(t *testing.T) {
	t.Parallel()
	for name, ahead := range map[string]time.Time{"15 days": testEpoch.Add(15 * 24 * time.Hour), "the last instant": time.Date(2261, 12, 31, 23, 59, 59, 999999999, time.UTC)} {
		d := raised(t, Options{})
		d.apply(&Accept{At: ahead})
		d.settled(testEpoch, 24*time.Hour, "e", 0, 50)
		d.s.spill()
		d.knows(testEpoch.Add(23*time.Hour), name, "e", 0, 50, event.Duplicate)
	}
}

// A replay does not prolong the life of an id, and does not end it.
func TestEventIDs_replay(t *testing.T) {
	t.Parallel()
	d := raised(t, Options{})
	at := testEpoch
	d.accept(at, given("e0"), 1, time.Hour, "d")
	d.settle(at, Settlement{DeliveryID: "d", Status: event.StatusDead, Attempt: 1})
	d.settled(at, time.Hour, "other", 0, 40)
	d.s.spill()
	d.revive(&Revive{At: at, IDs: []string{"d"}})
	d.knows(at, "while it is replayed", "e", 0, 1, event.Duplicate)
	d.settle(at, Settlement{DeliveryID: "d", Status: event.StatusDelivered, Attempt: 2})
	d.knows(at.Add(time.Hour-1), "after the replay", "e", 0, 1, event.Duplicate)
	d.knows(at.Add(time.Hour), "after the window", "e", 0, 1, event.Accepted)
}

// A snapshot is read to its end although the files of it went meanwhile, and a
// damaged one leaves the old ids and no file behind.
func TestEventIDs_snapshotWhileFilesGo(t *testing.T) {
	t.Parallel()
	d := raised(t, Options{})
	d.settled(testEpoch, time.Hour, "e", 0, 100)
	d.s.spill()
	snap, err := d.s.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	d.apply(&Retain{At: testEpoch.Add(time.Hour), Retention: Retention{Age: 1, Bytes: 1, Count: 1}})
	if err := d.s.Flush(); err != nil {
		t.Fatal(err)
	}
	var sink memSink
	if err := snap.Persist(&sink); err != nil {
		t.Fatal(err)
	}
	snap.Release()
	if n := filesIn(t, d.s); n != 0 {
		t.Errorf("%d files are left", n)
	}
	other := raised(t, Options{})
	other.settled(testEpoch, time.Hour, "mine", 0, 100)
	other.s.spill()
	before := filesIn(t, other.s)
	good := sink.Bytes()
	for at := 0; at < len(good); at += 101 {
		bad := bytes.Clone(good)
		bad[at] ^= 0x40
		if other.s.Restore(io.NopCloser(bytes.NewReader(bad))) == nil {
			t.Fatalf("restored with a flipped bit at %d", at)
		}
	}
	if n := filesIn(t, other.s); n != before {
		t.Errorf("%d files, %d before", n, before)
	}
	other.knows(testEpoch, "after damaged snapshots", "mine", 0, 100, event.Duplicate)
	if err := other.s.Restore(io.NopCloser(bytes.NewReader(good))); err != nil {
		t.Fatal(err)
	}
	other = drive(t, other.s)
	other.knows(testEpoch, "after the snapshot", "e", 0, 100, event.Duplicate)
}

// A record that is not as it was written ends the node, soon after the start and
// before it answers wrongly.
func TestEventIDs_damaged(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "o.db")
	d := raised(t, Options{Path: path})
	d.settled(testEpoch, time.Hour, "e", 0, 20)
	d.s.spill()
	if err := d.s.Close(); err != nil {
		t.Fatal(err)
	}
	names, err := filepath.Glob(FilesDir(path) + "/*")
	if err != nil || len(names) != 1 {
		t.Fatal(names, err)
	}
	b, err := os.ReadFile(names[0])
	if err != nil {
		t.Fatal(err)
	}
	b[100] ^= 1 // within the first record
	if err := os.WriteFile(names[0], b, 0o600); err != nil {
		t.Fatal(err)
	}
	s := openTest(t, Options{Path: path})
	if err := s.Run(t.Context()); err == nil || !strings.Contains(err.Error(), names[0]) {
		t.Errorf("the store ran and ended with %v", err)
	}
	func() {
		defer func() {
			if p := recover(); p == nil {
				t.Error("a damaged record was an answer")
			}
			s.mu.Unlock() // the process would have ended
		}()
		drive(t, s).knows(testEpoch, "damaged", "e", 0, 20, event.Duplicate)
	}()
	if err := os.Remove(names[0]); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if again, err := Open(Options{Path: path}); err == nil {
		t.Error("opened without a file of event ids")
		_ = again.Close()
	}
}

// Run moves ids by itself.
func TestEventIDs_run(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := raised(t, Options{})
		ended := make(chan error, 1)
		ctx, cancel := context.WithCancel(t.Context())
		go func() { ended <- d.s.Run(ctx) }()
		d.settled(time.Now(), 24*time.Hour, "e", 0, 100)
		time.Sleep(DefaultFlushInterval)
		synctest.Wait()
		if filesIn(t, d.s) == 0 {
			t.Error("all ids are in memory")
		}
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

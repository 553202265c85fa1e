package archive

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/fsm/job"
)

// bucket is a Sink in memory.
type bucket struct {
	mu    sync.Mutex
	files map[string][]byte
	fault func(ctx context.Context) error // nil: it works
	// keeps makes it refuse to replace a file. lost is the number of its next answers that do not arrive.
	keeps bool
	lost  int
}

func (b *bucket) Put(ctx context.Context, name string, body []byte) error {
	b.mu.Lock()
	fault := b.fault
	b.mu.Unlock()
	if fault != nil {
		if err := fault(ctx); err != nil {
			return err
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.keeps && b.files[name] != nil {
		return fs.ErrPermission
	}
	b.files[name] = body
	if b.lost > 0 {
		b.lost--
		return io.ErrUnexpectedEOF
	}
	return nil
}

func (b *bucket) set(fault func(context.Context) error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fault = fault
}

func down(context.Context) error { return errors.New("connection refused") }

func hanging(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
}

// world is a cluster in virtual time, with real logs and one bucket.
type world struct {
	t        *testing.T
	bucket   bucket
	accepted map[string]time.Time // by event id

	mu      sync.Mutex
	members map[string]*node
}

func inWorld(t *testing.T, test func(w *world)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		test(&world{t: t, bucket: bucket{files: map[string][]byte{}}, members: map[string]*node{}, accepted: map[string]time.Time{}})
	})
}

func (w *world) pass(d time.Duration) {
	job.Sleep(w.t.Context(), d)
	synctest.Wait()
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// files returns the lines of each file.
func (w *world) files() map[string][]string {
	w.t.Helper()
	w.bucket.mu.Lock()
	defer w.bucket.mu.Unlock()
	files := map[string][]string{}
	for name, body := range w.bucket.files {
		r, err := gzip.NewReader(bytes.NewReader(body))
		w.must(err)
		text, err := io.ReadAll(r)
		w.must(err)
		files[name] = slices.Collect(strings.Lines(string(text)))
	}
	return files
}

// row is what most tests look at in a line.
type row struct {
	RecordID, EventID, Status string
	Attempts                  []struct{ Attempt int }
}

func (w *world) rows() (rows []row) {
	w.t.Helper()
	files := w.files()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		for _, line := range files[name] {
			var r row
			w.must(json.Unmarshal([]byte(line), &r))
			rows = append(rows, r)
		}
	}
	return rows
}

// expect compares the event ids of all lines, duplicates included.
func (w *world) expect(ids ...string) {
	w.t.Helper()
	var got []string
	for _, r := range w.rows() {
		got = append(got, r.EventID)
	}
	slices.Sort(got)
	if !slices.Equal(got, ids) {
		w.t.Fatalf("the archive has %v, want %v", got, ids)
	}
}

type node struct {
	w         *world
	id, dir   string
	payloads  bool
	discards  bool // unmatched events
	attempts  *history.Log
	unmatched history.Unmatched
	log       bytes.Buffer
	reg       *prometheus.Registry
	end       func()

	// These are under w.mu.
	archive  *Archive // nil: it does not run
	killed   bool
	notReady error
}

// add makes a member with an empty disk, in place of one with that id.
func (w *world) add(id string, maxBytes int64) *node {
	w.t.Helper()
	n := &node{w: w, id: id, dir: w.t.TempDir(), end: func() {}}
	var err error
	n.attempts, err = history.Open(history.Options{Path: filepath.Join(n.dir, "attempts.db"), NodeID: id, MaxBytes: maxBytes})
	w.must(err)
	n.unmatched, err = history.OpenUnmatched(history.Options{Path: filepath.Join(n.dir, "unmatched.db"), NodeID: id})
	w.must(err)
	w.t.Cleanup(func() {
		n.stop()
		w.must(errors.Join(n.attempts.Close(), n.unmatched.Close()))
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.members[id] = n
	return n
}

func (w *world) remove(n *node) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.members, n.id)
}

func (n *node) locked(f func()) {
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	f()
}

func (n *node) start() *node {
	n.reg = prometheus.NewRegistry()
	a := New(Options{
		NodeID: n.id, Path: filepath.Join(n.dir, "archive.json"), Attempts: n.attempts, Unmatched: n.unmatched, Sink: n, Payloads: n.payloads, Caller: n,
		Logger: hclog.New(&hclog.LoggerOptions{Output: &n.log}), Registerer: n.reg, KeepsNoUnmatched: n.discards,
		Ready: func(context.Context) (err error) {
			n.locked(func() { err = n.notReady })
			return err
		},
		Peers: func() (ids []string) {
			n.locked(func() { ids = slices.Collect(maps.Keys(n.w.members)) })
			return slices.DeleteFunc(ids, func(id string) bool { return id == n.id })
		},
	})
	n.locked(func() { n.archive, n.killed = a, false })
	ctx, cancel := context.WithCancel(n.w.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { _ = a.Run(ctx) })
	n.end = func() {
		cancel()
		wg.Wait()
	}
	synctest.Wait()
	return n
}

func (n *node) stop() {
	n.end()
	n.locked(func() { n.archive = nil })
}

// kill stops the node so that nothing more leaves it.
func (n *node) kill() {
	n.locked(func() { n.killed = true })
	n.stop()
}

var errGone = errors.New("the node does not run")

func (n *node) Put(ctx context.Context, name string, body []byte) error {
	var killed bool
	n.locked(func() { killed = n.killed })
	if killed {
		return errGone
	}
	return n.w.bucket.Put(ctx, name, body)
}

func (n *node) Call(ctx context.Context, id, method string, body []byte) ([]byte, error) {
	var peer *Archive
	n.locked(func() {
		if m := n.w.members[id]; m != nil && !m.killed && !n.killed {
			peer = m.archive
		}
	})
	if peer == nil {
		return nil, errGone
	}
	return peer.Handlers()[method](ctx, n.id, body)
}

func (n *node) metric(name string) (sum float64) {
	families, err := n.reg.Gather()
	n.w.must(err)
	for _, f := range families {
		for _, m := range f.GetMetric() {
			if f.GetName() == "belfry_archive_"+name {
				sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
			}
		}
	}
	return sum
}

func sample(id string) *event.Event {
	return &event.Event{Account: "acme", ID: id, Channel: "SMS", Name: "DELIVERY", ReceivedAt: time.Now(), Payload: []byte(`{"to":"41793026727"}`)}
}

// entry is an attempt with that number, or with 0 an end without one.
func (n *node) entry(id string, number int, status event.Status) history.Entry {
	n.w.accepted[id] = cmp.Or(n.w.accepted[id], time.Now())
	e := history.Entry{DeliveryID: "d-" + id, ProfileID: "shop", URL: "https://example.com/in", Status: status, AcceptedAt: n.w.accepted[id]}
	if number > 0 {
		e.Attempt = &event.Attempt{Attempt: number, At: time.Now(), Outcome: "ok", NodeID: n.id}
	}
	return e
}

func (n *node) record(id string, number int, status event.Status) {
	n.attempts.Record(sample(id), n.entry(id, number, status))
	n.w.must(n.attempts.Flush())
}

func (n *node) deliver(ids ...string) {
	for _, id := range ids {
		n.record(id, 1, event.StatusDelivered)
	}
}

// copyTo gives other nodes what n has of its attempts.
func (n *node) copyTo(holders ...*node) {
	n.w.t.Helper()
	for _, holder := range holders {
		for _, s := range n.attempts.Segments() {
			var offset int64
			for _, has := range holder.attempts.Segments() {
				if has.ID == s.ID && has.Version == s.Version {
					offset = has.Size
				}
			}
			if offset < s.Size {
				c, err := n.attempts.Export(s.ID, s.Version, offset, int(s.Size))
				n.w.must(err)
				n.w.must(holder.attempts.Import(c))
			}
		}
	}
}

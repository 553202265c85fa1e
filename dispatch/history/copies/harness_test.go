package copies

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
)

// fakeLog is a log whose segments a test can trim, damage and rewrite at will. A record is a
// line that begins with its time; a sealed segment ends with the line "end".
type fakeLog struct {
	mu     sync.Mutex
	id     string
	files  []*fakeFile
	losses []history.Loss
	gaps   []event.Gap
	refuse error // of Import
	trims  bool  // it removes every copy as soon as it is whole
}

type fakeFile struct {
	history.Segment
	data []byte
}

func (f *fakeFile) add(b []byte) {
	f.data = append(f.data, b...)
	f.Size = int64(len(f.data))
	for line := range bytes.Lines(b) {
		word, _, _ := bytes.Cut(line, []byte(" "))
		if n, err := strconv.ParseInt(string(word), 10, 64); err == nil {
			f.To = time.Unix(0, n)
			if f.From.IsZero() {
				f.From = f.To
			}
		}
	}
}

func newFakeLog() *fakeLog { return &fakeLog{id: strconv.FormatUint(rand.Uint64(), 16)} }

// with runs f under the lock.
func (l *fakeLog) with(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
}

// record adds a record to the open segment and returns the segment's id.
func (l *fakeLog) record(at time.Time, size int) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	i := slices.IndexFunc(l.files, func(f *fakeFile) bool { return f.Own && !f.Sealed })
	if i < 0 {
		i, l.files = len(l.files), append(l.files, &fakeFile{Segment: history.Segment{ID: rand.Uint64(), Version: rand.Uint64(), Own: true}})
	}
	l.files[i].add([]byte(strconv.FormatInt(at.UnixNano(), 10) + " " + strings.Repeat("x", size) + "\n"))
	return l.files[i].ID
}

// seal seals the open segment or, as a restart does, every one under a new version.
func (l *fakeLog) seal(restart bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.files {
		if !f.Sealed && (f.Own || restart) {
			f.add([]byte("end\n"))
			f.Sealed = true
			if restart {
				f.Version = rand.Uint64()
			}
		}
	}
}

// old adds n sealed segments of yesterday, oldest first.
func (l *fakeLog) old(n, records, size int) (ids []uint64) {
	for i := range n {
		var id uint64
		for j := range records {
			id = l.record(time.Now().Add(-24*time.Hour+time.Duration(i)*time.Minute+time.Duration(j)), size)
		}
		l.seal(false)
		ids = append(ids, id)
	}
	return ids
}

func (l *fakeLog) ID() (id string) { l.with(func() { id = l.id }); return id }
func (l *fakeLog) Sync() error     { return nil }

func (l *fakeLog) CheckFiles()        {}
func (l *fakeLog) Merged(uint64) bool { return false }

// Room is that of a full log, which takes back no segment that it has trimmed.
func (l *fakeLog) Room() history.Room {
	const size = history.DefaultMaxBytes
	return history.Room{MaxAge: history.DefaultMaxAge, MaxBytes: size, Limit: size, Used: size}
}

func (l *fakeLog) Segments() (out []history.Segment) {
	l.with(func() {
		for _, f := range l.files {
			if f.Own || f.Sealed {
				f.Accepted = f.From
			}
			out = append(out, f.Segment)
		}
	})
	return out
}

func (l *fakeLog) Export(id, version uint64, offset int64, most int) (history.Chunk, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.files {
		if f.ID == id && f.Version == version && offset <= f.Size {
			end := offset
			for line := range bytes.Lines(f.data[offset:]) {
				if end += int64(len(line)); end-offset >= int64(most) {
					break
				}
			}
			return history.Chunk{ID: id, Version: version, Offset: offset, Data: f.data[offset:end], End: f.Sealed && end == f.Size}, nil
		}
	}
	return history.Chunk{}, history.ErrGone
}

func (l *fakeLog) Import(c history.Chunk) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.refuse != nil {
		return l.refuse
	}
	same := func(f *fakeFile) bool { return f.ID == c.ID && f.Version == c.Version && !f.Sealed }
	if c.Offset == 0 {
		l.files = append(slices.DeleteFunc(l.files, same), &fakeFile{Segment: history.Segment{ID: c.ID, Version: c.Version}})
	}
	i := slices.IndexFunc(l.files, same)
	if i < 0 || l.files[i].Size != c.Offset {
		return history.ErrOffset
	}
	f := l.files[i]
	f.add(c.Data)
	f.Sealed = c.End
	if c.End {
		l.files = slices.DeleteFunc(l.files, func(x *fakeFile) bool { return x.ID == c.ID && (x != f || l.trims) })
	}
	return nil
}

func (l *fakeLog) Drop(id uint64) error {
	l.with(func() { l.files = slices.DeleteFunc(l.files, func(f *fakeFile) bool { return f.ID == id }) })
	return nil
}

func (l *fakeLog) Gaps(string) (out []event.Gap) { l.with(func() { out = l.gaps }); return out }

func (l *fakeLog) Losses() (out []history.Loss) {
	l.with(func() { out = slices.Clone(l.losses) })
	return out
}

func (l *fakeLog) AddLosses(ls ...history.Loss) {
	l.with(func() {
		for _, x := range ls {
			if !slices.ContainsFunc(l.losses, func(y history.Loss) bool { return x.Reason == y.Reason && x.From.Equal(y.From) && x.To.Equal(y.To) }) {
				l.losses = append(l.losses, x)
			}
		}
	})
}

// site is a cluster of copiers in virtual time.
type site struct {
	t       *testing.T
	wrongBy atomic.Int64 // of the clocks, while the time is not agreed

	mu    sync.Mutex
	nodes map[string]*node // the members
	calls int
	sent  int // bytes of requests
}

type node struct {
	*Copies
	log           *fakeLog
	id, statePath string
	metrics       *prometheus.Registry
	stop          func()
	down, hung    bool // under site.mu
}

// simulate runs a test with the nodes n1, n2 … in touch with each other.
func simulate(t *testing.T, size int, test func(s *site)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &site{t: t, nodes: map[string]*node{}}
		for i := range size {
			s.add("n" + strconv.Itoa(i+1))
		}
		pass(2 * time.Second)
		test(s)
	})
}

// gauge returns the value of a node's gauge.
func (n *node) gauge(name string) float64 {
	families, _ := n.metrics.Gather()
	for _, f := range families {
		if f.GetName() == name {
			return f.GetMetric()[0].GetGauge().GetValue()
		}
	}
	return -1
}

func pass(d time.Duration) {
	time.Sleep(d) // in virtual time
	synctest.Wait()
}

func (s *site) with(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *site) node(id string) (n *node) { s.with(func() { n = s.nodes[id] }); return n }

// add starts a member with an empty disk.
func (s *site) add(id string) *node {
	return s.start(id, newFakeLog(), filepath.Join(s.t.TempDir(), "statePath"))
}

func (s *site) start(id string, log Log, statePath string) *node {
	n := &node{id: id, statePath: statePath, metrics: prometheus.NewRegistry()}
	n.log, _ = log.(*fakeLog)
	n.Copies = New(Options{
		NodeID: id, Sources: []Source{{Name: "attempts", Log: log, StatePath: statePath}}, Caller: caller{s, n}, Logger: hclog.NewNullLogger(), Registerer: n.metrics,
		Now:    func() time.Time { return time.Now().Add(time.Duration(s.wrongBy.Load())) },
		Agreed: func() bool { return s.wrongBy.Load() == 0 },
		Members: func() (ms []Member) {
			s.with(func() {
				for other, x := range s.nodes {
					if other != id {
						ms = append(ms, Member{NodeID: other, Live: !x.down})
					}
				}
			})
			return ms
		},
	})
	ctx, cancel := context.WithCancel(s.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { _ = n.Run(ctx) })
	n.stop = func() {
		cancel()
		wg.Wait()
		s.with(func() { n.down = true })
	}
	s.t.Cleanup(n.stop)
	s.with(func() { s.nodes[id] = n })
	return n
}

// kill ends a node without a last word.
func (s *site) kill(id string) {
	n := s.node(id)
	s.with(func() { n.down = true })
	n.stop()
}

func (s *site) restart(id string) {
	n := s.node(id)
	n.stop()
	n.log.seal(true)
	s.start(id, n.log, n.statePath)
}

func (s *site) remove(id string) {
	s.kill(id)
	s.with(func() { delete(s.nodes, id) })
}

type caller struct {
	s    *site
	from *node
}

func (c caller) Call(ctx context.Context, id, method string, body []byte) ([]byte, error) {
	var to *node
	var hung bool
	c.s.with(func() {
		if n := c.s.nodes[id]; n != nil && !n.down && !c.from.down {
			to, hung = n, n.hung || c.from.hung
			c.s.calls++
			c.s.sent += len(body)
		}
	})
	switch {
	case to == nil:
		return nil, errors.New("connection refused")
	case hung:
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return to.Handlers()[method](ctx, c.from.id, body)
}

// traffic returns the calls and their bytes during d.
func (s *site) traffic(d time.Duration) (calls, sent int) {
	s.with(func() { s.calls, s.sent = 0, 0 })
	pass(d)
	s.with(func() { calls, sent = s.calls, s.sent })
	return calls, sent
}

// holders returns the running nodes with the fullest version of a segment, in order.
func (s *site) holders(id uint64) (ids []string) {
	var newest time.Time
	s.with(func() {
		for _, n := range s.nodes {
			for _, x := range n.log.Segments() {
				if x.ID != id || x.Damaged || n.down || x.To.Before(newest) {
					continue
				}
				if x.To.After(newest) {
					newest, ids = x.To, nil
				}
				ids = append(ids, n.id)
			}
		}
	})
	slices.Sort(ids)
	return slices.Compact(ids)
}

// partner returns the other holder of a segment of n1.
func (s *site) partner(id uint64) string {
	s.t.Helper()
	s.twice(id)
	return slices.DeleteFunc(s.holders(id), func(x string) bool { return x == "n1" })[0]
}

func (s *site) twice(ids ...uint64) {
	s.t.Helper()
	for i, id := range ids {
		if got := s.holders(id); len(got) != holders {
			s.t.Fatalf("segment %d of %d is on %v", i+1, len(ids), got)
		}
	}
}

func (s *site) state(id string, want State) {
	s.t.Helper()
	if got := s.node(id).Health(); got.State != want {
		s.t.Fatalf("%s says %+v, want %s", id, got, want)
	}
	if got := s.node(id).gauge("belfry_history_copies_complete"); (got == 1) != (want == Copied) {
		s.t.Fatalf("the metric of %s is %v in the state %s", id, got, want)
	}
}

func (s *site) whole(id string, want bool, away ...string) {
	s.t.Helper()
	if got := s.node(id).Whole(away); got != want {
		s.t.Fatalf("%s says that the history is whole without %v: %t", id, away, got)
	}
}

// third returns the node of three that is neither a nor b.
func third(a, b string) string {
	return slices.DeleteFunc([]string{"n1", "n2", "n3"}, func(x string) bool { return x == a || x == b })[0]
}

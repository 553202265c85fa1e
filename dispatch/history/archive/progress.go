package archive

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/datafile"
)

const (
	methodMarks = "archive.marks"
	// askTimeout bounds a question to the other nodes.
	askTimeout = 2 * time.Second
)

// mark says that a segment is archived up to and including the record that was made then.
type mark struct {
	Upto time.Time `json:"upto,omitzero"`
	Read int64     `json:"read,omitzero"` // records up to there, to count losses
}

// standing is what nodes tell each other about a segment.
type standing struct {
	mark
	To  time.Time `json:"to"` // of the last record that this node holds
	Own bool      `json:"own,omitzero"`
}

func (s *standing) pending() bool { return s.Upto.Before(s.To) }

// marks is the question and the answer of methodMarks.
type marks struct {
	NodeID   string              `json:"nodeId"`
	Segments map[string]standing `json:"segments"`
}

// segment is a segment as this node last saw it.
type segment struct {
	standing
	From    time.Time `json:"from"`
	Records int64     `json:"records"`
	Sealed  bool      `json:"sealed,omitzero"`
	Mine    bool      `json:"mine,omitzero"`  // this node has to archive it
	Since   time.Time `json:"since,omitzero"` // its oldest pending record has waited since then

	key, kind string
	id        uint64
	damagedAt time.Time // when damage was first seen; zero: there is none
}

// left is how many records are pending.
func (s *segment) left() int64 {
	if !s.pending() {
		return 0
	}
	return max(1, s.Records-s.Read)
}

// progress knows how far each segment on this node is archived, and by whom the rest will be.
type progress struct {
	o      *Options
	logs   map[string]Log
	missed prometheus.Counter

	// These belong to the one goroutine that looks.
	silent  map[string]time.Time // since when a member has not answered
	unsaved bool                 // the last save failed

	observing sync.Mutex // held while the logs are asked, which Check must not wait for
	lookedAt  time.Time

	mu       sync.Mutex
	segments map[string]*segment
	changed  bool // since the last save
	missedAt time.Time
}

func openProgress(o *Options, logs map[string]Log) *progress {
	if o.Now == nil {
		o.Now = time.Now
	}
	l := &progress{o: o, logs: logs, lookedAt: o.Now(), missed: prometheus.NewCounter(prometheus.CounterOpts{
		Name: "belfry_archive_missed_records_total", Help: "Records that were removed from this node's history before they were archived; an estimate.",
	})}
	text, err := os.ReadFile(o.Path)
	if err == nil {
		err = json.Unmarshal(text, &l.segments)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		o.Logger.Warn("cannot read how far the history is archived, so some records are archived again", "file", o.Path, "error", err)
	}
	if err != nil || l.segments == nil {
		l.segments = map[string]*segment{}
	}
	maps.DeleteFunc(l.segments, func(_ string, s *segment) bool { return s == nil })
	return l
}

// look brings the progress up to date with the logs and the other nodes.
func (p *progress) look(ctx context.Context) {
	p.observe()
	p.exchange(ctx, false)
	p.save()
}

// exchange trades marks with the other nodes, of all segments or of the pending ones, and decides
// which copies this node has to archive.
//
// INV archive-somebody-takes-over: a node leaves a record only to one that has just said that it
// holds it, or for takeOver to one that is silent.
func (p *progress) exchange(ctx context.Context, all bool) {
	question := marks{NodeID: p.o.NodeID, Segments: map[string]standing{}}
	p.mu.Lock()
	for key, s := range p.segments {
		if all || s.pending() {
			question.Segments[key] = s.standing
		}
	}
	p.mu.Unlock()
	if len(question.Segments) == 0 {
		p.silent = nil
		return
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var answers []marks
	peers := p.o.Peers()
	peercall.Gather(ctx, p.o.Caller, peers, methodMarks, question, func(m marks) { answers = append(answers, m) })
	// A node that is starting does not know the method yet, which Gather takes for an answer.
	unreachable := slices.DeleteFunc(peers, func(id string) bool {
		return slices.ContainsFunc(answers, func(m marks) bool { return m.NodeID == id })
	})
	silent, wait := map[string]time.Time{}, false
	for _, id := range unreachable {
		silent[id] = cmp.Or(p.silent[id], time.Now())
		wait = wait || time.Since(silent[id]) < takeOver
	}
	p.silent = silent

	for _, m := range answers {
		p.adopt(m)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, asked := range question.Segments {
		s := p.segments[key]
		if s == nil || s.Own {
			continue
		}
		// Silence delays a takeover, but undoes none: at a stop, all others may be silent.
		s.Mine = (s.Mine || !wait) && asked.To.After(s.Upto) && !slices.ContainsFunc(answers, func(m marks) bool {
			other := m.Segments[key]
			return other.To.After(s.Upto) && (other.Own || m.NodeID < p.o.NodeID)
		})
	}
}

// serve answers methodMarks.
func (p *progress) serve(_ context.Context, question marks) (marks, error) {
	p.observe() // a copy may be newer than the last look
	p.adopt(question)
	answer := marks{NodeID: p.o.NodeID, Segments: map[string]standing{}}
	p.mu.Lock()
	defer p.mu.Unlock()
	for key := range question.Segments {
		if s := p.segments[key]; s != nil {
			answer.Segments[key] = s.standing
		}
	}
	return answer, nil
}

func (p *progress) adopt(m marks) {
	for key, s := range m.Segments {
		p.advance(key, s.mark)
	}
}

// advance moves the mark of a segment, never back.
func (p *progress) advance(key string, to mark) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.segments[key]
	if s == nil || !to.Upto.After(s.Upto) {
		return
	}
	s.mark, s.Since, p.changed = to, later(s.Since, to.Upto), true
	if !s.pending() {
		s.Since, s.Mine = time.Time{}, s.Own
	}
}

// work lists what this node has to archive, the oldest first: retention takes that next.
func (p *progress) work() []segment {
	p.mu.Lock()
	defer p.mu.Unlock()
	var work []segment
	for _, s := range p.segments {
		if s.Mine && s.pending() {
			work = append(work, *s)
		}
	}
	slices.SortFunc(work, func(a, b segment) int { return a.To.Compare(b.To) })
	return work
}

// state returns how long the oldest work has waited, and when a loss was last noticed.
func (p *progress) state() (lag time.Duration, missedAt time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.segments {
		if s.Mine && s.pending() {
			lag = max(lag, p.o.Now().Sub(s.Since))
		}
	}
	return lag, p.missedAt
}

// save writes the marks if they have changed. An old file costs duplicates, never a record.
func (p *progress) save() {
	p.mu.Lock()
	if !p.changed && !p.unsaved {
		p.mu.Unlock()
		return
	}
	text, err := json.Marshal(p.segments)
	p.changed = false
	p.mu.Unlock()
	if err == nil {
		err = datafile.Write(p.o.Path, text)
	}
	if err != nil && !p.unsaved {
		p.o.Logger.Warn("cannot save how far the history is archived; after a restart some records are archived again", "error", err)
	}
	p.unsaved = err != nil
}

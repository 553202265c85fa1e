package stats

import (
	"container/list"
	"crypto/rand"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"example.com/belfry/dispatch/event"
)

// Defaults of Options and limits.
const (
	// DefaultMaxPairs is how many pairs of account and profile are counted.
	DefaultMaxPairs = 10_000
	// DefaultMaxSlots limits the minutes of all pairs together. A slot takes
	// 384 bytes, so this is 77 MB.
	DefaultMaxSlots = 200_000
	// Window is how far the figures reach back.
	Window = time.Hour

	slotLength = time.Minute
	// slots are those of Window and the one that has begun.
	slots = int(Window/slotLength) + 1
)

// classes are the outcome classes of package webhook; anything else counts as
// the last one. The set is closed, so that a slot has room for all.
var classes = [...]string{classOK, "temporary", "throttled", "gone", "auth", "blocked", "other"}

const classOK = "ok"

// Options of New.
type Options struct {
	MaxPairs   int                   // 0: DefaultMaxPairs; see evict
	MaxSlots   int                   // 0: DefaultMaxSlots; see evict
	Now        func() time.Time      // nil: time.Now
	Registerer prometheus.Registerer // nil: none
}

// Recorder counts attempts and deliveries. It is safe for concurrent use.
type Recorder struct {
	// Matching is told of the events that this node accepts.
	Matching Matching

	opts     Options
	evicted  prometheus.Counter
	run      string // tells its figures from those of other nodes and earlier starts
	refusals refusals
	// newest is the last minute of a copy, guarded by the mu of the Recorder that keeps it.
	newest int64

	mu    sync.Mutex // guards what follows
	order *list.List // of *pair, most recently used first
	slots int        // allocated, of all pairs
	// accounts has the pairs and slots of each account.
	accounts map[string]*held
	version  uint64               // counts the changes
	copies   map[string]*Recorder // of other runs
}

// held is an account's pairs by profile, and the number of their slots.
type held struct {
	pairs map[string]*list.Element
	slots int
}

type pairKey struct{ account, profile string }

// pair is the figures of one profile: a ring of minutes, each allocated when
// something happens in it and reused after Window.
type pair struct {
	key  pairKey
	of   *held // its account's
	ring [slots]*slot

	deliveredAt, failedAt time.Time // the last of each
}

// place is where the slot of a minute is.
func (p *pair) place(minute int64) **slot {
	return &p.ring[uint64(minute)%uint64(slots)] //nolint:gosec // only the remainder counts
}

// at is the slot of a minute; nil: nothing happened in it. The caller holds the
// recorder's mu.
func (p *pair) at(minute int64) *slot {
	if s := *p.place(minute); s != nil && s.minute == minute {
		return s
	}
	return nil
}

type slot struct {
	minute                            int64  // since the Unix epoch
	version                           uint64 // of its last change
	okAt, failedAt                    uint32 // of its last such attempts, see instantOf
	passedAt                          uint32 // of the last test that it passed after a failure
	outcomes                          [len(classes)]uint32
	delivered, retried, dead, dropped uint32
	accepted                          uint32 // of ofAccount
	took                              [buckets]uint32
}

// New makes an empty Recorder.
func New(o Options) *Recorder {
	if o.MaxPairs <= 0 {
		o.MaxPairs = DefaultMaxPairs
	}
	if o.MaxSlots <= 0 {
		o.MaxSlots = DefaultMaxSlots
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Recorder{
		opts: o, order: list.New(), accounts: map[string]*held{},
		run: rand.Text(), copies: map[string]*Recorder{}, refusals: refusals{of: map[string]event.Refusal{}},
		evicted: promauto.With(o.Registerer).NewCounter(prometheus.CounterOpts{
			Name: "belfry_stats_evicted_total", Help: "Profiles whose statistics were dropped because there were too many.",
		}),
	}
}

func minuteOf(t time.Time) int64 { return t.Unix() / int64(slotLength/time.Second) }

// Attempt counts one request to a profile, or to a URL given with an event if
// profileID is empty.
func (r *Recorder) Attempt(account, profileID, class string, took time.Duration) {
	c, bucket := classIndex(class), bucketOf(took)
	now := r.opts.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.slot(account, profileID, minuteOf(now))
	s.outcomes[c]++
	s.took[bucket]++
	if class == classOK {
		s.okAt = instantOf(now)
	} else {
		s.failedAt, r.inUse().failedAt = instantOf(now), now
	}
}

func classIndex(class string) int {
	for i, c := range classes {
		if c == class {
			return i
		}
	}
	return len(classes) - 1
}

// Deliveries counts n deliveries that reached a status, with or without an
// attempt.
func (r *Recorder) Deliveries(account, profileID string, status event.Status, n int) {
	if n <= 0 {
		return
	}
	now := r.opts.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.slot(account, profileID, minuteOf(now))
	switch add := uint32(n); status { //nolint:gosec // deliveries of one request are few
	case event.StatusDelivered:
		s.delivered += add
		r.inUse().deliveredAt = now
	case event.StatusRetrying:
		s.retried += add
	case event.StatusDead:
		s.dead += add
	case event.StatusDropped:
		s.dropped += add
	case event.StatusPending: // nothing happened
	}
}

// slot is slotAt for a change. The caller holds mu.
func (r *Recorder) slot(account, profile string, minute int64) *slot {
	s := r.slotAt(account, profile, minute)
	r.version++
	s.version = r.version
	return s
}

// slotAt returns the slot of a pair, and creates it if needed. The caller holds
// mu.
func (r *Recorder) slotAt(account, profile string, minute int64) *slot {
	h := r.accounts[account]
	if h == nil {
		h = &held{pairs: map[string]*list.Element{}}
		r.accounts[account] = h
	}
	e := h.pairs[profile]
	if e == nil {
		e = r.order.PushFront(&pair{key: pairKey{account, profile}, of: h})
		h.pairs[profile] = e
		if r.order.Len() > r.opts.MaxPairs {
			r.evict(r.opts.MaxPairs, r.order.Len, func(h *held) int { return len(h.pairs) })
		}
	} else {
		r.order.MoveToFront(e)
	}
	p := e.Value.(*pair)
	at := p.place(minute)
	switch {
	case *at == nil:
		*at = &slot{}
		h.slots++
		if r.slots++; r.slots > r.opts.MaxSlots && r.order.Len() > 1 {
			r.evict(r.opts.MaxSlots, func() int { return r.slots }, func(h *held) int { return h.slots })
		}
	case (*at).minute != minute:
		**at = slot{}
	}
	(*at).minute = minute
	return *at
}

// headroom is the fraction 1/n of a limit that evict frees. It may walk over all pairs, which
// must not happen for every event when more accounts are active than there is room for.
const headroom = 64

// evict drops the least recently used pairs of the accounts above their equal
// share, but never the one in use, which is at the front. The caller holds mu.
//
// INV stats-fair-share: an account within its share of pairs and slots loses no
// figures to others.
func (r *Recorder) evict(limit int, total func() int, of func(*held) int) {
	keep := limit - limit/headroom
	share := keep / len(r.accounts)
	for e := r.order.Back(); e != r.order.Front() && total() > keep; {
		newer := e.Prev()
		if of(e.Value.(*pair).of) > share {
			r.drop(e)
			r.evicted.Inc()
		}
		e = newer
	}
	if total() > limit { // only the pair in use is above its share
		r.drop(r.order.Back())
		r.evicted.Inc()
	}
}

func (r *Recorder) drop(e *list.Element) {
	p := r.order.Remove(e).(*pair)
	h := p.of
	delete(h.pairs, p.key.profile)
	for _, s := range p.ring {
		if s != nil {
			r.slots--
			h.slots--
		}
	}
	if len(h.pairs) == 0 {
		delete(r.accounts, p.key.account)
	}
}

// Forget drops the figures of a profile, so that they are not attributed to a
// later one with the same id.
func (r *Recorder) Forget(account, profileID string) {
	for _, c := range r.runs() {
		c.forget(account, profileID)
	}
}

func (r *Recorder) forget(account, profileID string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.accounts[account]; h != nil && h.pairs[profileID] != nil {
		r.drop(h.pairs[profileID])
	}
}

// Snapshot sums up an account's figures within the window, from the beginning
// of its first minute; at most Window.
func (r *Recorder) Snapshot(account string, window time.Duration) Counts {
	now := r.opts.Now()
	first, last := minuteOf(since(now.Add(-window), now)), minuteOf(now)
	pairs := slices.DeleteFunc(r.pairsOf(account, ""), func(p *pair) bool { return p.key.profile == ofAccount })
	c := Counts{Profiles: make(map[string]*Profile, len(pairs))}
	for _, p := range pairs {
		var sum sum
		// Lock pair by pair, so that attempts do not wait for the whole sum.
		r.mu.Lock()
		for minute := first; minute <= last; minute++ {
			if s := p.at(minute); s != nil {
				sum.add(s)
			}
		}
		r.mu.Unlock()
		if sum.slots > 0 {
			c.Profiles[p.key.profile] = sum.profile()
		}
	}
	return c
}

// sum is the total of slots. Its maps are built once, at the end: with 10,000
// pairs they take most of the time.
type sum struct {
	slots                                       int
	outcomes                                    [len(classes)]int64
	took                                        [buckets]int64
	delivered, retried, dead, dropped, accepted int64
}

func (t *sum) add(s *slot) {
	t.slots++
	for i, n := range s.outcomes {
		t.outcomes[i] += int64(n)
	}
	for i, n := range s.took {
		t.took[i] += int64(n)
	}
	t.delivered += int64(s.delivered)
	t.retried += int64(s.retried)
	t.dead += int64(s.dead)
	t.dropped += int64(s.dropped)
	t.accepted += int64(s.accepted)
}

func (t *sum) profile() *Profile {
	p := &Profile{Outcomes: map[string]int64{}, Took: map[int]int64{}, Delivered: t.delivered, Retried: t.retried, Dead: t.dead, Dropped: t.dropped}
	for i, n := range t.outcomes {
		if n > 0 {
			p.Outcomes[classes[i]] = n
		}
	}
	for i, n := range t.took {
		if n > 0 {
			p.Took[i] = n
		}
	}
	return p
}

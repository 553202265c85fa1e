package stats

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/bufpool"
)

const (
	// ofAccount is the profile id under which an account's events and usage are counted,
	// and under event.AnyAccount all figures of all accounts. No profile has such an id.
	ofAccount = "\x00"
	// ownRun is the place of the Recorder's own run in table.runs.
	ownRun = 0

	// The memory of a pair and of an account beside their names and cells.
	pairBytes    = 240
	accountBytes = 400

	// lateAfter is how long after its period a change of a cell is unusual; see pair.late.
	lateAfter = time.Minute
)

// table holds the cells of all runs.
type table struct {
	opts    Options
	evicted prometheus.Counter
	size    prometheus.Gauge
	inbox   inbox

	mu       sync.Mutex // guards what follows; taken before that of inbox
	accounts map[string]*held
	platform *pair
	// pairs keep their places, which a Page goes through; free are those that are nil.
	pairs []*pair
	free  []int
	// runs keep their places too, by which cells name them; nil: free.
	runs   []*run
	places map[string]uint64
	gaps   Gaps

	bytes, profiles int // of all accounts

	now    time.Time // the time of the change in progress
	agreed bool      // now is the agreed time, so counts may expire by it
	clock  micros    // follows now, and rises with every change
	swept  time.Time

	spare   batch
	shrink  int    // how many of the two batches are not to be used again
	figures []byte // room for encoding
	encoded cells
	pages   bufpool.Pool[[]byte]
}

// run is the life of one Recorder.
type run struct {
	id string
	// version is that of the last change up to which all are known.
	version uint64
	newest  time.Time // the beginning of its latest period
}

// held is an account's pairs by profile. That of ofAccount is always there.
type held struct {
	name  string
	pairs map[string]*pair
	bytes int
	cut   [tiers]micros // before which figures of its profiles were evicted
}

// pair is the figures of one profile.
type pair struct {
	of      *held
	profile string
	place   int
	created uint64 // see Options.Created
	// changed is the table's clock at its last change, and late at the last that was not to
	// the cell of a current period. While there is none, a Page reads only the first cells.
	changed, late micros
	marks         marks
	cells         [tiers]cells
}

func newTable(o Options, id string) *table {
	t := &table{opts: o, accounts: map[string]*held{}, places: map[string]uint64{}, spare: newBatch()}
	t.inbox.batch = newBatch()
	t.tick()
	t.swept = t.now
	t.runOf(id)
	t.platform = t.account(event.AnyAccount).pairs[ofAccount]
	return t
}

// tick begins a change.
func (t *table) tick() {
	first := !t.agreed && (t.opts.Agreed == nil || t.opts.Agreed())
	t.agreed, t.now = t.agreed || first, t.opts.Now()
	for i := 0; first && i < len(t.pairs); i++ { // the file was read without knowing what lies in the future
		if p := t.pairs[i]; p != nil {
			p.marks.forgetFuture(t.now)
		}
	}
	t.clock = max(t.clock+1, microsOf(t.now))
}

// visit calls f with an account, or with each for "", after a fold. It locks account by
// account, so that others do not wait for all of them.
func (t *table) visit(account string, f func(*held)) {
	t.fold()
	if account != "" {
		t.with(account, f)
		return
	}
	for _, name := range t.names() {
		t.with(name, f)
	}
}

func (t *table) with(account string, f func(*held)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if h := t.accounts[account]; h != nil {
		f(h)
	}
}

func (t *table) names() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	names := make([]string, 0, len(t.accounts))
	for name := range t.accounts {
		if name != event.AnyAccount {
			names = append(names, name)
		}
	}
	return names
}

// runOf returns the place of a run, which it adds if needed. The caller holds mu, as for
// all that follows.
func (t *table) runOf(id string) uint64 {
	at, known := t.places[id]
	if known {
		return at
	}
	for at < uint64(len(t.runs)) && t.runs[at] != nil {
		at++
	}
	if at == uint64(len(t.runs)) {
		t.runs = append(t.runs, nil)
	}
	t.runs[at], t.places[id] = &run{id: id}, at
	return at
}

func (t *table) created(account, profile string) uint64 {
	if t.opts.Created == nil || profile == "" || profile == ofAccount {
		return 0
	}
	return t.opts.Created(account, profile)
}

func (t *table) pair(w Webhook) *pair {
	if h := t.accounts[w.Account]; h != nil {
		return h.pairs[w.ProfileID]
	}
	return nil
}

// account returns an account, which it adds if needed.
func (t *table) account(name string) *held {
	h := t.accounts[name]
	if h == nil {
		h = &held{name: name, pairs: map[string]*pair{}}
		t.accounts[name] = h
		t.grow(h, accountBytes+len(name))
		t.newPair(h, ofAccount, 0)
	}
	return h
}

func (t *table) grow(h *held, bytes int) {
	h.bytes += bytes
	t.bytes += bytes
}

func (t *table) newPair(h *held, profile string, created uint64) *pair {
	p := &pair{of: h, profile: profile, created: created, place: len(t.pairs), changed: t.clock, late: t.clock}
	if last := len(t.free) - 1; last >= 0 {
		p.place, t.free = t.free[last], t.free[:last]
	} else {
		t.pairs = append(t.pairs, nil)
	}
	t.pairs[p.place], h.pairs[profile] = p, p
	t.grow(h, pairBytes+len(profile))
	if profile != ofAccount {
		t.profiles++
	}
	return p
}

// drop removes a pair; that of ofAccount, with its whole account.
func (t *table) drop(p *pair) {
	h := p.of
	delete(h.pairs, p.profile)
	for tier := range tiers {
		t.setCells(p, tier, nil)
	}
	t.grow(h, -pairBytes-len(p.profile))
	t.pairs[p.place], t.free = nil, append(t.free, p.place)
	if p.profile != ofAccount {
		t.profiles--
		return
	}
	for _, other := range h.pairs {
		t.drop(other)
	}
	t.bytes -= h.bytes
	delete(t.accounts, h.name)
}

func (t *table) setCells(p *pair, tier tier, cs cells) {
	t.grow(p.of, cap(cs)-cap(p.cells[tier]))
	p.cells[tier] = cs
}

// put stores a cell at the spot that find has given.
func (t *table) put(p *pair, tier tier, at spot, c cell) {
	t.encoded = t.encoded[:0].append(c)
	t.setCells(p, tier, p.cells[tier].put(at, t.encoded))
	p.changed = t.clock
	if c.period < firstCurrent(tier, t.clock) {
		p.late = t.clock
	}
	if r, start := t.runs[c.run], tier.start(c.period); start.After(r.newest) {
		r.newest = start
	}
}

// firstCurrent is the oldest period whose cells usually change at a time.
func firstCurrent(t tier, at micros) int64 {
	return t.period(time.UnixMicro(int64(at)).Add(-lateAfter))
}

// firstKept is the oldest period of a pair that has not expired.
func (t *table) firstKept(profile string, tier tier) int64 {
	if !t.agreed {
		return 0
	}
	if tier == byDay && profile == ofAccount {
		return tier.period(t.now) - event.UsageDays
	}
	return tier.period(t.now.Add(-tier.reach()))
}

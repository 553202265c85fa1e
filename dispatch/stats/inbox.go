package stats

import (
	"sync"
	"time"
)

// maxDeltas is how many deltas wait, 27 MB. Whoever adds the last folds them, which
// otherwise readers and the File do.
const maxDeltas = 1 << 16

// delta is what was counted of a pair in one minute since the last fold.
type delta struct {
	Webhook
	minute  int64
	before  int  // the place of the pair's previous delta, from 1
	orphan  bool // its profile was deleted since: it counts only as usage
	marks   marks
	figures [places]uint32
}

// batch is what one fold takes.
type batch struct {
	deltas  []delta
	latest  map[Webhook]int    // places in deltas, from 1
	forget  map[Webhook]uint64 // see ForgetBefore
	recheck bool
}

func newBatch() batch { return batch{latest: map[Webhook]int{}, forget: map[Webhook]uint64{}} }

// inbox is all that deliveries and changes of the configuration touch, so that they wait
// for no reader, peer or disk.
type inbox struct {
	mu sync.Mutex
	batch
}

// count lets add change the delta of a pair.
func (t *table) count(account, profile string, add func(d *delta, now micros)) {
	now, w, in := t.opts.Now(), Webhook{account, profile}, &t.inbox
	minute := now.Unix() / int64(time.Minute/time.Second)
	in.mu.Lock()
	i := in.latest[w]
	if i == 0 || in.deltas[i-1].minute != minute {
		in.deltas = append(in.deltas, delta{Webhook: w, minute: minute, before: i})
		i = len(in.deltas)
		in.latest[w] = i
	}
	add(&in.deltas[i-1], microsOf(now))
	full := len(in.deltas) >= maxDeltas
	in.mu.Unlock()
	if full {
		t.fold()
	}
}

// fold moves what was counted into the cells.
func (t *table) fold() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.inbox.mu.Lock()
	b := t.inbox.batch
	t.inbox.batch = t.spare
	t.inbox.mu.Unlock()

	t.tick()
	for w, index := range b.forget {
		if p := t.pair(w); p != nil && p.created < index && p.profile != ofAccount {
			t.drop(p)
		}
	}
	if b.recheck {
		for _, p := range t.pairs {
			if p != nil && p.created < t.created(p.of.name, p.profile) {
				t.drop(p)
			}
		}
	}
	var total delta // of all accounts
	for i := range b.deltas {
		d := &b.deltas[i]
		if d.minute != total.minute && i > 0 {
			t.add(t.platform, byMinute, &total)
			total = delta{}
		}
		total.minute, total.marks.delivered = d.minute, max(total.marks.delivered, d.marks.delivered)
		for at, n := range &d.figures {
			total.figures[at] += n
		}
		t.addDelta(d)
	}
	if len(b.deltas) > 0 {
		t.add(t.platform, byMinute, &total)
	}
	t.tidy()

	// The room of a burst is given back when the cells are next swept.
	clear(b.latest)
	clear(b.forget)
	b.deltas, b.recheck = b.deltas[:0], false
	t.spare = b
	if t.shrink > 0 {
		t.spare, t.shrink = newBatch(), t.shrink-1
	}
}

// addDelta counts a delta for its profile, and without its durations as usage of its account.
func (t *table) addDelta(d *delta) {
	usage := t.account(d.Account).pairs[ofAccount]
	if d.ProfileID == ofAccount {
		t.add(usage, byMinute, d)
		return
	}
	if !d.orphan {
		p := t.pair(d.Webhook)
		if p == nil {
			p = t.newPair(usage.of, d.ProfileID, t.created(d.Account, d.ProfileID))
		}
		t.add(p, byMinute, d)
	}
	clear(d.figures[atTook:])
	d.figures[atDelivered], d.figures[atDead], d.figures[atDropped] = 0, 0, 0 // the outbox counts them as usage
	d.marks = marks{}
	t.add(usage, byDay, d)
}

// add adds a delta to this run's cells of a pair, from a tier up.
func (t *table) add(p *pair, from tier, d *delta) {
	t.mark(p, d.marks)
	own := t.runs[ownRun]
	for tier := from; tier < tiers; tier++ {
		period := tier.period(byMinute.start(d.minute))
		old, at := p.cells[tier].find(0, period, ownRun)
		var s sum
		for i, n := range &d.figures {
			s[i] = uint64(n)
		}
		s.add(old.figures)
		own.version++
		t.figures = s.append(t.figures[:0])
		t.put(p, tier, at, cell{period, ownRun, own.version, t.figures})
	}
}

package history

import (
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// itemOverhead is what an item takes in memory in addition to its payload and
// texts.
const itemOverhead = 1 << 10

// maxHeld is how many entries of one request wait for its last: more than a request has.
const maxHeld = 4096

// item is a record in the buffer.
type item struct {
	stored

	accountHash uint64
	attempt     event.Attempt // that of entry
}

// size estimates the memory of an item.
func (it *item) size() int {
	n := itemOverhead + len(it.event.Payload) + len(it.entry.Sent)
	if a := it.entry.Attempt; a != nil {
		n += len(a.Response) + headerSize(a.RequestHeaders) + headerSize(a.ResponseHeaders)
	}
	return n
}

// Record adds e to the history of its event. It copies the event except for the
// payload, which must not change, and does not wait for the disk.
func (l *Log) Record(ev *event.Event, e Entry) {
	it, ok := l.buffer.items.Get().(*item)
	if !ok {
		it = new(item)
	}
	it.event, it.entry, it.accountHash = *ev, e, accountHash(ev.Account)
	a := &it.attempt
	if e.Attempt != nil {
		*a, it.entry.Attempt = *e.Attempt, a
		a.Error, a.Response = validText(a.Error, MaxErrorLength), validText(a.Response, event.MaxResponse)
	}
	it.entry.Reason, it.entry.URL = validText(e.Reason, MaxErrorLength), withoutUser(e.URL)
	l.buffer.add(it, l.opts.Now())
}

// Crowded reports whether half of the buffer is in use. Who can choose when to record waits then.
func (l *Log) Crowded() bool {
	b := &l.buffer
	b.mu.Lock()
	defer b.mu.Unlock()
	return 2*len(b.pending) >= MaxBuffered || 2*b.waiting >= MaxBufferedBytes
}

// buffer holds the records that wait for the next write.
type buffer struct {
	dropped prometheus.Counter
	items   sync.Pool // of *item

	mu      sync.Mutex // guards what follows
	pending []*item
	waiting int                  // bytes of pending
	parts   map[uint64]waits     // of it, by account
	held    map[string][]*item   // by webhook-id: entries that more will follow
	lost    map[string]event.Gap // by account: dropped since the last call of losses
	made    int64                // of the last item
}

func newBuffer(dropped prometheus.CounterOpts) buffer {
	return buffer{dropped: prometheus.NewCounter(dropped), parts: map[uint64]waits{}, held: map[string][]*item{}, lost: map[string]event.Gap{}}
}

// add admits the entries of a request together, so that they get into one segment.
func (b *buffer) add(it *item, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if it.entry.Attempt != nil && (it.entry.More || len(b.held) > 0) {
		id := it.attempt.WebhookID
		if it.entry.More && len(b.held[id]) < maxHeld {
			b.held[id] = append(b.held[id], it)
			return
		}
		for _, earlier := range b.held[id] {
			b.admit(earlier, now)
		}
		delete(b.held, id)
	}
	b.admit(it, now)
}

// admit adds an item or drops it. The caller holds mu.
func (b *buffer) admit(it *item, now time.Time) {
	n := it.size()
	for len(b.pending) >= MaxBuffered || b.waiting+n > MaxBufferedBytes {
		if !b.giveWay(it.accountHash, n) {
			b.drop(it)
			return
		}
	}
	if it.made = now.UnixNano(); it.made <= b.made && b.made-it.made < int64(time.Second) { // else the clock was set back
		it.made = b.made + 1
	}
	b.pending, b.made = append(b.pending, it), it.made
	b.wait(it, 1)
}

// drop counts an item that is never written. The caller holds mu.
func (b *buffer) drop(it *item) {
	b.dropped.Inc()
	at := it.entry.AcceptedAt
	gap, ok := b.lost[it.event.Account]
	if !ok {
		gap = event.Gap{Reason: event.GapDropped, From: at, To: at}
	}
	b.lost[it.event.Account] = widened(gap, event.Gap{From: at, To: at})
}

// waits is an account's part of the buffer.
type waits struct{ items, bytes int }

// wait counts an item entering the buffer; with sign -1, leaving it. The caller
// holds mu.
func (b *buffer) wait(it *item, sign int) {
	n := sign * it.size()
	b.waiting += n
	w := b.parts[it.accountHash]
	if w = (waits{w.items + sign, w.bytes + n}); w.items == 0 {
		delete(b.parts, it.accountHash)
	} else {
		b.parts[it.accountHash] = w
	}
}

// giveWay makes room in the buffer: it drops the youngest item of an account
// above its equal share, unless the account that needs n bytes has as much
// itself. The caller holds mu.
func (b *buffer) giveWay(account uint64, n int) bool {
	accounts := len(b.parts)
	if b.parts[account].items == 0 {
		accounts++
	}
	over := func(w waits) bool { return w.items > MaxBuffered/accounts || w.bytes > MaxBufferedBytes/accounts }
	if own := b.parts[account]; over(waits{own.items + 1, own.bytes + n}) {
		return false
	}
	for i, it := range slices.Backward(b.pending) {
		if over(b.parts[it.accountHash]) {
			b.wait(it, -1)
			b.drop(it)
			b.pending = slices.Delete(b.pending, i, i+1)
			return true
		}
	}
	return false
}

func (b *buffer) empty() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.pending) == 0
}

// take empties the buffer.
func (b *buffer) take() []*item {
	b.mu.Lock()
	defer b.mu.Unlock()
	items := b.pending
	b.pending, b.waiting = make([]*item, 0, len(items)), 0
	clear(b.parts)
	return items
}

// release takes back items that have been written.
func (b *buffer) release(items []*item) {
	for _, it := range items {
		*it = item{}
		b.items.Put(it)
	}
}

// putBack returns items that could not be written to the buffer; of more than most, or too
// many bytes, the youngest stay.
func (b *buffer) putBack(items []*item, most int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.pending, b.waiting = append(items, b.pending...), 0
	clear(b.parts)
	over := len(b.pending)
	for ; over > 0 && len(b.pending)-over < most && b.waiting+b.pending[over-1].size() <= MaxBufferedBytes; over-- {
		b.wait(b.pending[over-1], 1)
	}
	for _, it := range b.pending[:over] {
		b.drop(it)
	}
	b.pending = slices.Delete(b.pending, 0, over)
}

// losses returns what was dropped since the last call.
func (b *buffer) losses() (all []Loss) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for account, gap := range b.lost {
		all = append(all, Loss{Account: account, Gap: gap})
	}
	clear(b.lost)
	return all
}

// validText returns s as valid UTF-8 of at most limit bytes.
func validText(s string, limit int) string {
	if !utf8.ValidString(s) {
		s = strings.ToValidUTF8(s, "\uFFFD")
	}
	return model.Shorten(s, limit)
}

// withoutUser removes user info from a URL: it may hold a password.
func withoutUser(raw string) string {
	if !strings.Contains(raw, "@") {
		return raw
	}
	u, err := url.Parse(raw)
	if err != nil || u.User == nil {
		return raw
	}
	u.User = nil
	return u.String()
}

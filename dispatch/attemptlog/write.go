package attemptlog

import (
	"bytes"
	"cmp"
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/dispatch/event"
)

// itemOverhead is what an item takes in memory in addition to its payload and
// texts.
const itemOverhead = 1 << 10

// The sizes of most events without their payload, and of most headers of an attempt, in bytes.
const (
	usualHead    = 192
	usualHeaders = 256
)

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
	c, ok := l.contents.Get().(*content)
	if !ok {
		c = new(content)
	}
	c.event, c.entry = *ev, e
	if a := &c.attempt; e.Attempt != nil {
		*a, c.entry.Attempt = *e.Attempt, a
		a.Error, a.Response = shortText(a.Error, MaxErrorLength), shortText(a.Response, event.MaxResponse)
	}
	c.entry.Reason, c.entry.URL = shortText(e.Reason, MaxErrorLength), withoutUser(e.URL)
	it := item{hash: l.opts.hash(ev.Account, ev.ID), account: accountHash(ev.Account), at: l.opts.Now(), content: c}
	n := it.size()
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.pending) >= MaxBuffered || l.waiting+n > MaxBufferedBytes {
		l.dropped.Inc()
		if !l.giveWay(it.account, n) {
			return
		}
	}
	l.pending = append(l.pending, it)
	l.wait(&it, 1)
}

// waits is an account's part of the buffer.
type waits struct{ items, bytes int }

// wait counts an item entering the buffer; with sign -1, leaving it. The caller
// holds mu.
func (l *Log) wait(it *item, sign int) {
	n := sign * it.size()
	l.waiting += n
	if l.parts == nil {
		l.parts = map[uint64]waits{}
	}
	w := l.parts[it.account]
	if w = (waits{w.items + sign, w.bytes + n}); w.items == 0 {
		delete(l.parts, it.account)
	} else {
		l.parts[it.account] = w
	}
}

// giveWay makes room in the buffer: it drops the youngest item of an account
// above its equal share, unless the account that needs n bytes has as much
// itself. The caller holds mu.
func (l *Log) giveWay(account uint64, n int) bool {
	accounts := len(l.parts)
	if l.parts[account].items == 0 {
		accounts++
	}
	over := func(w waits) bool { return w.items > MaxBuffered/accounts || w.bytes > MaxBufferedBytes/accounts }
	if own := l.parts[account]; over(waits{own.items + 1, own.bytes + n}) {
		return false
	}
	for i, it := range slices.Backward(l.pending) {
		if over(l.parts[it.account]) {
			l.wait(&it, -1)
			l.pending = slices.Delete(l.pending, i, i+1)
			return true
		}
	}
	return false
}

// shortText cuts s to limit bytes of valid UTF-8.
func shortText(s string, limit int) string {
	if !utf8.ValidString(s) {
		s = strings.ToValidUTF8(s, "\uFFFD")
	}
	if len(s) <= limit {
		return s
	}
	for !utf8.RuneStart(s[limit]) {
		limit--
	}
	return strings.Clone(s[:limit])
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

// write writes the waiting records and, if list is set, the list entries that wait.
func (l *Log) write(list bool) error {
	l.mu.Lock()
	items := l.pending
	l.pending, l.waiting = make([]item, 0, len(items)), 0
	clear(l.parts)
	l.mu.Unlock()
	if len(items) == 0 && (!list || !l.isOpen() || len(l.open.unlisted) == 0) {
		return nil
	}
	if l.limit <= 0 {
		l.dropped.Add(float64(len(items)))
		return nil
	}
	written := false
	defer func() { // also when bbolt panics
		if !written {
			l.putBack(items)
		}
	}()
	buf, ok := l.buffers.Get().(*[]byte)
	if !ok {
		buf = new([]byte)
	}
	defer l.buffers.Put(buf)
	err := l.db.Update(func(tx *bolt.Tx) error {
		w := l.writer(tx)
		w.buf = (*buf)[:0]
		for i := range items {
			if err := w.add(&items[i]); err != nil {
				return err
			}
		}
		if *buf = w.buf; list {
			if err := w.enlist(); err != nil {
				return err
			}
		}
		return w.save()
	})
	if err != nil {
		return errors.Join(err, l.db.View(l.load)) // the table in memory is ahead of the file
	}
	written = true
	l.dirty = true
	for _, it := range items {
		*it.content = content{}
		l.contents.Put(it.content)
	}
	return nil
}

// putBack returns items that could not be written to the buffer; if there are
// too many, the youngest stay.
func (l *Log) putBack(items []item) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending = append(items, l.pending...)
	l.waiting, l.parts = 0, nil
	keep := 0
	for keep < min(len(l.pending), MaxBuffered) {
		it := &l.pending[len(l.pending)-1-keep]
		if l.waiting+it.size() > MaxBufferedBytes {
			break
		}
		l.wait(it, 1)
		keep++
	}
	if over := len(l.pending) - keep; over > 0 {
		l.dropped.Add(float64(over))
		l.pending = slices.Clone(l.pending[over:]) // releases the others
	}
}

// writer adds records to the open segment within one transaction.
type writer struct {
	l                        *Log
	segments, records, lists *bolt.Bucket
	open, list               *bolt.Bucket // of the open segment; nil: there is none
	buf                      []byte       // its records, which bbolt needs until the commit
}

func (l *Log) writer(tx *bolt.Tx) *writer {
	w := &writer{l: l, segments: tx.Bucket(bucketSegments), records: tx.Bucket(bucketRecords), lists: tx.Bucket(bucketLists)}
	if l.isOpen() {
		key := number8(w.last().first)
		w.open, w.list = w.records.Bucket(key), w.lists.Bucket(key)
		w.fill()
	}
	return w
}

// fill sets how full pages may be: nothing is inserted between records.
func (w *writer) fill() { w.open.FillPercent, w.list.FillPercent = 1, fillPercent }

func (w *writer) last() *segment { return &w.l.segments[len(w.l.segments)-1] }

// add writes an item, preceded by its event unless the segment has it: a
// segment needs no other.
func (w *writer) add(it *item) error {
	if err := w.makeRoom(it.at); err != nil {
		return err
	}
	ev := w.eventOf(it)
	if ev == 0 || w.l.opts.unmatched {
		ev = w.l.next
		e, at, from := &it.event, it.entry.AcceptedAt, len(w.buf)
		if !at.IsZero() {
			w.l.open.unlisted = append(w.l.open.unlisted, listEntry{timeKey(e.Account, at, e.ID), ev})
		}
		w.buf = appendEvent(append(w.buf, 0), e, at)
		if err := w.put(it, w.buf[from:], listed(e.Account, at, e.ID)); err != nil {
			return err
		}
		w.l.open.values.addEvent(it.account, at, e)
	}
	if !w.l.opts.unmatched {
		headers, from := appendHeaders(make([]byte, 0, usualHeaders), it.event.ID, &it.entry), len(w.buf)
		w.buf = appendEntry(codec.AppendUint(w.buf, w.l.next-ev), &it.entry, headers)
		if err := w.put(it, w.buf[from:], 0); err != nil {
			return err
		}
		w.l.open.values.addEntry(it.account, it.entry.AcceptedAt, &it.entry)
	}
	if w.last().bytes > w.l.segmentBytes() {
		return w.close()
	}
	return nil
}

// segmentBytes is how large the open segment may grow.
func (l *Log) segmentBytes() int64 { return min(l.opts.MaxBytes/segmentsPerBytes, maxSegmentBytes) }

// makeRoom ensures that there is an open segment whose part of the time covers
// at. A clock that was set back also begins a new segment; otherwise the old
// one would stay open until the clock has caught up.
func (w *writer) makeRoom(at time.Time) error {
	l := w.l
	if w.open != nil && at.Sub(w.last().from).Abs() > l.opts.MaxAge/segmentsPerAge {
		if err := w.close(); err != nil {
			return err
		}
	}
	if w.open != nil {
		return nil
	}
	var err error
	if w.open, err = w.records.CreateBucket(number8(l.next)); err != nil {
		return err
	}
	if w.list, err = w.lists.CreateBucket(number8(l.next)); err != nil {
		return err
	}
	w.fill()
	l.open.reset()
	l.segments = append(l.segments, segment{first: l.next, from: at})
	return nil
}

// eventOf returns the number of the item's event in the open segment; 0: it is
// not there.
func (w *writer) eventOf(it *item) uint64 {
	x, first := &w.l.open, w.last().first
	for r := x.heads[it.hash].event; r > 0; r = x.before[r-1] {
		number := first + uint64(r-1)
		distance, rec := splitRecord(w.open.Get(number8(number)))
		if distance > 0 {
			continue
		}
		if is, err := isOf(rec, it.event.Account, it.event.ID); err == nil && is {
			return number
		}
	}
	return 0
}

// listEntry is an event in the list of a segment.
type listEntry struct {
	key    []byte // a timeKey
	number uint64
}

// enlist writes the list entries that wait. With many accounts that rewrites most pages of the
// list, so it is not done with every write.
func (w *writer) enlist() error {
	entries := w.l.open.unlisted
	w.l.open.unlisted = nil
	slices.SortFunc(entries, func(a, b listEntry) int { return cmp.Or(bytes.Compare(a.key, b.key), cmp.Compare(a.number, b.number)) })
	for _, e := range entries {
		if err := w.list.Put(e.key, number8(e.number)); err != nil {
			return err
		}
	}
	return nil
}

// enlist adds an event to the list of a closed segment.
func enlist(list *bolt.Bucket, account string, at time.Time, id string, number uint64) error {
	if at.IsZero() {
		return nil
	}
	return list.Put(timeKey(account, at, id), number8(number))
}

// listed is the size of that entry in the file.
func listed(account string, at time.Time, id string) int64 {
	if at.IsZero() {
		return 0
	}
	return int64(timeKeySize(account, id)) + listOverhead
}

func (w *writer) put(it *item, rec []byte, more int64) error {
	l, s := w.l, w.last()
	if err := w.open.Put(number8(l.next), rec); err != nil {
		return err
	}
	size := int64(len(rec)) + overhead + more
	s.count++
	s.bytes += size
	s.to = it.at
	l.bytes += size
	l.uses.add(it.account, size)
	l.open.add(it.hash, rec[0] == 0)
	l.open.uses.add(it.account, size)
	l.next++
	return nil
}

// close closes the open segment.
func (w *writer) close() error {
	x := &w.l.open
	values := slices.Clone(x.values) // bbolt keeps it until the commit
	if err := errors.Join(w.enlist(), w.open.Put(indexKey, x.rows()), w.open.Put(usesKey, x.uses.encode()), w.open.Put(valuesKey, values)); err != nil {
		return err
	}
	w.last().closed, w.last().counted = true, true
	w.open, w.list = nil, nil
	return w.save()
}

// save writes the row of the last segment.
func (w *writer) save() error {
	return w.segments.Put(number8(w.last().first), encodeSegment(w.last()))
}

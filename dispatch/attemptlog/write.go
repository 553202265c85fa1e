package attemptlog

import (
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

// The sizes of most records without their payload, in bytes.
const (
	usualHead  = 192
	usualEntry = 352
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
	if e.Attempt != nil {
		a := *e.Attempt
		a.Error, a.Response = shortText(a.Error, MaxErrorLength), shortText(a.Response, event.MaxResponse)
		e.Attempt = &a
	}
	e.Reason = shortText(e.Reason, MaxErrorLength)
	e.URL = withoutUser(e.URL)
	kept := *ev
	it := item{hash: l.opts.hash(ev.Account, ev.ID), account: accountHash(ev.Account), at: l.opts.Now(), event: &kept, entry: &e}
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
	s = strings.ToValidUTF8(s, "\uFFFD")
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

func (l *Log) write() error {
	l.mu.Lock()
	items := l.pending
	l.pending, l.waiting, l.parts = nil, 0, nil
	l.mu.Unlock()
	if len(items) == 0 {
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
	err := l.db.Update(func(tx *bolt.Tx) error {
		w := l.writer(tx)
		for i := range items {
			if err := w.add(&items[i]); err != nil {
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
		name, at := it.event, it.entry.AcceptedAt
		if err := enlist(w.list, name.Account, at, name.ID, ev); err != nil {
			return err
		}
		b := append(make([]byte, 0, len(it.event.Payload)+usualHead), 0)
		if err := w.put(it, appendEvent(b, it.event, at), listed(name.Account, at, name.ID)); err != nil {
			return err
		}
		w.l.open.values.addEvent(it.account, at, it.event)
	}
	if !w.l.opts.unmatched {
		b := codec.AppendUint(make([]byte, 0, usualEntry), w.l.next-ev)
		if err := w.put(it, appendEntry(b, it.entry, headersOf(it.event.ID, it.entry)), 0); err != nil {
			return err
		}
		w.l.open.values.addEntry(it.account, it.entry.AcceptedAt, it.entry)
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

// enlist adds an event to the list of a segment.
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
	if err := errors.Join(w.open.Put(indexKey, x.rows()), w.open.Put(usesKey, x.uses.encode()), w.open.Put(valuesKey, values)); err != nil {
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

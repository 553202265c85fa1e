package history

import (
	"cmp"
	"errors"
	"io/fs"
	"math"
	"os"
	"time"

	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/internal/segment"
)

// overrun is by how many segments the log may exceed its size before the writer waits.
const overrun = 4

// Usage is the room that the log takes.
type Usage struct {
	boltfile.Usage

	Records int64 // bytes of segments, as Options.MaxBytes counts them
}

// Usage returns the room that the log takes on its file system.
func (l *Log) Usage() (u Usage, err error) {
	u.Records = l.table.bytes()
	u.Allocated = u.Records + l.old.size()
	return u, nil
}

// Limit caps the size of the records while the disk has no room for
// Options.MaxBytes: pending deliveries need it more. The oldest are removed at
// once. With 0 nothing is kept, and new records count as dropped.
func (l *Log) Limit(bytes int64) error {
	l.limit.Store(max(0, bytes))
	if bytes >= l.opts.MaxBytes || l.table.bytes() <= bytes {
		return nil
	}
	return l.makeRoom(0)
}

// Shrink removes the oldest segments of a log that is not open, until it is smaller by bytes or
// empty. It needs no free space.
func Shrink(path string, bytes int64) error {
	if _, err := os.Stat(path + FolderSuffix); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	l, err := Open(Options{Path: path, MaxAge: math.MaxInt64 / 4, MaxBytes: maxNumber, shrinking: true})
	if err != nil {
		return err
	}
	for _, p := range l.table.all() {
		if bytes > 0 {
			bytes, err = bytes-p.Summary().Size, errors.Join(err, l.upkeep.evict(p))
		}
	}
	return errors.Join(err, l.Close())
}

// Window returns how long attempts are kept: promised is Options.MaxAge, and
// now is shorter while there was no room for everything within that time.
func (l *Log) Window() (promised, now time.Duration) {
	var ago time.Duration
	l.manifest.view(func(b *manifestData) { ago = l.opts.Now().Sub(b.Cut) })
	if ago < l.opts.MaxAge && len(l.table.all()) == 0 {
		ago = 0
	}
	return l.opts.MaxAge, min(l.opts.MaxAge, max(0, ago))
}

// startHold is how long after a start nothing is deleted for its age. A machine that has just booted needs time to
// set its clock, and a single node has no other clock to compare with.
const startHold = time.Minute

func (o *Options) agreed() bool { return o.Agreed == nil || o.Agreed() }

// mayExpire reports whether records may be deleted for their age. Call it before reading the time.
//
// INV history-ages-by-agreed-time: a clock that is wrong at the start deletes nothing.
func (u *upkeep) mayExpire() bool {
	o := &u.l.opts
	return o.Agreed == nil || o.Agreed() && time.Since(u.l.opened) >= min(startHold, o.MaxAge)
}

// expire removes the segments whose last record is too old.
func (l *Log) expire() (err error) {
	if !l.upkeep.mayExpire() {
		return nil
	}
	limit := instant(l.opts.Now().Add(-l.opts.MaxAge))
	for _, p := range l.table.begunBy(limit) {
		sum := p.Summary()
		if sum.To > limit {
			continue
		}
		if sum.To != 0 {
			l.AddLosses(Loss{Gap: event.Gap{Reason: event.GapExpired, To: timeOf(sum.To)}})
		}
		err = errors.Join(err, l.table.remove(p))
	}
	return err
}

// makeRoom trims the log to its size, if that is exceeded by more than slack.
func (l *Log) makeRoom(slack int64) (err error) {
	most := min(l.limit.Load(), l.opts.MaxBytes)
	if l.table.bytes() <= most+slack {
		return nil
	}
	l.tidyMu.Lock()
	defer l.tidyMu.Unlock()
	for err == nil && l.table.bytes() > most {
		// A share is how many bytes every account keeps until they are too old, whatever
		// the others have: seven eighths of an equal part. So when there is too much, some
		// accounts are over their share by an eighth of everything, and the amount copied
		// to make room is proportional to the room gained.
		//
		// INV history-fair-share: an account within its share loses nothing to others.
		uses := l.table.accounts()
		share := most / 8 * 7 / int64(max(1, len(uses)))
		over := func(account uint64) bool { return uses[account] > share }
		switch p, all := l.table.choose(over); {
		case p == nil:
			return nil
		case all || l.upkeep.thin(p, over) != nil: // on a full disk nothing can be copied
			err = l.upkeep.evict(p)
		}
	}
	return errors.Join(err, l.manifest.save())
}

const (
	// enoughOver is the part of a segment, taken by accounts over their share,
	// at which it is chosen next. leastOver is the least part for which the
	// rest is worth copying.
	enoughOver = 1.0 / 2
	leastOver  = 1.0 / 16
)

// choose returns the segment to trim for space. That is the oldest in which accounts over their share take
// enoughOver of the bytes, or else the one in which they take the largest part. all reports that the whole segment
// is to be removed.
func (t *table) choose(over func(account uint64) bool) (chosen *part, all bool) {
	parts, most := t.all(), 0.0
	for _, p := range parts {
		var above, total int64
		_ = p.Uses(func(u segment.Use) { // one that is gone or damaged has none
			total += u.Bytes
			if over(u.Account) {
				above += u.Bytes
			}
		})
		if part := float64(above) / float64(max(1, total)); part > most {
			chosen, all, most = p, above == total, part
		}
		if most >= enoughOver {
			break
		}
	}
	if most < leastOver && len(parts) > 0 { // with a lower Limit the open segments alone may exceed it
		return parts[0], true
	}
	return chosen, all
}

// thin removes from a segment the records of the accounts for which over returns true.
func (u *upkeep) thin(p *part, over func(account uint64) bool) error {
	u.noteUncopied(p, over)
	u.l.manifest.noteCut(p, over)
	if err := u.l.manifest.save(); err != nil {
		return err
	}
	return unlessGone(u.l.rewrite(p, func(s *stored) bool { return !over(accountHash(s.event.Account)) }))
}

// evict removes a segment that has not expired. It first stores the gap durably, even on a full disk.
func (u *upkeep) evict(p *part) error {
	all := func(uint64) bool { return true }
	u.noteUncopied(p, all)
	u.l.manifest.noteCut(p, all)
	if sum := p.Summary(); u.l.manifest.save() != nil && sum.Records > 0 {
		p.LeaveMarker(u.l.manifest.cutMarker(sum.To))
	}
	return u.l.table.remove(p)
}

// copyDelay is how long a new record may be on this node alone.
const copyDelay = 3 * time.Second

// noteUncopied adds a GapDropped for this node's newest records in p, if a full disk removes them before they may
// have been copied. Other nodes have the earlier records of these events, which would otherwise look complete.
func (u *upkeep) noteUncopied(p *part, loses func(account uint64) bool) {
	sum, since := p.Summary(), instant(u.l.opts.Now().Add(-copyDelay))
	if u.l.limit.Load() >= u.l.opts.MaxBytes || sum.Origin.Log != u.l.ID() || sum.To <= since {
		return
	}
	gaps := map[string]event.Gap{}
	_ = each(p.Segment, sum.Records, nil, func(s *stored) error { // damage has its own gap
		if account, at := s.event.Account, s.entry.AcceptedAt; s.made > since && loses(accountHash(account)) {
			gap := event.Gap{Reason: event.GapDropped, From: at, To: at}
			gaps[account] = widened(cmp.Or(gaps[account], gap), gap)
		}
		return nil
	})
	for account, gap := range gaps {
		u.l.AddLosses(Loss{Account: account, Gap: gap})
	}
}

func (m *manifest) noteCut(p *part, loses func(account uint64) bool) {
	sum := p.Summary()
	if sum.Records == 0 {
		return
	}
	m.change(func(b *manifestData) {
		err := p.Uses(func(u segment.Use) {
			if loses(u.Account) {
				b.Cuts[u.Account] = max(b.Cuts[u.Account], u.Newest.At)
			}
		})
		if err != nil || !sum.Sealed {
			b.Cuts[everybody] = max(b.Cuts[everybody], sum.To)
		}
		b.Cut = timeOf(max(instant(b.Cut), sum.To))
	})
}

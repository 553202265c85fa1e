package archive

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/belfry/dispatch/event"
)

// observe notes the segments of the logs, and reports what they have lost too early.
//
// INV archive-loss-reported: a pending record does not leave the history unnoticed.
func (p *progress) observe() {
	p.observing.Lock()
	defer p.observing.Unlock()
	now, present, unseen := p.o.Now(), map[string]*segment{}, false
	for kind, log := range p.logs {
		list(present, kind, log, now)
		if kind == kindUnmatched && p.o.KeepsNoUnmatched {
			continue
		}
		// A very small history removes records between two looks.
		unseen = unseen || slices.ContainsFunc(log.Gaps(event.AnyAccount), func(g event.Gap) bool {
			return g.Reason == event.GapNoRoom && g.To.After(p.lookedAt) && !g.To.After(now)
		})
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.followMerges(present)
	var missed int64
	from, to := now, time.Time{}
	if unseen {
		from, to = p.lookedAt, now
	}
	for key, was := range p.segments {
		if gone := present[key].succeed(was); gone > 0 && was.Mine {
			missed += gone
			from, to = earlier(from, cmp.Or(was.Upto, was.From)), later(to, was.To)
		}
	}
	for _, s := range present {
		s.Mine = s.Mine || s.Own
		if s.pending() && s.Since.IsZero() {
			s.Since, p.changed = now, true
		}
	}
	p.changed = p.changed || missed > 0 || len(present) != len(p.segments)
	p.segments, p.lookedAt = present, now
	if missed > 0 || unseen {
		p.missed.Add(float64(max(1, missed)))
		p.missedAt = now
		p.o.Logger.Error("records were removed from the history before they were archived; repair the archive, or give the history more room",
			"records", max(1, missed), "from", from.UTC().Format(time.RFC3339), "to", to.UTC().Format(time.RFC3339))
	}
}

// list adds the segments of a log to present. Of two versions the longer one counts.
func list(present map[string]*segment, kind string, log Log, now time.Time) {
	for _, v := range log.Segments() {
		key := fmt.Sprintf("%s/%016x", kind, v.ID)
		s := present[key]
		if s == nil {
			s = &segment{key: key, kind: kind, id: v.ID}
			present[key] = s
		}
		if v.To.After(s.To) {
			s.From, s.To, s.Own, s.Records, s.Sealed = v.From, v.To, v.Own, v.Records, v.Sealed
		}
		if v.Damaged {
			s.damagedAt = now
		}
		if v.Damaged && v.Own && v.Sealed { // its To is before the damage, and records may follow
			s.To = now
		}
	}
}

// succeed takes over what was known of s, which is nil if it is gone, and returns how many
// pending records it has lost.
func (s *segment) succeed(was *segment) (gone int64) {
	if s == nil {
		return was.left()
	}
	s.mark, s.Mine, s.Since = was.mark, was.Mine, was.Since
	if !s.damagedAt.IsZero() {
		s.damagedAt = cmp.Or(was.damagedAt, s.damagedAt)
		if s.Own && was.Sealed {
			s.To = was.To
		}
	}
	// Fair shares thin a segment. Nobody knows whether before or after the mark.
	thinned := max(0, was.Records-s.Records)
	gone = min(was.left(), thinned)
	s.Read -= thinned - gone
	return gone
}

// followMerges joins the entries of small segments that the log has merged under a new id. Such a
// segment begins and ends at the very instants at which vanished ones did. The caller holds mu.
func (p *progress) followMerges(present map[string]*segment) {
	var vanished []string
	for key := range p.segments {
		if present[key] == nil {
			vanished = append(vanished, key)
		}
	}
	for key, s := range present {
		if p.segments[key] != nil || !s.Own || !s.Sealed {
			continue
		}
		was := &segment{standing: standing{mark: mark{Upto: s.To}, To: s.To}, From: s.From}
		var parts []string
		var begins, ends bool
		for _, old := range vanished {
			p := p.segments[old]
			if p == nil || !strings.HasPrefix(old, s.kind) || p.To.Before(s.From) || p.To.After(s.To) {
				continue
			}
			parts, begins, ends = append(parts, old), begins || p.From.Equal(s.From), ends || p.To.Equal(s.To)
			was.Records, was.Read = was.Records+p.Records, was.Read+p.Records-p.left()
			if p.pending() {
				was.Upto, was.Since, was.Mine = earlier(was.Upto, p.Upto), earlier(cmp.Or(was.Since, p.Since), p.Since), was.Mine || p.Mine
			}
		}
		if begins && ends && s.Records <= was.Records {
			for _, old := range parts {
				delete(p.segments, old)
			}
			p.segments[key], p.changed = was, true
		}
	}
}

func earlier(a, b time.Time) time.Time { return slices.MinFunc([]time.Time{a, b}, time.Time.Compare) }

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

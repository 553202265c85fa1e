package attemptlog

import (
	"context"
	"errors"
	"syscall"
	"time"

	"example.com/belfry/dispatch/attemptlog/internal/segment"
)

const (
	// tidyInterval is between two rounds of upkeep.
	tidyInterval = time.Second
	// settleTime is how long a sealed segment stays as it is, so that its copy can be completed.
	settleTime = 10 * time.Second
	// verifyInterval is how often a segment's checksums are checked, beside once after a start.
	verifyInterval = 7 * 24 * time.Hour
)

// keepTidy does what may take long, and must not hold up the writer.
func (l *Log) keepTidy(ctx context.Context) {
	tick, sync := time.NewTicker(tidyInterval), time.NewTicker(l.opts.Sync)
	defer tick.Stop()
	defer sync.Stop()
	var failure string // the last, which is not logged again
	for {
		select {
		case <-ctx.Done():
			return
		case <-sync.C:
			if err := l.Sync(); err != nil {
				l.log.Error("the attempt log could not be synced", "error", err)
			}
		case <-tick.C:
			var now string
			if err := l.tidy(ctx); err != nil && ctx.Err() == nil {
				if now = reasonOf(err); now != failure {
					l.log.Error("the upkeep of the attempt log failed; it is tried again every second", "error", err)
				}
			}
			failure = now
		}
	}
}

// reasonOf leaves out the name of the file, which is another every time.
func reasonOf(err error) string {
	if cause, ok := errors.AsType[syscall.Errno](err); ok {
		return cause.Error()
	}
	return err.Error()
}

// tidy does one round. It rewrites for about tidyInterval at most, and then one more segment.
func (l *Log) tidy(ctx context.Context) error {
	now := l.opts.Now()
	l.rules.prune(now, l.ledger.erased())
	err := errors.Join(l.rollBegunBy(instant(now.Add(-l.opts.span()))), l.expire(), l.makeRoom(0))
	end := time.Now().Add(tidyInterval / 2)
	for more := true; more && err == nil && ctx.Err() == nil && time.Now().Before(end); {
		l.tidyMu.Lock()
		more, err = l.tidyOne(now)
		l.tidyMu.Unlock()
	}
	return errors.Join(unlessGone(err), l.verifyOne(now))
}

// tidyOne does the most urgent job, and reports whether there was one. The caller holds tidyMu.
func (l *Log) tidyOne(now time.Time) (bool, error) {
	parts := l.table.all()
	for _, p := range parts {
		sum, idle := p.Summary(), now.Sub(timeOf(p.changed.Load()))
		// A copy whose sender has been silent for longer than it fills a segment gets no more.
		stale := !sum.Sealed && (p.stale.Load() || idle > l.opts.span()+settleTime && !p.writing)
		// A quiet node writes a block for every few records, which hardly compresses.
		loose := sum.Sealed && sum.Blocks > 1 && sum.Raw/int64(sum.Blocks) < segment.BlockBytes/4 && idle >= settleTime
		switch {
		case stale && sum.Records == 0:
			return true, l.table.remove(p)
		case stale, loose, p.Damaged():
			return true, errors.Join(unlessDamaged(l.rewrite(p, keepAll)), l.settle(p.ID))
		}
	}
	if more, err := l.migrateOne(); more || err != nil {
		return more, err
	}
	if len(parts) > maxSegments {
		if run := l.mergeable(); run != nil {
			return true, unlessDamaged(l.merge(run))
		}
	}
	return l.retainOne(now)
}

// unlessDamaged is for a rewrite that has found damage: the next one salvages the segment.
func unlessDamaged(err error) error {
	if errors.Is(err, segment.ErrDamaged) {
		return nil
	}
	return err
}

// verifyOne checks a segment, so that damage is mended while another node has a copy.
func (l *Log) verifyOne(now time.Time) error {
	l.tidyMu.Lock()
	defer l.tidyMu.Unlock()
	for _, p := range l.table.all() {
		if now.Sub(p.verified) > verifyInterval && p.Summary().Sealed {
			p.verified = now
			return unlessGone(unlessDamaged(p.Verify()))
		}
	}
	return nil
}

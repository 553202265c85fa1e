package history

import (
	"context"
	"errors"
	"syscall"
	"time"

	"example.com/belfry/dispatch/history/internal/segment"
)

const (
	// tidyInterval is between two rounds of upkeep.
	tidyInterval = time.Second
	// settleTime is how long a sealed segment stays as it is, so that its copy can be completed.
	settleTime = 10 * time.Second
	// verifyInterval is how often a segment's checksums are checked, beside once after a start.
	verifyInterval = 7 * 24 * time.Hour
)

// upkeep does what may take long, and must not hold up the writer.
type upkeep struct {
	l        *Log
	names    map[uint64]string // of accounts, by hash
	retained time.Time         // when payload retention was last enforced
}

// keepTidy runs until ctx ends.
func (u *upkeep) keepTidy(ctx context.Context) {
	tick, sync := time.NewTicker(tidyInterval), time.NewTicker(syncInterval)
	defer tick.Stop()
	defer sync.Stop()
	var failure string // the last, which is not logged again
	for {
		select {
		case <-ctx.Done():
			return
		case <-sync.C:
			u.l.CheckFiles()
			if err := u.l.Sync(); err != nil {
				u.l.log.Error("the history could not be synced", "error", err)
			}
		case <-tick.C:
			var now string
			if err := u.tidy(ctx); err != nil && ctx.Err() == nil {
				if now = reasonOf(err); now != failure {
					u.l.log.Error("the upkeep of the history failed; it is tried again every second", "error", err)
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
func (u *upkeep) tidy(ctx context.Context) error {
	now := u.l.opts.Now()
	u.l.rules.prune(now)
	err := errors.Join(u.l.recorder.rollBegunBy(instant(now.Add(-u.l.opts.span()))), u.l.expire(), u.l.makeRoom(0))
	end := time.Now().Add(tidyInterval / 2)
	for more := true; more && err == nil && ctx.Err() == nil && time.Now().Before(end); {
		u.l.tidyMu.Lock()
		more, err = u.tidyOne(now)
		u.l.tidyMu.Unlock()
	}
	return errors.Join(unlessGone(err), u.verifySome(now))
}

// tidyOne does the most urgent job, and reports whether there was one. The caller holds tidyMu.
func (u *upkeep) tidyOne(now time.Time) (bool, error) {
	parts := u.l.table.all()
	for _, p := range parts {
		sum, idle := p.Summary(), now.Sub(timeOf(p.changed.Load())).Abs()
		// A copy whose sender has been silent for longer than it fills a segment gets no more.
		stale := !sum.Sealed && (p.stale.Load() || idle > u.l.opts.span()+settleTime && !p.writing)
		// A quiet node writes a block for every few records, which hardly compresses.
		loose := sum.Sealed && sum.Blocks > 1 && sum.Raw/int64(sum.Blocks) < segment.BlockBytes/4 && idle >= settleTime
		switch {
		case stale && sum.Records == 0:
			return true, u.l.table.remove(p)
		case stale, loose, p.Damaged():
			return true, errors.Join(unlessDamaged(u.l.rewrite(p, keepAll)), u.l.settle(p.ID))
		case p.extraAccounts.Load() != nil:
			return true, unlessDamaged(u.split(p, *p.extraAccounts.Load()))
		}
	}
	if more, err := u.l.migrateOne(); more || err != nil {
		return more, err
	}
	if len(parts) > maxSegments {
		if run := u.mergeable(); run != nil {
			return true, unlessDamaged(u.merge(run))
		}
	}
	return u.retainOne()
}

// unlessDamaged is for a rewrite that has found damage: the next one salvages the segment.
func unlessDamaged(err error) error {
	if errors.Is(err, segment.ErrDamaged) {
		return nil
	}
	return err
}

// CheckFiles marks segments as damaged if another program has deleted or modified their files.
func (l *Log) CheckFiles() {
	for _, p := range l.table.all() {
		_ = p.Check() // the upkeep reports the damage
	}
}

// verifySome verifies the checksums of about one full segment's worth of data, so that damage is repaired while
// another node still has a copy.
func (u *upkeep) verifySome(now time.Time) (err error) {
	u.l.tidyMu.Lock()
	defer u.l.tidyMu.Unlock()
	left := u.l.opts.segmentBytes()
	for _, p := range u.l.table.all() {
		if sum := p.Summary(); left >= 0 && now.Sub(p.verified).Abs() > verifyInterval && sum.Sealed {
			p.verified, left = now, left-sum.Size
			err = errors.Join(err, unlessGone(unlessDamaged(p.Verify())))
		}
	}
	return err
}

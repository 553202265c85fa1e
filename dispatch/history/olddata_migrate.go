package history

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/internal/segment"
	"example.com/belfry/fsm/datafile"
)

// This file moves the records that releases 0.1 and 0.2 wrote to segments.

const (
	// startMigration is how long a node's start waits for the migration.
	startMigration = time.Second
	// migrationStep is how many records of the old file are read at a time.
	migrationStep = 32_768
)

// beginMigration opens the file of a release, notes what it lacks, and moves its newest records.
// Run moves the rest.
func (l *Log) beginMigration() error {
	lost, err := l.old.load()
	if err != nil {
		return err
	}
	var unfinished time.Time
	l.manifest.view(func(b *manifestData) { unfinished = b.Migrating })
	to, unread := l.old.unread()
	if lost != "" && len(l.table.all()) == 0 || !unfinished.IsZero() && l.old.db == nil {
		l.AddLosses(Loss{Gap: event.Gap{Reason: cmp.Or(lost, event.GapNoRoom), To: cmp.Or(unfinished, l.opts.Now())}})
		if l.manifest.save() != nil {
			_ = os.WriteFile(l.manifest.cutMarker(instant(cmp.Or(unfinished, l.opts.Now()))), nil, 0o600) // or Sync saves the manifest when there is room
		}
	}
	if !unread && unfinished.IsZero() && l.old.db == nil {
		return nil
	}
	l.manifest.change(func(b *manifestData) {
		b.Migrating = to
		next := uint64(1)
		for _, r := range l.old.runs {
			if r.first != next && r.taken == 0 { // the release has removed what was before it
				b.Cuts[everybody] = max(b.Cuts[everybody], instant(r.from))
			}
			next = r.first + r.count
		}
	})
	err = l.manifest.save()
	for end, more := time.Now().Add(startMigration), true; more && err == nil && time.Now().Before(end); {
		more, err = l.migrateOne()
	}
	if err != nil {
		l.log.Error("the history of an earlier release could not be migrated; it is tried again every second", "error", err)
	}
	return nil
}

// migrateOne moves some records of the old file to a segment, and reports whether there
// were any. At the end it removes the file. The caller holds
// tidyMu, or is Open.
//
// INV history-migrated-whole: records count as taken only once their segment is durable. A
// crash in between takes them twice, and a read shows them once.
func (l *Log) migrateOne() (bool, error) {
	r := &l.old
	r.mu.Lock()
	defer r.mu.Unlock()
	i := r.next()
	if i < 0 {
		if r.db == nil {
			return false, nil
		}
		l.log.Info("the history has been migrated, and the file of earlier releases removed", "path", l.opts.Path)
		return false, errors.Join(r.remove(), datafile.SyncDir(filepath.Dir(l.opts.Path)))
	}
	from := r.runs[i]
	end := min(from.count, from.taken+migrationStep)
	sum := segment.Summary{Origin: l.origin()}
	p, err := l.draft(segment.Random(), &sum, func(w *writer) error {
		defer func() {
			sum.From, sum.To, sum.Whole = w.first, max(w.last, instant(from.to)), max(w.last, instant(from.to))
		}()
		return guard(func() error {
			return r.db.View(func(tx *bolt.Tx) error { return from.read(tx, end, l.opts.unmatched, w.add) })
		})
	})
	if err == nil {
		err = l.table.put(p)
	}
	if err == nil {
		r.runs[i].taken = end // also if the disk has no room to note it
		err = guard(func() error { return r.db.Update(r.runs[i].save) })
	}
	if errors.Is(err, errDamaged) {
		l.AddLosses(Loss{Gap: event.Gap{Reason: event.GapDamaged, To: from.to}})
		err = r.discard(err)
	}
	if r.next() < 0 {
		l.manifest.change(func(b *manifestData) { b.Migrating = time.Time{} })
		err = errors.Join(err, l.manifest.save())
	}
	return true, err
}

// finishMigration returns when the folder alone has records.
func (l *Log) finishMigration(ctx context.Context) (err error) {
	for more := true; more && err == nil; {
		l.tidyMu.Lock()
		if err = ctx.Err(); err == nil {
			more, err = l.migrateOne()
		}
		l.tidyMu.Unlock()
	}
	if err != nil {
		return err
	}
	return l.old.removeAsides()
}

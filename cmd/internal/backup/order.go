package backup

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"time"
)

// maxAhead is how far the time in a backup's name may be ahead of this machine's clock. Beyond it, the
// order of the backups is uncertain.
const maxAhead = time.Minute

// entry is a file with a dated name.
type entry struct {
	nameInfo
	name string
	// stored is the time in the name, or the file's modification time if that is earlier. Copying
	// makes the modification time later, so only a wrong clock makes it earlier.
	stored time.Time
}

func byName(a, b entry) int { return cmp.Compare(a.name, b.name) }

// entries returns the files with dated names, in the order in which they were stored.
func (p *Place) entries(ctx context.Context) (all []entry, _ error) {
	files := p.files
	if p.bucket != nil {
		files = p.bucket.List(ctx, nameStart)
	}
	for file, err := range files {
		if err != nil {
			return nil, err
		}
		if d, ok := parseName(file.Name); ok {
			e := entry{d, file.Name, d.at}
			if !file.Modified.IsZero() && file.Modified.Before(d.at) {
				e.stored = file.Modified
			}
			all = append(all, e)
		}
	}
	slices.SortFunc(all, func(a, b entry) int { return cmp.Or(a.stored.Compare(b.stored), byName(a, b)) })
	return all, nil
}

// newest returns the name of the newest backup. The backups must be of one cluster, and sorted as
// entries sorts them. If a clock was wrong, it returns the backup that is probably the newest, and an
// error.
//
// INV backup-no-guess: the last name must also be the last that was stored, and not in the future.
func (p *Place) newest(backups []entry) (string, error) {
	named, stored := slices.MaxFunc(backups, byName), backups[len(backups)-1]
	if future := slices.IndexFunc(backups, func(e entry) bool { return time.Until(e.stored) > maxAhead }); future > 0 {
		stored = backups[future-1]
	}
	if named.name == stored.name {
		return named.name, nil
	}
	return stored.name, fmt.Errorf("a clock is or was wrong, so name the backup that you want: %s was probably stored last, but %s has a later date; \"belfry backup verify\" shows which has the later entry", p.pathOf(stored.name), p.pathOf(named.name))
}

// backdate finds the cluster's backups that are dated after now, and sets their modification time to
// just before latest, the backup that was just saved. Unlike a bucket, a folder has no clock of its
// own that would record their order.
func (p *Place) backdate(ctx context.Context, latest string, now time.Time) {
	own, _ := parseName(latest)
	// The backup is stored. If this fails, newest still refuses until their date.
	_ = p.withTimeout(ctx, 0, func() error {
		all, err := p.entries(ctx)
		for _, e := range all {
			if e.cluster == own.cluster && e.stored.After(now) {
				_ = os.Chtimes(p.pathOf(e.name), time.Time{}, own.at.Add(-time.Second))
			}
		}
		return err
	})
}

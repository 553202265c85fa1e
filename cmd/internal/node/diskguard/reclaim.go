package diskguard

import (
	"context"
	"errors"
	"math"
	"time"

	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/fsm/job"
)

const (
	// lowShare is the fraction 1/n of the reserve that should be free on top of it: history gives
	// way before events are refused.
	lowShare = 4
	// scarceShare of the reserve left is when the raft logs are cut short, or when
	// events have been refused for refusedLong: entries of large events may be all
	// that takes the room, and none come that would push them out.
	scarceShare = 2
	refusedLong = 10 * time.Second
	// scarceEntries is how many entries they keep then for followers that are
	// behind.
	scarceEntries = 64
	// scarceInterval is how often they are cut as long as it lasts.
	scarceInterval = 10 * time.Second
	// historyShare of the reserve is left to the attempts until room is scarce, and
	// to the outbox as free pages.
	historyShare = 16

	// A file gives back its free pages when they are at least giveBackBytes and half
	// of it, and any above giveBackLow when the disk is nearly full: what it gives
	// back it has to ask for again.
	giveBackBytes = 64 << 20
	giveBackLow   = 256 << 10
	// addedSegmentShare of the reserve is what the log segments of an added event group
	// are sized by, so that a new segment in every group takes about a third of it.
	addedSegmentShare = 4
	// giveBackInterval is between two sweeps while there is space.
	giveBackInterval = time.Minute
)

// Outbox is a file with free pages. It is outbox.Set.
type Outbox interface {
	Flush() error
	FileUsage() (boltfile.Usage, error)
	GiveBack() (all bool, err error)
}

// History is a log that shrinks when space runs out. It is history.Log.
type History interface {
	Usage() (history.Usage, error)
	Limit(bytes int64) error
}

// Reclaimer keeps space for deliveries, which write too, on a disk that is nearly full.
// It returns free pages to the file system, limits the history to what is left, and
// finally truncates the raft logs.
type Reclaimer struct {
	Dir    Dir
	Outbox Outbox
	// Attempts may take up to MaxAttempts bytes while there is space.
	Attempts    History
	MaxAttempts int64
	// Unmatched has the events without deliveries, within MaxUnmatched bytes.
	Unmatched    History
	MaxUnmatched int64
	// KeepEntries sets how many entries the logs of the event groups keep; 0: the default.
	KeepEntries func(n uint64) error

	noHoles  bool      // the file system does not support them
	free     int64     // at the last round
	swept    time.Time // when free pages were last checked
	sweeping bool      // that sweep is not finished
	refused  time.Time // since when less than the reserve is free; zero: it is free
	cut      time.Time // when the logs were truncated; zero: they have their default length
}

// Run reclaims space until ctx ends.
func (r *Reclaimer) Run(ctx context.Context) error {
	for pause := diskInterval; job.Sleep(ctx, pause); pause = r.Dir.interval(r.free) {
		r.reclaim(time.Now())
	}
	return nil
}

// reclaim does one round.
func (r *Reclaimer) reclaim(now time.Time) {
	v, err := r.Dir.stat()
	if err != nil {
		return
	}
	reserve, low := int64(r.Dir.Reserve), r.Dir.lowMark()
	least := int64(math.MaxInt64)
	r.free = v.free
	isLow := v.free < low
	switch {
	case isLow:
		// What is free in the outbox is sure to be there for the next flush.
		least = giveBackLow + reserve/historyShare
		// A flush writes changed pages to new places before it frees the old ones,
		// so small flushes need less space. The store logs its own failures.
		_ = r.Outbox.Flush()
	case r.sweeping || now.Sub(r.swept) >= giveBackInterval:
		least = giveBackBytes
	}
	if least < math.MaxInt64 {
		r.swept, r.sweeping = now, false
		r.giveBack(least)
		if v, err = r.Dir.stat(); err != nil {
			return
		}
	}
	// The attempts may keep what they have and take what is free beyond low.
	floor := int64(0)
	if v.free >= reserve/scarceShare {
		floor = reserve / historyShare
	}
	r.limit("history of attempts", r.Attempts, func(has int64) int64 { return min(r.MaxAttempts, max(floor, has+v.free-low)) })
	// Unmatched events have no part of the reserve, and leave the attempts as much as they take.
	r.limit("unmatched events", r.Unmatched, func(has int64) int64 { return min(r.MaxUnmatched, (has+v.free-low)/2) })
	r.truncateLogs(now, v.free, reserve)
}

// giveBack returns the free pages of the outbox to the file system when it is worth it.
func (r *Reclaimer) giveBack(least int64) {
	u, err := r.Outbox.FileUsage()
	if err == nil && (r.noHoles || u.Spare < least || least >= giveBackBytes && u.Spare < u.Allocated/2) {
		return
	}
	all := false
	if err == nil {
		all, err = r.Outbox.GiveBack()
	}
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		r.noHoles = true
		r.Dir.Logger.Info("the file system does not support holes in files: they keep their size, and their free pages are reused")
	case errors.Is(err, boltfile.ErrBusy):
		r.sweeping = true
	case err != nil:
		r.Dir.Logger.Warn("cannot return free pages to the file system", "file", "outbox", "error", err)
	case !all:
		r.sweeping = true
	}
}

// limit bounds a history by what it has now.
func (r *Reclaimer) limit(what string, h History, bound func(has int64) int64) {
	u, err := h.Usage()
	if err == nil {
		err = h.Limit(bound(u.Records))
	}
	if err != nil {
		r.Dir.Logger.Warn("cannot limit the "+what+" to the free disk space", "error", err)
	}
}

// truncateLogs keeps the raft logs short while room is scarce. Followers that are behind
// then need whole snapshots; a log that cannot be written ends the node.
func (r *Reclaimer) truncateLogs(now time.Time, free, reserve int64) {
	switch {
	case free >= reserve:
		r.refused = time.Time{}
	case r.refused.IsZero():
		r.refused = now
	}
	scarce := free < reserve/scarceShare || !r.refused.IsZero() && now.Sub(r.refused) >= refusedLong
	entries := uint64(scarceEntries)
	switch {
	case scarce && now.Sub(r.cut) >= scarceInterval:
		if r.cut.IsZero() {
			r.Dir.Logger.Warn("the disk is nearly full: keeping the raft logs short, so that pending events can be delivered", "freeBytes", free)
		}
		r.cut = now
	case free >= reserve && !r.cut.IsZero():
		entries, r.cut = 0, time.Time{}
	default:
		return
	}
	if err := r.KeepEntries(entries); err != nil {
		r.Dir.Logger.Warn("cannot truncate a raft log", "error", err)
	}
}

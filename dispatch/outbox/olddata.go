package outbox

// This file serves the logs and files of releases 0.1 to 0.5, which ran below feature level 6. Apply must give
// their entries the same results for ever, refusals included. Its other rules for old logs are single
// conditions on the level.

import (
	"encoding/binary"
	"errors"

	"example.com/belfry/fsm/model"
)

// MaxReceipts is how many settled event ids are remembered below feature
// level 2. It is part of the replicated rules: equal on all nodes.
const MaxReceipts = 1_000_000

// levelTwo reports whether feature level 2 is in force.
func (st *state) levelTwo() bool { return st.level >= model.LevelTwo }

// forgetOldest limits the settled ids below level 2, where there are no parts: the first settled goes first.
func (st *state) forgetOldest(now int64) {
	rs := &st.receipts
	for rs.settled > 0 {
		first := rs.oldest
		r := rs.get(first)
		if r.forgetAt > now && rs.settled <= st.limits.Receipts {
			return
		}
		st.forget(first, r)
	}
}

// beginParts moves the remembered ids into parts when level 2 begins.
func (st *state) beginParts() {
	st.parts.stamp = st.lastAt
	for ref := st.receipts.oldest; ref != 0; {
		r := st.receipts.get(ref)
		next := r.younger
		if r.forgetAt > st.lastAt {
			st.enter(r, st.lastAt)
		} else {
			st.forget(ref, r)
		}
		ref = next
	}
}

// errLevelTwo is the refusal of a resend below feature level 2.
func errLevelTwo() *model.Error {
	return model.Errorf(model.CodeConflict, "only dead letters can be resent until all servers run this version: the operator has to upgrade the others first")
}

// errCatchUpLevel is the refusal of a catch-up below feature level 3.
func errCatchUpLevel() *model.Error {
	return model.Errorf(model.CodeConflict, "catching up %s", model.NeedsUpgrade)
}

// hasOwnURLs reports whether any delivery goes to a URL that was given with its event.
func (st *state) hasOwnURLs() bool {
	for _, a := range st.accounts {
		for l := range a.lanes {
			if ProfileOf(l.key.Destination) == "" {
				return true
			}
		}
		for to := range a.deadLanes {
			if ProfileOf(to) == "" {
				return true
			}
		}
	}
	return false
}

// reload reads the state from the file again when level 6 begins, which gathers the lanes of URLs by origin. To the
// dispatcher it is a restore.
func (s *Store) reload() error {
	s.spillMu.Lock()
	defer s.spillMu.Unlock()
	s.flushMu.Lock()
	defer s.flushMu.Unlock()
	if err := s.flushLocked(); err != nil {
		return err
	}
	st, err := load(s.db, s.opts.Limits, FilesDir(s.opts.Path))
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.files {
		err = errors.Join(err, f.Release())
	}
	s.adopt(st)
	return err
}

// trimDead removes the dead letters that exceed the retention, below level 6. Over the count or the bytes, the account
// with the most loses its oldest, and first what is kept for disabled profiles. Below level 2 the oldest of all goes.
func (st *state) trimDead() {
	for a, why := st.overRetention(); a != nil; a, why = st.overRetention() {
		place := a.dead.First()
		if why != forgetAge && a.kept.Len() > 0 {
			place = a.kept.First()
		}
		st.dead.forgot[why]++
		r := st.exhume(place)
		if rec := st.receipts.ofEvent(r.ev); rec != nil && r.flags&kept != 0 { // it is still owed
			st.note(debtKey(debtLost, rec.key, r.lane.key.Destination), rec.forgetAt)
		}
		st.discard(place)
	}
}

// overRetention returns the account that has to lose its oldest dead letter, and the limit that was exceeded; nil: none.
func (st *state) overRetention() (*accountState, forgetReason) {
	d, keep, tooOld := &st.dead, st.retention(), st.expired(st.lastAt)
	oldest, most, largest := d.first(byAge), d.first(byCount), d.first(byBytes)
	if !st.levelTwo() {
		most, largest = oldest, oldest
	}
	switch {
	case tooOld && st.levelTwo(): // expired ones must not displace others
		return oldest, forgetAge
	case d.load.Count > int64(keep.Count):
		return most, forgetCount
	case d.load.Bytes > keep.Bytes:
		return largest, forgetBytes
	case tooOld:
		return oldest, forgetAge
	}
	return nil, 0
}

// redeemLost ends the debt for a kept dead letter that trimDead has removed, and reports whether there was one.
func (st *state) redeemLost(eventID key, destination string) bool {
	note, madeUp := st.recall(debtKey(debtLost, eventID, destination), st.lastAt), debtKey(debtMadeUp, eventID, destination)
	if !note.ok || st.recall(madeUp, st.lastAt).ok {
		return false
	}
	st.note(madeUp, int64(binary.BigEndian.Uint64(note.digest[:]))) //nolint:gosec // written from an int64
	return true
}

package outbox

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"example.com/belfry/dispatch/event"
)

// An event for a profile that belfry has disabled is kept as a dead letter that was never tried.
// Its id must not stand in the way of a client that posts it again once the profile is enabled,
// and must still keep that from reaching other profiles twice. So the delivery is owed: while the
// dead letter exists, and by a note among the event ids if that had to make room.

const (
	// OutcomeDisabled is the outcome of a delivery that is kept because belfry has disabled its profile.
	OutcomeDisabled = "disabled"
	// keptError is the error text that Apply stores in the dead letter of a kept delivery, so changing it needs a
	// feature level. Readers get keptReason instead.
	keptError = "it was not sent, because belfry had disabled the profile after its webhook answered 410 Gone"
	// keptReason is the error text that readers get. It also suits customers, who do not know the product's name.
	// The profile says why it was disabled.
	keptReason = "the endpoint had been disabled automatically"
	// outcomeGone is that of a delivery that was answered with 410.
	outcomeGone = "gone"
)

// displayFailure returns a stored failure as it is shown to users: that of a kept delivery gets the text
// keptReason, and one of Accept.UndecidedAsOverflow its real outcome.
func displayFailure(f event.Failure) event.Failure {
	if f.Outcome == OutcomeDisabled {
		f.Error = keptReason
	}
	if f.Outcome == OutcomeOverflow && strings.HasPrefix(f.Error, event.FilterFailed) {
		f.Outcome = event.OutcomeFilter
	}
	return f
}

// The kinds of keys that a debt has.
const (
	debtKept     byte = iota // in deadLetters.owed
	debtLost                 // a note: the dead letter was removed before it was replayed
	debtMadeUp               // a note: that was made up for; notes may be in files, which never change
	debtCaughtUp             // a note: a catch-up has made the delivery with this key
)

// debtKey names what is owed of an event to a destination. No eventKey begins like it, as no
// account has an empty name.
func debtKey(kind byte, eventID key, destination string) key {
	sum := sha256.Sum256(append(append(append(make([]byte, 0, 96), 0, kind), eventID[:]...), destination...))
	return key(sum[:16])
}

// deadFlags are the flags of a dead letter with an outcome.
func deadFlags(outcome string) uint8 {
	switch outcome {
	case OutcomeDisabled:
		return missed | kept
	case outcomeGone:
		return missed
	}
	return 0
}

// keep makes a dead letter of a new row. Its receipt goes on counting it as pending.
//
// INV outbox-kept-is-owed: a kept delivery is made once, by a replay or a MakeUp, for as long as
// the id of its event is remembered.
func (st *state) keep(r *row, now int64) {
	if rec := st.receipts.ofEvent(r.ev); rec != nil {
		rec.pending = toUint24(rec.pending.int() + 1)
	}
	st.setTrace(r, "", &event.Failure{Outcome: OutcomeDisabled, Error: keptError})
	st.resolve(r, r.hot.id, deadNo, now)
	st.addDead(r, now, false)
}

// listMissed adds a dead letter to the lists that its flags ask for.
func (st *state) listMissed(a *accountState, r *row) {
	if r.flags&missed == 0 {
		return
	}
	to := r.lane.key.Destination
	if a.missed[to] == nil {
		if a.missed == nil {
			a.missed = map[string]*ageList[*row]{}
		}
		a.missed[to] = &ageList[*row]{}
	}
	a.missed[to].push(r)
	if r.flags&kept == 0 {
		return
	}
	a.kept.push(r)
	if rec := st.receipts.ofEvent(r.ev); rec != nil {
		if st.dead.owed == nil {
			st.dead.owed = map[key]*row{}
		}
		st.dead.owed[debtKey(debtKept, rec.key, to)] = r
	}
}

// unlistMissed undoes listMissed for a row with the flag gone.
func (st *state) unlistMissed(a *accountState, r *row) {
	if r.flags&missed == 0 {
		return
	}
	to := r.lane.key.Destination
	a.missed[to].dropped((*row).forgotten)
	if a.missed[to].live == 0 {
		delete(a.missed, to)
	}
	if r.flags&kept == 0 {
		return
	}
	a.kept.dropped((*row).forgotten)
	if rec := st.receipts.ofEvent(r.ev); rec != nil {
		delete(st.dead.owed, debtKey(debtKept, rec.key, to))
		st.settledOne(r.ev, st.lastAt)
	}
}

// noteLost records that a kept dead letter, which the retention is about to remove, is still owed.
func (st *state) noteLost(r *row) {
	if rec := st.receipts.ofEvent(r.ev); rec != nil && r.flags&kept != 0 {
		st.note(debtKey(debtLost, rec.key, r.lane.key.Destination), rec.forgetAt)
	}
}

// note remembers a key like a settled event id. Its digest is its end, which recall does not tell.
func (st *state) note(k key, end int64) {
	if end <= st.lastAt {
		return
	}
	e := AcceptedEvent{ForgetAt: fromNano(end)}
	binary.BigEndian.PutUint64(e.Digest[:], uint64(end)) //nolint:gosec // never negative
	st.retire(st.newReceipt(k, &e), st.lastAt)
}

// lost reports whether a delivery is owed by a note, and when that ends.
func (st *state) lost(eventID key, destination string) (end int64, ok bool) {
	note := st.recall(debtKey(debtLost, eventID, destination), st.lastAt)
	if !note.ok || st.recall(debtKey(debtMadeUp, eventID, destination), st.lastAt).ok {
		return 0, false
	}
	return int64(binary.BigEndian.Uint64(note.digest[:])), true //nolint:gosec // written from an int64
}

// makeUp makes those targets of repeated events pending that are owed. Like a replay it also
// works behind a fence.
func (st *state) makeUp(now int64, c *Accept) []Result {
	results := make([]Result, len(c.Events))
	for i := range c.Events {
		e := &c.Events[i]
		k := eventKey(e.Event.Account, e.Event.ID)
		again := AcceptedEvent{Event: e.Event, FirstAt: e.FirstAt}
		again.Event.GivenID = false // the receipt belongs to the first event
		for _, t := range e.Targets {
			if st.redeem(k, t.Destination(), unixNano(e.ForgetAt)) {
				again.Targets = append(again.Targets, t)
			}
		}
		results[i].Status = event.Duplicate
		if len(again.Targets) > 0 {
			results[i] = Result{Status: event.Accepted, Deliveries: len(again.Targets)}
			st.acceptEvent(now, c, &again, key{})
		}
	}
	return results
}

// redeem ends a debt, and reports whether there was one.
func (st *state) redeem(eventID key, destination string, forgetAt int64) bool {
	if r := st.dead.owed[debtKey(debtKept, eventID, destination)]; r != nil {
		// The window may have ended long ago, and this post may be repeated too.
		rec := st.receipts.ofEvent(r.ev)
		rec.forgetAt = max(rec.forgetAt, forgetAt)
		st.discard(r)
		return true
	}
	end, ok := st.lost(eventID, destination)
	if ok {
		st.note(debtKey(debtMadeUp, eventID, destination), end)
	}
	return ok
}

// Owes returns the group in which a delivery of an event is owed to a target, see Accept.MakeUp. It
// may read the disk.
func (set *Set) Owes(account, eventID string, t Target) (group int, ok bool) {
	k, to := eventKey(account, eventID), t.Destination()
	for g, s := range set.Of(account) {
		s.mu.Lock()
		if ok = s.st.dead.owed[debtKey(debtKept, k, to)] != nil; !ok {
			_, ok = s.st.lost(k, to)
		}
		s.mu.Unlock()
		if ok {
			return g, true
		}
	}
	return 0, false
}

// Missed counts the dead letters of a profile that were answered with 410 or kept while it was
// disabled. since leaves out those of an earlier profile with its id.
func (set *Set) Missed(account, profileID string, since time.Time) (m event.Missed) {
	var first, last int64
	for _, s := range set.Of(account) {
		n, from, to := s.missed(account, Target{ProfileID: profileID}.Destination(), unixNano(since))
		if n == 0 {
			continue
		}
		if m.DeadLetters == 0 || from < first {
			first = from
		}
		m.DeadLetters, last = m.DeadLetters+n, max(last, to)
	}
	if m.DeadLetters > 0 {
		m.Filter = event.DeadFilter{ProfileID: profileID, From: fromNano(first), To: fromNano(last + 1)}
	}
	return m
}

// missed is Set.Missed for one group, with the first and the last DeadAt.
func (s *Store) missed(account, destination string, since int64) (n int, first, last int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := s.st.accounts[account]
	if a == nil || a.missed[destination] == nil {
		return 0, 0, 0
	}
	rows := a.missed[destination].rest()
	n = a.missed[destination].live
	for ; n > 0 && (rows[0].forgotten() || rows[0].when.deadAt() < since); rows = rows[1:] {
		if !rows[0].forgotten() {
			n--
		}
	}
	for _, r := range slices.Backward(rows) {
		if !r.forgotten() {
			return n, rows[0].when.deadAt(), r.when.deadAt()
		}
	}
	return 0, 0, 0
}

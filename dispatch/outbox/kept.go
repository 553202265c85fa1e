package outbox

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"sort"
	"strings"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// An event for a profile that belfry has disabled is kept as a dead letter that was never tried.
// Its id must not stand in the way of a client that posts it again once the profile is enabled,
// and must still keep that from reaching other profiles twice. So the delivery is owed while the
// dead letter exists.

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

// The kinds of notes. They are part of the format.
const (
	debtLost     byte = iota + 1 // see trimDead
	debtMadeUp                   // see redeemLost; notes may be in files, which never change
	debtCaughtUp                 // a catch-up has made the delivery with this key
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

// note remembers a key like a settled event id. Its digest is its end, which recall does not tell.
func (st *state) note(k key, end int64) {
	if end <= st.lastAt {
		return
	}
	e := AcceptedEvent{ForgetAt: fromNano(end)}
	binary.BigEndian.PutUint64(e.Digest[:], uint64(end)) //nolint:gosec // never negative
	st.retire(st.newReceipt(k, &e), st.lastAt)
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
			if st.redeem(e.Event.Account, k, t.Destination(), unixNano(e.ForgetAt)) {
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

// owed returns the kept dead letter of an event and a destination, with the event's receipt; nil: there is none. The
// deliveries of an event follow its receipt in the sequence.
func (st *state) owed(account string, eventID key, destination string) (place uint32, _ *receipt) {
	a, y := st.accounts[account], &st.graves
	_, rec := st.receipts.of(eventID)
	if a == nil || rec == nil {
		return 0, nil
	}
	places := a.kept.Rest()
	for i := sort.Search(len(places), func(i int) bool { return y.At(places[i]).seq > rec.born }); i < len(places); i++ {
		switch g := y.At(places[i]); {
		case g.flags&gone != 0:
		case st.copyDead(places[i]).eventSeq != rec.born+1 || st.receipts.get(g.receipt) != rec:
			return 0, nil
		case y.lanes[g.lane].destination == destination:
			return places[i], rec
		}
	}
	return 0, nil
}

// redeem ends a debt, and reports whether there was one.
func (st *state) redeem(account string, eventID key, destination string, forgetAt int64) bool {
	place, rec := st.owed(account, eventID, destination)
	if rec == nil {
		return st.level < model.LevelSix && st.redeemLost(eventID, destination)
	}
	rec.forgetAt = max(rec.forgetAt, forgetAt) // the window may have ended long ago, and this post may be repeated too
	st.discard(place)
	return true
}

// Owes returns the group in which a delivery of an event is owed to a target, see Accept.MakeUp.
func (set *Set) Owes(account, eventID string, t Target) (group int, ok bool) {
	k, to := eventKey(account, eventID), t.Destination()
	for g, s := range set.Of(account) {
		s.mu.Lock()
		_, rec := s.st.owed(account, k, to)
		s.mu.Unlock()
		if rec != nil {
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
	a, y := s.st.accounts[account], &s.st.graves
	if a == nil || a.deadLanes[destination] == nil {
		return 0, 0, 0
	}
	list := &a.deadLanes[destination].missed
	places := list.Rest()
	for n = list.Len(); n > 0 && (y.At(places[0]).flags&gone != 0 || y.At(places[0]).at < since); places = places[1:] {
		if y.At(places[0]).flags&gone == 0 {
			n--
		}
	}
	for _, place := range slices.Backward(places) {
		if g := y.At(place); g.flags&gone == 0 {
			return n, y.At(places[0]).at, g.at
		}
	}
	return 0, 0, 0
}

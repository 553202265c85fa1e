package outbox

import (
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/outbox/internal/dense"
)

// accountState is everything the outbox holds for one account.
type accountState struct {
	pending int
	lanes   map[*lane]struct{}
	events  dense.EventList // with a pending or dead delivery, in acceptance order
	dead    graveList       // dead letters
	kept    graveList       // those with that flag, which are in acceptance order too

	dated timeline.Dates // the dates of events that were resent, caught up on, made up for or backdated

	deadLanes map[string]*deadLane // by destination
	load      Load                 // of dead
	oldest    int64                // DeadAt of its first
	places    [rankings]int        // in deadLetters.ranks, from 1; 0: no dead letters
}

func (st *state) account(name string) *accountState {
	a := st.accounts[name]
	if a == nil {
		a = &accountState{lanes: map[*lane]struct{}{}, deadLanes: map[string]*deadLane{}}
		st.accounts[name] = a
	}
	return a
}

// tidyAccount forgets an account that has nothing left in the outbox.
func (st *state) tidyAccount(name string) {
	if a := st.accounts[name]; a != nil && a.pending == 0 && a.events.Len() == 0 && a.dead.Len() == 0 {
		delete(st.accounts, name)
	}
}

// laneOf returns the lane of a key, and creates it if needed.
func (st *state) laneOf(k LaneKey) *lane {
	name := laneName{k.Account, k.Destination}
	l := st.lanes[k.Partition][name]
	if l == nil {
		l = &lane{key: k}
		st.lanes[k.Partition][name] = l
		st.account(k.Account).lanes[l] = struct{}{}
	}
	return l
}

func (st *state) dropLane(l *lane) {
	delete(st.lanes[l.key.Partition], laneName{l.key.Account, l.key.Destination})
	delete(st.account(l.key.Account).lanes, l)
	delete(st.depot.lanes, l.parked.no)
}

// count adds n deliveries like r to the pending totals.
func (st *state) count(r *row, n int) {
	st.pending += n
	a := st.account(r.lane.key.Account)
	st.spread.Move(a.pending, a.pending+n)
	a.pending += n
}

// listed are the statuses by which an account's list of events counts their deliveries.
var listed = []event.Status{event.StatusPending, event.StatusRetrying, event.StatusDead}

// countStatus adds 1 or -1 to the deliveries of r's event that have r's status.
func (st *state) countStatus(r *row, n int) {
	if a := st.accounts[r.lane.key.Account]; a != nil {
		a.events.Count(r.ev.seq, slices.Index(listed, statuses[r.status]), n)
	}
}

package outbox

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox/internal/eventindex"
	"example.com/belfry/fsm/model"
)

const (
	// MaxDeadLook is how many dead letters one call of DeadLetters or
	// ReplayBatch looks at.
	MaxDeadLook = 1000
	// MaxDeadCount is how many dead letters one CountDead looks at: enough for a progress bar.
	MaxDeadCount = 100_000

	// deadStep is the page size of such a look: so many are in memory at a
	// time, with their payloads.
	deadStep = 64
	// graveStep is how many graves it copies at a time, to ask the index about them.
	graveStep = 256
)

// deadRange selects an account's dead letters by DeadAt, from lo to hi
// inclusive.
type deadRange struct {
	account     string
	destination string // empty: all
	lo, hi      int64
}

// before ends the range before a time; the zero time: never.
func (x deadRange) before(t time.Time) deadRange {
	x.hi = math.MaxInt64
	if !t.IsZero() {
		x.hi = unixNano(t) - 1
	}
	return x
}

// rangeOf is the range that f's times and profile allow.
func rangeOf(account string, f *event.DeadFilter) deadRange {
	x := deadRange{account: account, lo: unixNano(f.From)}
	if f.ProfileID != "" {
		x.destination = Target{ProfileID: f.ProfileID}.Destination()
	}
	return x.before(f.To)
}

// deadList returns the list that the range is a part of; nil: there is none.
func (st *state) deadList(x deadRange) *graveList {
	switch a := st.accounts[x.account]; {
	case a != nil && x.destination == "":
		return &a.dead
	case a != nil && a.deadLanes[x.destination] != nil:
		return &a.deadLanes[x.destination].all
	}
	return nil
}

// find returns the places of the graves in the range, oldest first; some may be gone. Read it under the lock.
func (st *state) find(x deadRange) []uint32 {
	list := st.deadList(x)
	if list == nil || x.lo > x.hi {
		return nil
	}
	places := list.Rest()
	after := func(at int64) int {
		return sort.Search(len(places), func(i int) bool { return st.graves.At(places[i]).at > at })
	}
	return places[after(x.lo-1):after(x.hi)]
}

// youngest copies the n youngest of the range whose events match in the index, and shrinks the range to the
// rest. left: the rest is not empty.
func (s *Store) youngest(x *deadRange, n int, m *eventindex.Matches) (copies []rowCopy, left bool) {
	var graves []grave
	for left = true; left && len(copies) < n; {
		graves, left = s.youngestGraves(graves[:0], *x)
		for i := range graves {
			if len(copies) == n {
				return copies, true
			}
			g := &graves[i]
			x.hi = g.at - 1
			if g.flags&gone == 0 && m.Has(g.seq) { // without the lock, since it may read the disk
				copies = s.appendDead(copies, g)
			}
		}
	}
	return copies, left
}

// youngestGraves appends the first graves of a range. left: there are more.
func (s *Store) youngestGraves(graves []grave, x deadRange) (_ []grave, left bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	places := s.st.find(x)
	from := max(0, len(places)-graveStep)
	for _, place := range slices.Backward(places[from:]) {
		graves = append(graves, *s.st.graves.At(place))
	}
	return graves, from > 0
}

// appendDead appends the dead letter of a grave, unless that is gone by now.
func (s *Store) appendDead(copies []rowCopy, g *grave) []rowCopy {
	s.mu.Lock()
	defer s.mu.Unlock()
	if place, ok := s.st.graves.Place(g.id); ok && s.st.graves.At(place).at == g.at {
		return append(copies, s.st.copyDead(place))
	}
	return copies
}

// matchDead asks the index which events may fit a filter of dead letters.
func (s *Store) matchDead(f *event.DeadFilter) *eventindex.Matches {
	return s.match(&event.Filter{EventID: f.EventID, Channel: f.Channel, Name: f.Name})
}

// oldest copies about the n oldest of the range, never splitting a request, and
// shrinks the range to the rest. left: the rest is not empty.
func (s *Store) oldest(x *deadRange, n int) (copies []rowCopy, left bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, place := range s.st.find(*x) {
		g := s.st.graves.At(place)
		if i >= n && g.at != x.lo {
			return copies, true
		}
		x.lo = g.at + 1
		if g.flags&gone == 0 {
			copies = append(copies, s.st.copyDead(place))
		}
	}
	return copies, false
}

// fillDead reads the rest of the dead letters; those removed meanwhile are nil.
func (s *Store) fillDead(copies []rowCopy) ([]*event.DeadLetter, error) {
	out := make([]*event.DeadLetter, len(copies))
	if len(copies) == 0 {
		return out, nil
	}
	return out, s.view(func(tx *bolt.Tx) error {
		for i := range copies {
			x := &copies[i]
			d, ok, err := x.complete(tx)
			if err != nil {
				return err
			}
			if !ok {
				continue
			}
			out[i] = &event.DeadLetter{
				DeliveryID: d.ID, ProfileID: d.Target.ProfileID, URL: d.Target.URL, SubscriptionIDs: d.Target.SubscriptionIDs,
				Event: d.Event, AcceptedAt: d.AcceptedAt, DeadAt: fromNano(x.p.when.deadAt()), Attempts: d.Attempt, Failure: displayFailure(x.p.failure),
				ConfigIndex: d.ConfigIndex, Outranked: d.Target.Outranked,
			}
		}
		return nil
	})
}

// DeadLetters lists an account's dead letters that match f, youngest first,
// starting before the given instant if there is one. It looks at no more than
// MaxDeadLook, so a page may be short.
func (s *Store) DeadLetters(account string, f event.DeadFilter, before time.Time, limit int) (event.DeadPage, error) {
	var page event.DeadPage
	x, m := rangeOf(account, &f), s.matchDead(&f)
	if !before.IsZero() {
		x.hi = min(x.hi, unixNano(before)-1)
	}
	for looked := 0; ; looked += deadStep {
		if looked >= MaxDeadLook {
			page.Next = fromNano(x.hi + 1)
			return page, nil
		}
		copies, left := s.youngest(&x, min(deadStep, MaxDeadLook-looked), m)
		found, err := s.fillDead(copies)
		if err := cmp.Or(err, m.Err()); err != nil {
			return event.DeadPage{}, err
		}
		for i, d := range found {
			if d == nil || !f.Matches(d) {
				continue
			}
			page.DeadLetters = append(page.DeadLetters, *d)
			if len(page.DeadLetters) >= limit {
				if left || i < len(found)-1 {
					page.Next = d.DeadAt
				}
				return page, nil
			}
		}
		if !left {
			return page, nil
		}
	}
}

// DeadLetter returns one dead letter of an account, or CodeNotFound.
func (s *Store) DeadLetter(account, deliveryID string) (event.DeadLetter, error) {
	none := model.Errorf(model.CodeNotFound, "there is no dead letter of delivery %q", deliveryID)
	s.mu.Lock()
	place, ok := s.st.graveOf(account, deliveryID)
	if !ok {
		s.mu.Unlock()
		return event.DeadLetter{}, none
	}
	x := s.st.copyDead(place)
	s.mu.Unlock()
	found, err := s.fillDead([]rowCopy{x})
	switch {
	case err != nil:
		return event.DeadLetter{}, err
	case found[0] == nil:
		return event.DeadLetter{}, none
	}
	return *found[0], nil
}

// CountDead counts an account's dead letters that match f, among the youngest
// MaxDeadCount. It is the estimated total of a replay. Unless counts is nil, it must accept them too.
func (s *Store) CountDead(account string, f event.DeadFilter, counts func(*event.DeadLetter) bool) (int, error) {
	x, m := rangeOf(account, &f), s.matchDead(&f)
	byTime := counts == nil && f == event.DeadFilter{From: f.From, To: f.To, Status: f.Status}
	n, left := 0, true
	for looked := 0; left && looked < MaxDeadCount; looked += deadStep {
		var copies []rowCopy
		copies, left = s.youngest(&x, deadStep, m)
		if byTime {
			n += len(copies)
			continue
		}
		found, err := s.fillDead(copies)
		if err != nil {
			return 0, err
		}
		for _, d := range found {
			if d != nil && f.Matches(d) && (counts == nil || counts(d)) {
				n++
			}
		}
	}
	return n, m.Err()
}

// ReplayBatch returns the next dead letters of a running job, oldest first:
// those after its cursor that match its filter and died before it was created.
// Requests that died together are not split, so there may be a few more than
// limit. upto and done go into the Revive that replays them. It looks at about
// MaxDeadLook, so it may return no ids although the job is not done.
// CodeNotFound: no such job; CodeConflict: it has ended.
func (s *Store) ReplayBatch(job event.ReplayJob, limit int) (ids []string, upto time.Time, done bool, err error) {
	s.mu.Lock()
	j := s.st.replay(job.Account, job.ID)
	switch {
	case j == nil:
		s.mu.Unlock()
		return nil, time.Time{}, false, noReplay(job.ID)
	case j.job.State != event.ReplayRunning:
		s.mu.Unlock()
		return nil, time.Time{}, false, notRunning(job.ID)
	}
	f, cursor := j.job.Filter, j.cursor
	x := rangeOf(job.Account, &f)
	x.lo, x.hi = max(x.lo, cursor+1), min(x.hi, unixNano(j.job.CreatedAt))
	s.mu.Unlock()

	last := int64(0)
	for looked := 0; looked < MaxDeadLook; looked += deadStep {
		copies, left := s.oldest(&x, deadStep)
		found, err := s.fillDead(copies)
		if err != nil {
			return nil, time.Time{}, false, err
		}
		for i, d := range found {
			at := copies[i].p.when.deadAt()
			if len(ids) >= limit && len(ids) > 0 && at != last+1 {
				return ids, fromNano(last), false, nil
			}
			last = at
			if d != nil && f.Matches(d) {
				ids = append(ids, d.DeliveryID)
			}
		}
		if !left {
			return ids, fromNano(max(x.hi, cursor)), true, nil
		}
		last = x.lo - 1
	}
	return ids, fromNano(last), false, nil
}

// Replays returns an account's replay jobs, newest first.
func (s *Store) Replays(account string) []event.ReplayJob {
	s.mu.Lock()
	defer s.mu.Unlock()
	var jobs []event.ReplayJob
	for _, j := range slices.Backward(s.st.replays[account]) {
		jobs = append(jobs, j.job)
	}
	return jobs
}

// ReplayJob returns one replay job, or CodeNotFound.
func (s *Store) ReplayJob(account, id string) (event.ReplayJob, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if j := s.st.replay(account, id); j != nil {
		return j.job, nil
	}
	return event.ReplayJob{}, noReplay(id)
}

// RunningReplays returns the running jobs of all accounts, in the order in
// which they were started.
func (s *Store) RunningReplays() []event.ReplayJob {
	s.mu.Lock()
	defer s.mu.Unlock()
	var found []*replay
	for _, jobs := range s.st.replays {
		for _, j := range jobs {
			if j.job.State == event.ReplayRunning {
				found = append(found, j)
			}
		}
	}
	slices.SortFunc(found, func(x, y *replay) int { return cmp.Compare(x.number, y.number) })
	var jobs []event.ReplayJob
	for _, j := range found {
		jobs = append(jobs, j.job)
	}
	return jobs
}

package dispatch

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/fsm/model"
)

const (
	// siftPage is about how many deliveries one step reads; a lane counts for siftVisit at least.
	siftPage  = 512
	siftVisit = 8
	// siftPause is the least time between two steps, and siftRecheck that after a step which
	// could do nothing, and between two searches for the lanes that deletions concern.
	siftPause   = time.Millisecond
	siftRecheck = 50 * time.Millisecond
	// unsubscribeGrace is how long the scan waits after a subscription is deleted. Its profile is often deleted next, or
	// a successor is created, and then no dead letters are wanted.
	unsubscribeGrace = 2 * time.Second
	// maxKinds is how many kinds of deliveries a lane remembers. With more, every deletion in its
	// account has it read again.
	maxKinds = 256
	// maxDeletedIn is how many accounts with deletions are told apart. More stand for all.
	maxDeletedIn = 10_000
	// maxJudging is how many pages may have their filters run at a time, each on a goroutine.
	maxJudging = 4
	// maxCrowded is how long drops wait for the history to write its records.
	maxCrowded = 2 * time.Second
)

// deletions are the accounts in which something was deleted since the scheduler last looked.
type deletions struct {
	mu  sync.Mutex
	ids map[string]struct{}
	all bool
	// lapsed has the ids of accounts with deliveries that depend on other subscriptions than their own. The next change
	// of a subscription counts as a deletion there.
	lapsed sync.Map
}

// add notes the id of an account; "": any may be concerned.
func (x *deletions) add(id string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.all = x.all || id == "" || len(x.ids) >= maxDeletedIn; x.all {
		x.ids = nil
		return
	}
	if x.ids == nil {
		x.ids = map[string]struct{}{}
	}
	x.ids[id] = struct{}{}
}

// take empties the list. The result tells whether it had the account of a lane; nil: it had none.
func (x *deletions) take() func(outbox.LaneKey) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	ids, all := x.ids, x.all
	x.ids, x.all = nil, false
	if !all && ids == nil {
		return nil
	}
	return func(k outbox.LaneKey) bool {
		_, in := ids[model.AccountOf(k.Account)]
		return all || in
	}
}

// sifter finds the obsolete deliveries that wait in the outbox, a page between two other steps of
// the scheduler. It reads without taking, so due times, order and pauses do not matter to it.
//
// INV dispatch-deleted-dropped: a pending delivery ends soon after it becomes obsolete,
// whatever it waits for.
type sifter struct {
	queue   []*lane   // they take turns
	changed bool      // the config has, since the last search for lanes
	lookAt  time.Time // earliest time of the next search
	stepAt  time.Time // and of the next step
	crowded time.Time // since when the history is
	judging int       // lanes that are
}

// sifted is how far a lane has been read, so that only a deletion which concerns what was read
// has it read again.
type sifted struct {
	queued  bool
	deleted bool // something was, since kinds were last compared with the config
	judging bool // the filters of its last page are running
	cursor  outbox.Cursor
	// kinds has the oldest config index of what is before the cursor and stays. While a
	// subscription of that delivery exists, all of its kind are wanted.
	kinds map[kind]uint64
	// held are deliveries to read again, by event group: above all obsolete ones that this node had in
	// flight or unsettled, and which may come back as retries.
	held map[string]int
}

// kind is what a delivery of a lane is for.
type kind struct{ channel, subscriptions string }

const kindSeparator = "\x00"

// sift has a lane read. deleted: also what was read before may be obsolete now.
func (s *scheduler) sift(l *lane, deleted bool) {
	if l.sifted == nil {
		l.sifted = &sifted{kinds: map[kind]uint64{}, held: map[string]int{}}
	}
	f := l.sifted
	f.deleted = f.deleted || deleted
	if f.queued {
		return
	}
	s.readConfig(l, s.d.opts.Now())
	s.rewind(l)
	f.queued, s.sifter.queue = true, append(s.sifter.queue, l)
}

// rewind has a lane read from its start if a deletion concerns what was read. A pass that is under
// way is completed first, or a series of deletions would keep it from the end.
func (s *scheduler) rewind(l *lane) bool {
	f := l.sifted
	if !f.deleted {
		return false
	}
	f.deleted = false
	again := len(f.kinds) > maxKinds || l.settings.index == 0
	for k, matchedAt := range f.kinds {
		if again {
			break
		}
		o := outbox.Delivery{ConfigIndex: matchedAt}
		o.Event.Account, o.Event.Channel, o.Target.ProfileID = l.key.Account, k.channel, outbox.ProfileOf(l.key.Destination)
		if k.subscriptions != "" {
			o.Target.SubscriptionIDs = strings.Split(k.subscriptions, kindSeparator)
		}
		why, unsure := s.obsolete(l, &o)
		again = why != "" || unsure
	}
	if again {
		f.cursor = outbox.Cursor{}
		clear(f.kinds)
	}
	return again
}

// siftDeleted has the lanes of accounts with deletions read, and forgets the failures of deleted profiles.
func (s *scheduler) siftDeleted() {
	concerns := s.d.deletions.take()
	if concerns == nil {
		return
	}
	for g, store := range s.d.opts.Groups.Stores() {
		store.Doubt(s.d.opts.Subscriptions.ConfigIndex()) // for what is still on its way into the outbox
		for p, o := range s.owned {
			if !o.claimed.Has(g) {
				continue
			}
			for _, k := range store.Watch(p) { // a lane with nothing but unsettled deliveries may be forgotten
				if concerns(k) {
					s.lane(k)
				}
			}
		}
	}
	for k, l := range s.lanes {
		if concerns(k) {
			//mutant:deleted-behind-a-wait
			s.sift(l, true)
		}
	}
	s.health.failing.RemoveFunc(func(k outbox.LaneKey, _ incident) bool {
		return concerns(k) && s.d.settingsOf(k).state == profileDeleted
	})
}

// siftStep does what is due, and returns how long to wait before the next step; negative: until notified.
func (s *scheduler) siftStep() time.Duration {
	x := &s.sifter
	if !x.changed && len(x.queue) == 0 {
		return -1
	}
	now := time.Now()
	if x.changed && !now.Before(x.lookAt) {
		x.changed, x.lookAt = false, now.Add(siftRecheck)
		s.siftDeleted()
	}
	if len(x.queue) > 0 && !now.Before(x.stepAt) {
		pause := siftRecheck
		if s.siftLanes() {
			pause = max(siftPause, time.Since(now)) // deliveries keep half of this goroutine
		}
		x.stepAt = time.Now().Add(pause)
	}
	switch {
	case len(x.queue) > 0:
		return max(0, time.Until(x.stepAt))
	case x.changed:
		return max(0, time.Until(x.lookAt))
	}
	x.queue = nil
	return -1
}

// siftLanes gives lanes their turns until a page is read, and reports whether any got on.
func (s *scheduler) siftLanes() bool {
	if !s.d.leased() || s.settling >= MaxSettling/2 || s.unsettled >= s.d.opts.MaxUnsettled || s.historyCrowded() {
		return false
	}
	x, read := &s.sifter, 0
	for n := len(x.queue); n > 0 && read < siftPage && x.judging < maxJudging; n-- {
		l := x.queue[0]
		x.queue[0], x.queue = nil, x.queue[1:]
		if !s.live(l) {
			continue
		}
		n, done, err := s.siftLane(l)
		if err != nil {
			s.d.report.Tell(hclog.Error, report.Subject{What: outboxUnreadable}, 1, "error", err)
		}
		if n > 0 || done {
			read += max(n, siftVisit)
		}
		l.sifted.queued = !done
		if done {
			s.makeReady(l)
		} else {
			x.queue = append(x.queue, l)
		}
	}
	return read > 0
}

// historyCrowded reports whether drops should wait, because their records might be lost. A history
// that cannot write does not hold them up for long.
func (s *scheduler) historyCrowded() bool {
	since := &s.sifter.crowded
	if !s.d.opts.Attempts.Crowded() {
		*since = time.Time{}
		return false
	}
	if since.IsZero() {
		*since = time.Now()
	}
	return time.Since(*since) < maxCrowded
}

// siftLane reads the next page of a lane. done: nothing is left to do for it.
func (s *scheduler) siftLane(l *lane) (read int, done bool, err error) {
	s.readConfig(l, s.d.opts.Now())
	switch {
	case l.sifted.judging, l.settings.index == 0: // or the profile cannot be read
		return 0, false, nil
	case outbox.ProfileOf(l.key.Destination) == "" && l.settings.state != profileDeleted: // it depends on its account alone
		return 0, true, nil
	case slices.ContainsFunc(l.queue, func(o outbox.Delivery) bool { return o.ConfigIndex <= l.settings.index && s.orphaned(l, &o) != "" }):
		s.returnQueue(l)
	}
	f := l.sifted
	for g, store := range s.d.opts.Groups.Of(l.key.Account) {
		if !s.owned[l.key.Partition].claimed.Has(g) { // it is sifted when it is claimed
			continue
		}
		ds, more, err := s.nextToSift(l, g, store)
		s.endUntaken(l, g, ds)
		read += len(ds)
		if err != nil || more || f.judging {
			return read, false, err
		}
	}
	return read, !s.rewind(l) && len(f.held) == 0, nil
}

// nextToSift returns the held deliveries of an event group that have come back, and a page from
// the cursor on. more: the page is full.
func (s *scheduler) nextToSift(l *lane, group int, store *outbox.Store) (ds []outbox.Delivery, more bool, _ error) {
	f := l.sifted
	for id, g := range f.held {
		if g != group || s.have[id] != nil {
			continue
		}
		o, ok, err := store.Delivery(id)
		if err != nil {
			return ds, false, err
		}
		delete(f.held, id)
		if ok && !o.Status.Final() {
			ds = append(ds, o)
		}
		if len(ds) == siftPage {
			break
		}
	}
	if len(ds) > 0 { // by themselves: a page may have them too
		return ds, true, nil
	}
	page, err := store.Peek(l.key, f.cursor[group], siftPage, MaxBatchBytes)
	ds, size := make([]outbox.Delivery, len(page)), 0
	for i := range page {
		ds[i], f.cursor[group] = page[i].Delivery, page[i].Position
		size += len(ds[i].Event.Payload)
	}
	return ds, len(ds) == siftPage || size >= MaxBatchBytes, err
}

// endUntaken ends those of ds that are obsolete, and remembers the others.
func (s *scheduler) endUntaken(l *lane, group int, ds []outbox.Delivery) {
	f, end := l.sifted, map[string][]outbox.Delivery{}
	var open []outbox.Delivery
	for i := range ds {
		o := &ds[i]
		switch why, unsure := s.obsolete(l, o); {
		case why == "":
			if unsure {
				open = append(open, *o)
			}
			k := kind{o.Event.Channel, strings.Join(o.Target.SubscriptionIDs, kindSeparator)}
			if oldest, known := f.kinds[k]; known && o.ConfigIndex < oldest || !known && len(f.kinds) <= maxKinds {
				f.kinds[kind{strings.Clone(k.channel), strings.Clone(k.subscriptions)}] = o.ConfigIndex // they may be parts of a row
			}
		case s.have[o.ID] != nil:
			//mutant:unsettled-never-sifted
			f.held[o.ID] = group
		default:
			end[why] = append(end[why], *o)
		}
	}
	for why, ds := range end {
		s.settleUntaken(l, group, s.d.retracted(ds, l.epoch, why))
	}
	if len(open) > 0 {
		s.judge(l, group, open)
	}
}

// judge ends those of some lapsed deliveries whose payload no subscription of their profile matches. Filters may
// wait for a processor, so they run on a goroutine, and the lane is read on afterwards.
func (s *scheduler) judge(l *lane, group int, ds []outbox.Delivery) {
	d, f := s.d, l.sifted
	d.deletions.lapsed.Store(model.AccountOf(l.key.Account), nil)
	f.judging = true
	s.sifter.judging++
	d.hooks.Go(func() {
		whys, err := d.unwantedOf(d.running, expr.ForDelivery, ds)
		_ = d.ask(d.running, func(s *scheduler) { // fails only when Run ends
			f.judging, s.sifter.stepAt = false, time.Time{}
			s.sifter.judging--
			if !s.live(l) {
				return
			}
			if len(whys) > 0 {
				s.returnQueue(l)
			}
			var ends outcomeSet
			for i := range ds {
				id := ds[i].ID
				if whys[id] != "" || err != nil { // an attempt may have overtaken the settlement
					f.held[id] = group
				}
				if whys[id] != "" && s.have[id] == nil {
					ends.add(d.retracted(ds[i:i+1], l.epoch, whys[id]))
				}
			}
			s.settleUntaken(l, group, ends)
		})
	})
}

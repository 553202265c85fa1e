package books

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// audit is all that the API says of an account while nothing changes.
type audit struct {
	deleted     bool                // there is only usage
	records     map[string][]record // the look-ups of each event
	lists       []listing           // of all events, from each node
	byStatus    map[string]listing
	deadLetters []delivery
	jobs        []replayJob
	backlog     int
	usage       []usage // from each node
}

// record is the first look-up of an event.
func (a *audit) record(id string) record {
	if rs := a.records[id]; len(rs) > 0 {
		return rs[0]
	}
	return record{}
}

// job returns the job with an id, or a zero one.
func (a *audit) job(id string) replayJob {
	if i := slices.IndexFunc(a.jobs, func(j replayJob) bool { return j.ReplayID == id }); i >= 0 {
		return a.jobs[i]
	}
	return replayJob{}
}

// incomplete reports whether the history says that it lacks something.
func (a *audit) incomplete() bool {
	return slices.ContainsFunc(a.lists, func(l listing) bool { return l.Incomplete })
}

// hasLetter reports whether a delivery is among the dead letters.
func (a *audit) hasLetter(d delivery) bool {
	return slices.ContainsFunc(a.deadLetters, func(l delivery) bool { return l.DeliveryID == d.DeliveryID })
}

// removed reports whether a delivery is dead, and an erasure has taken its dead letter.
func (a *audit) removed(d delivery) bool { return d.Status == dead && !a.hasLetter(d) }

// count counts the deliveries with a status.
func (a *audit) count(status string) (n int) {
	for id := range a.records {
		for _, d := range a.record(id).Deliveries {
			if d.Status == status && !d.OutcomeUnknown {
				n++
			}
		}
	}
	return n
}

// audited judges an audit as a whole. Each of its answers has been judged alone.
func (m *model) audited(a *audit) {
	defer m.lock()()
	m.last = a
	for _, j := range a.jobs {
		if j.lacksHistory() { // what it has skipped is judged below
			m.covered(j.coverage, "job "+j.ReplayID)
		}
		if s := j.Skipped; s.Retention > 0 && !m.retained || s.Erased > 0 && len(m.erasures) == 0 || s.NotKept > 0 && m.calm() {
			m.find(Resent, m.account, "nothing explains what was skipped by %+v", j)
		}
		if j.MayRepeat && m.calm() {
			m.find(Incomplete, m.account, "job %s may repeat events without a fault", j.ReplayID)
		}
	}
	if !a.deleted {
		for id := range a.records {
			m.kept(a, m.events[id])
			m.ended(a, m.events[id])
			m.agree(a, id)
			m.survived(a, m.events[id])
		}
		m.deadLetters(a)
		m.recovered(a)
		if n := a.count(pending); n != a.backlog {
			m.find(Agree, m.account, "look-ups have %d pending deliveries, and the backlog is %d", n, a.backlog)
		}
	}
	for _, u := range a.usage {
		m.covered(coverage{Incomplete: u.incomplete}, "the usage")
		if !u.incomplete {
			m.counted(a, u)
		}
	}
}

// ended: only a pause holds a delivery back, and each profile has one.
func (m *model) ended(a *audit, k *known) {
	r, profiles := a.record(k.EventID), map[string]bool{}
	for _, d := range r.Deliveries {
		mayRepeat := a.mayRepeat(d.ProfileID)
		switch o := k.owed[d.ProfileID]; {
		case profiles[d.ProfileID] && !mayRepeat:
			m.find(OneEnd, k.EventID, "it has two deliveries to %s: %s", d.ProfileID, r.summary())
		case !isEnd(d.Status) && (d.ProfileID != paused || a.backlog == 0):
			m.find(OneEnd, k.EventID, "nothing holds back its delivery to %s: %s", d.ProfileID, r.summary())
		case o != nil && m.calm() && len(o.taken) > 0 && !o.failed && o.resent.most == 0 && d.Status != delivered && !m.mayBeErased(k):
			m.find(OneEnd, k.EventID, "%s took it, and its delivery is %s", d.ProfileID, d.Status)
		}
		profiles[d.ProfileID] = true
	}
	for profile, o := range k.owed {
		if len(o.taken) > 0 && !profiles[profile] && !r.Incomplete {
			m.find(Found, k.EventID, "%s took it, and its look-up has %s and is not incomplete", profile, r.summary())
		}
	}
	if !k.matches(late) || profiles[late] || r.Incomplete || m.retained || m.mayBeErased(k) {
		return
	}
	for id, asked := range m.catchUps {
		if j := a.job(id); j.State == "DONE" && !j.lacksHistory() && j.Skipped.NotKept == 0 && k.acceptedBefore(asked) {
			m.find(Resent, k.EventID, "the catch-up that began at %v left it out without a word: %+v", m.when(asked), j)
		}
	}
}

// survived: a gap is no excuse for an unmatched event, nor for one whose records had time to be copied before each fault.
func (m *model) survived(a *audit, k *known) {
	if k.accepted.IsZero() || !slices.ContainsFunc(a.records[k.EventID], func(r record) bool { return r.EventID == "" }) {
		return
	}
	switch {
	case k.unmatched():
		m.find(Kept, k.EventID, "it got 202 without deliveries at %v, and is lost", m.when(k.accepted))
	case !k.answered.IsZero() && !m.disturbed(k.accepted, latest(k.accepted, k.answered).Add(m.durable)):
		m.find(Found, k.EventID, "it is lost, although no fault came within %v of its last record", m.durable)
	}
}

func latest(ts ...time.Time) time.Time { return slices.MaxFunc(ts, time.Time.Compare) }

// agree compares the look-ups of an event with each other and with the lists.
func (m *model) agree(a *audit, id string) {
	first := a.record(id)
	if first.Incomplete || m.events[id].inDoubt() {
		return
	}
	for _, r := range a.records[id] {
		if !r.Incomplete && (r.EventID != first.EventID || r.summary() != first.summary()) {
			m.find(Agree, id, "one node has %q %s, another %q %s", first.EventID, first.summary(), r.EventID, r.summary())
		}
	}
	isIt := func(r record) bool { return r.EventID == id }
	for _, l := range a.lists {
		if i := slices.IndexFunc(l.Events, isIt); i >= 0 && !l.Incomplete && l.Events[i].summary() != first.summary() {
			m.find(Agree, id, "its look-up has %s, the list %s", first.summary(), l.Events[i].summary())
		}
	}
	for status, l := range a.byStatus {
		if listed := slices.ContainsFunc(l.Events, isIt); !l.Incomplete && listed != (first.EventID != "" && first.has(status)) {
			m.find(Agree, id, "its look-up has %s; in the list of %s: %t", first.summary(), status, listed)
		}
	}
}

// deadLetters: they are the dead deliveries, but for those that were erased.
func (m *model) deadLetters(a *audit) {
	letters := map[string]bool{}
	for _, d := range a.deadLetters {
		letters[d.DeliveryID] = true
		// Only doomed loses its subscription, and it never runs out of attempts.
		if is := d.Failure.Outcome == "unsubscribed"; is != (d.ProfileID == doomed) && (is || m.calm() && !m.limited) {
			m.find(OneEnd, d.DeliveryID, "this dead letter of %q has the outcome %q", d.ProfileID, d.Failure.Outcome)
		}
	}
	for id := range a.records {
		k := m.events[id]
		for _, d := range a.record(id).Deliveries {
			switch kept := letters[d.DeliveryID]; {
			case kept && k.erasure != nil:
				m.find(Erased, id, "its dead letter %s is kept", d.DeliveryID)
			case kept && d.Status != dead, !kept && d.Status == dead && !m.mayBeErased(k) && !a.record(id).Incomplete:
				m.find(Agree, id, "its delivery to %s is %s; among the dead letters: %t", d.ProfileID, d.Status, kept)
			}
			delete(letters, d.DeliveryID)
		}
	}
	if len(letters) > 0 {
		m.find(Agree, m.account, "no look-up has the dead letters %v", slices.Sorted(maps.Keys(letters)))
	}
}

// totals is what the usage must count.
type totals struct{ posted, system, ends, delivered bounds }

func (m *model) totals(a *audit) (t totals) {
	for id, k := range m.events {
		r := a.record(id)
		switch {
		case k.system:
			t.system.add(1, 1)
		case k.accepted.IsZero() && r.EventID == "":
			t.posted.add(0, 1)
		default:
			t.posted.add(1, 1)
		}
		for profile, o := range k.owed {
			shown := 0
			for _, d := range r.Deliveries {
				if d.ProfileID == profile {
					shown++
				}
			}
			switch {
			case shown > 0:
				t.ends.add(shown, shown)
			case o.sure || len(o.taken) > 0:
				t.ends.add(1, 1)
			case a.deleted || r.Incomplete:
				t.ends.add(0, 1)
			}
			if a.mayRepeat(profile) && r.Incomplete && profile != late { // beside the one that the history has lost
				t.ends.add(0, 1)
			}
			t.ends.add(o.resent.least, o.resent.most)
			t.delivered.add(0, len(o.taken))
			if m.calm() && !m.mayBeErased(k) {
				t.delivered.add(len(o.taken), 0)
			}
		}
	}
	t.ends.add(-a.backlog, -a.backlog)
	for _, j := range a.jobs {
		switch {
		case j.Filter.SubscriptionID != "": // its deliveries are new ones
		case j.Filter.Recover:
			n := m.revived(j)
			t.ends.add(n.least, n.most)
		case j.Filter.ProfileID == vip: // these jobs overlap, and each counts a delivery that is sent once for both
			t.ends.add(0, j.Replayed)
		default:
			t.ends.add(j.Replayed, j.Replayed)
		}
	}
	return t
}

// counted compares the usage with the model and with the look-ups.
func (m *model) counted(a *audit, u usage) {
	t := m.totals(a)
	if !t.posted.has(u.Accepted - u.SystemEvents) {
		m.find(Counted, m.account+" accepted", "the usage has %d besides %d system events, want %v", u.Accepted-u.SystemEvents, u.SystemEvents, t.posted)
	}
	// A system event that nobody saw has a delivery all the same.
	if unseen := u.SystemEvents - t.system.least; !a.deleted && unseen > 0 && a.incomplete() {
		t.ends.add(unseen, unseen)
	} else if !a.deleted && unseen != 0 {
		m.find(Counted, m.account+" system events", "the usage has %d, the history %d", u.SystemEvents, t.system.least)
	}
	if !t.ends.has(u.Delivered + u.Dead + u.Dropped) {
		m.find(Counted, m.account+" ends", "the usage has %v, want %v together", u.ends(), t.ends)
	}
	if !t.delivered.has(u.Delivered) {
		m.find(Counted, m.account+" delivered", "the usage has %d, and webhooks took %v", u.Delivered, t.delivered)
	}
	for status, n := range u.ends() {
		// A dropped delivery is never resent, so the history has all of these.
		if shown := a.count(status); n < shown || n > shown && status == dropped && !a.deleted && !a.incomplete() {
			m.find(Counted, m.account+" "+status, "the usage has %d, and look-ups have %d", n, shown)
		}
	}
}

// selects returns how many deliveries of an event a job for a profile is for.
func (a *audit) selects(j replayJob, profile string, k *known) (n int) {
	r := a.record(k.EventID)
	own := slices.DeleteFunc(slices.Clone(r.Deliveries), func(d delivery) bool { return d.ProfileID != profile })
	switch {
	case !j.Filter.Recover && profile != late:
		return len(slices.DeleteFunc(own, func(d delivery) bool { return d.Status != j.Filter.Status || a.removed(d) && a.madeUp(r, profile) }))
	case r.EventID == "" || !k.matches(profile) || a.madeUp(r, profile):
		return 0
	case !j.Filter.Recover && slices.ContainsFunc(own, func(d delivery) bool { return !a.removed(d) }):
		return 0
	}
	return 1
}

// jobEnded judges a job that began after an audit, when nothing else was under way.
func (m *model) jobEnded(before *audit, j replayJob, began time.Time) {
	defer m.lock()()
	profile := cmp.Or(j.Filter.SubscriptionID, j.Filter.ProfileID)
	subject := m.account + " " + profile
	if j.State != "DONE" {
		m.find(Served, subject, "the job has not run to its end: %+v", j)
		return
	}
	var left []string
	arrived, erased := 0, 0
	for id, k := range m.events {
		r := before.record(id)
		n := before.selects(j, profile, k)
		if m.mayBeErased(k) {
			erased++
		}
		if o := k.owed[profile]; o != nil && slices.ContainsFunc(o.taken, began.Before) {
			arrived++
			if n == 0 && !r.Incomplete && !j.MayRepeat {
				m.find(Resent, id, "it had %s, and was sent by %+v", r.summary(), j)
			}
		} else {
			left = append(left, slices.Repeat([]string{id}, n)...)
		}
	}
	slices.Sort(left)
	s := j.Skipped
	switch skipped := s.Retention + s.Erased + s.NotKept; {
	case arrived != j.Replayed:
		m.find(Resent, subject, "%d events arrived from %+v", arrived, j)
	case skipped < len(left) && !j.lacksHistory():
		m.find(Resent, subject, "%v were left out by %+v", left, j)
	// What is erased no longer says whether a subscription would match it.
	case skipped > len(left) && profile != late && !j.Filter.Recover && !before.incomplete(), s.Erased > erased:
		m.find(Resent, subject, "only %v were left out by %+v", left, j)
	}
}

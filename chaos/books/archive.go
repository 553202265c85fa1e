package books

import (
	"cmp"
	"slices"
)

// archived compares the account's lines in the archive with the last audit.
func (m *model) archived(lines []line) {
	defer m.lock()()
	a := m.last
	if a == nil {
		return // why was reported
	}
	byEvent, ends := map[string][]line{}, map[string]int{}
	for _, l := range m.distinct(lines) {
		m.judged++
		byEvent[l.EventID] = append(byEvent[l.EventID], l)
		ends[l.Status]++
		if k := m.events[l.EventID]; k == nil && !a.incomplete() {
			m.find(Archived, l.EventID, "no list has it, and the archive has %+v", l)
		} else if k != nil && l.DeliveryID != "" && !m.explains(k, l.delivery) {
			m.find(Archived, l.EventID, "nothing explains %+v", l)
		}
	}
	for id := range a.records {
		m.archivedEvent(a, m.events[id], byEvent[id])
	}
	// Nobody can say any more what the history of a deleted account lacked.
	lacks := a.incomplete() || a.deleted && !m.calm()
	for _, u := range a.usage {
		for status, n := range u.ends() {
			if !u.incomplete && (ends[status] > n || ends[status] < n && !lacks) {
				m.find(Archived, m.account+" "+status, "the archive has %d ends, the usage %d", ends[status], n)
			}
		}
	}
}

// distinct drops the repeated lines, and sorts the others by the time of their ends.
func (m *model) distinct(lines []line) (out []line) {
	seen := map[string]line{}
	for _, l := range lines {
		if first, ok := seen[l.RecordID]; !ok {
			seen[l.RecordID], out = l, append(out, l)
		} else if first != l {
			m.find(Archived, l.EventID, "one recordId has %+v and %+v", first, l)
		}
	}
	slices.SortStableFunc(out, func(a, b line) int { return cmp.Compare(a.FinishedAt, b.FinishedAt) })
	return out
}

// archivedEvent: each delivery has a line for each of its ends, and the last is that of the look-up.
func (m *model) archivedEvent(a *audit, k *known, lines []line) {
	r := a.record(k.EventID)
	if r.EventID != "" && len(lines) == 0 && !r.Incomplete {
		m.find(Archived, k.EventID, "its look-up has %s, and the archive nothing", r.summary())
	}
	for _, d := range r.Deliveries {
		o := k.owed[d.ProfileID]
		if o == nil {
			continue // reported by the look-up
		}
		var ends, last []string // several may be the last, since times have milliseconds
		var lastAt string
		for _, l := range lines {
			if l.DeliveryID == d.DeliveryID {
				if l.FinishedAt != lastAt {
					last, lastAt = nil, l.FinishedAt
				}
				ends, last = append(ends, l.Status), append(last, l.Status)
			}
		}
		want := bounds{1 + max(0, o.resent.least-furtherEnds(lines, d)), 1 + o.resent.most}
		for _, j := range a.jobs {
			if (j.Filter.ProfileID == d.ProfileID || j.Filter.ProfileID == "") && j.Filter.SubscriptionID == "" && j.Replayed > 0 {
				want.most++
			}
		}
		// A gap is no excuse for an end that the history still has.
		unarchived := d.Status == delivered && !slices.Contains(ends, delivered)
		if len(ends) > want.most || unarchived || !r.Incomplete && (len(ends) < want.least || !slices.Contains(last, d.Status)) {
			m.find(Archived, k.EventID, "its delivery to %s is %s after %v ends, and the archive has %v; its look-up has %s", d.ProfileID, d.Status, want, ends, r.summary())
		}
	}
}

// furtherEnds counts the ends after the first of the event's other deliveries to the profile of d. Resends are
// counted by profile, and a recovery that may repeat events can give that a second delivery.
func furtherEnds(lines []line, d delivery) (n int) {
	seen := map[string]bool{}
	for _, l := range lines {
		if l.ProfileID != d.ProfileID || l.DeliveryID == d.DeliveryID {
			continue
		}
		if seen[l.DeliveryID] {
			n++
		}
		seen[l.DeliveryID] = true
	}
	return n
}

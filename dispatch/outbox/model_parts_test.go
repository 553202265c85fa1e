package outbox

import "time"

// refPart is a part of the settled ids of the reference.
type refPart struct {
	began, end time.Time
	ids        []*refReceipt
}

func (m *reference) raise(c *Raise) {
	before := m.level
	m.level = max(before, c.Level)
	if before >= 2 || m.level < 2 {
		return
	}
	settled := m.settled
	m.settled = nil
	for _, r := range settled {
		m.enter(r, m.now)
	}
}

// enter puts an id that was settled into the youngest part, unless its time is
// over already.
func (m *reference) enter(r *refReceipt, at time.Time) {
	if !r.forgetAt.After(at) {
		m.forget(r)
		return
	}
	if n := len(m.parts); n == 0 || n < maxParts && m.full(m.parts[n-1], at) {
		m.parts = append(m.parts, &refPart{began: at})
	}
	p := m.parts[len(m.parts)-1]
	p.ids = append(p.ids, r)
	if r.forgetAt.After(p.end) {
		p.end = r.forgetAt
	}
}

func (m *reference) full(p *refPart, at time.Time) bool {
	return len(p.ids) >= max(1, m.idMax/16) || at.Sub(p.began) >= p.end.Sub(p.began)/12
}

func (m *reference) forget(r *refReceipt) {
	r.gone = true
	if m.receipts[r.id] == r {
		delete(m.receipts, r.id)
	}
}

func (m *reference) inParts() int {
	n := 0
	for _, p := range m.parts {
		n += len(p.ids)
	}
	return n
}

func (m *reference) dropParts() {
	var kept []*refPart
	n := m.inParts()
	for _, p := range m.parts {
		if p.end.After(m.now) && n <= m.idMax {
			kept = append(kept, p)
			continue
		}
		n -= len(p.ids)
		for _, r := range p.ids {
			m.forget(r)
		}
	}
	m.parts = kept
}

// remembered is how many ids the store counts.
func (m *reference) remembered() int {
	if m.level < 2 {
		return len(m.receipts)
	}
	n := m.inParts()
	for _, r := range m.receipts {
		if r.pending > 0 {
			n++
		}
	}
	return n
}

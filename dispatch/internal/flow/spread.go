package flow

import "math/bits"

// Spread is a histogram of accounts by pending deliveries, or by dead letters, in powers of two:
// accounts with 1, with 2 to 3, with 4 to 7 and so on, and their deliveries in
// total. It yields the share of an account without looking at the others.
type Spread [bits.UintSize + 1]struct{ accounts, pending int }

// Move records that the number of an account's pending deliveries changed.
func (s *Spread) Move(from, to int) {
	was, is := &s[bits.Len(uint(from))], &s[bits.Len(uint(to))]
	was.accounts--
	was.pending -= from
	is.accounts++
	is.pending += to
}

// Add adds the accounts of another histogram.
func (s *Spread) Add(o *Spread) {
	for i, step := range o {
		s[i].accounts += step.accounts
		s[i].pending += step.pending
	}
}

// Share is how many of total each account may have: at least an equal part, and
// more where others need less than theirs, as precisely as the steps of the
// histogram allow.
func (s *Spread) Share(total int) int {
	above := 0
	for i := range s[1:] {
		above += s[i+1].accounts
	}
	best := 0
	for i := 1; i < len(s) && above > 0 && total > 0; i++ {
		best = max(best, total/above) // as if all accounts from this step on needed that many
		total -= s[i].pending
		above -= s[i].accounts
	}
	return best
}

package outbox

import (
	"cmp"
	"slices"
	"sort"
	"time"
)

// DeadByDestination counts an account's dead letters for each destination. It reads nothing from disk.
func (set *Set) DeadByDestination(account string) map[string]int {
	held := map[string]int{}
	for _, s := range set.Of(account) {
		s.mu.Lock()
		if a := s.st.accounts[account]; a != nil {
			for to, dead := range a.deadByDestination {
				held[to] += dead.live
			}
		}
		s.mu.Unlock()
	}
	return held
}

// DeadByAccount counts the dead letters of every account that has any.
func (set *Set) DeadByAccount() map[string]int {
	held := map[string]int{}
	for _, s := range set.Stores() {
		s.mu.Lock()
		for name, a := range s.st.accounts {
			if a.dead.live > 0 {
				held[name] += a.dead.live
			}
		}
		s.mu.Unlock()
	}
	return held
}

// DeadOfNamesakes counts the dead letters of deleted profiles that had the same id as the profile created at
// createdIndex. They are older than the current profile's dead letters, so a binary search finds the last one.
func (set *Set) DeadOfNamesakes(account, profileID string, createdIndex uint64) (n int, err error) {
	to := Target{ProfileID: profileID}.Destination()
	for _, s := range set.Of(account) {
		var rows []*row
		s.mu.Lock()
		if a := s.st.accounts[account]; a != nil && a.deadByDestination[to] != nil {
			rows = a.deadByDestination[to].rest()
		}
		s.mu.Unlock()
		own := func(i int) bool {
			first, failed := s.fill(s.copyFirstLive(rows[i:]))
			err = cmp.Or(err, failed)
			return len(first) == 0 || first[0].ConfigIndex >= createdIndex
		}
		if own(0) {
			continue
		}
		earlier := slices.Clone(rows[:sort.Search(len(rows), own)])
		s.mu.Lock()
		n += len(slices.DeleteFunc(earlier, (*row).forgotten))
		s.mu.Unlock()
	}
	return n, err
}

// copyFirstLive returns a copy of the first of rows that is still in the store, or nil if there is none.
func (s *Store) copyFirstLive(rows []*row) []rowCopy {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range rows {
		if !r.forgotten() {
			return []rowCopy{s.st.copyRow(r)}
		}
	}
	return nil
}

// DeadCut reports whether the limits on count or bytes have removed dead letters of an account that
// died at or after a time. It knows nothing from before this process started, or from before the
// account last had nothing in a group.
func (set *Set) DeadCut(account string, since time.Time) (cut bool) {
	for _, s := range set.Of(account) {
		s.mu.Lock()
		if a := s.st.accounts[account]; a != nil && a.cutAt > 0 {
			cut = cut || !fromNano(a.cutAt).Before(since)
		}
		s.mu.Unlock()
	}
	return cut
}

package outbox

import (
	"cmp"
	"math"
	"sort"
)

// DeadOfNamesakes counts the dead letters of deleted profiles that had the same id as the profile created at
// createdIndex. They are older than the current profile's dead letters, so a binary search finds the last one.
func (set *Set) DeadOfNamesakes(account, profileID string, createdIndex uint64) (n int, err error) {
	to := Target{ProfileID: profileID}.Destination()
	for _, s := range set.Of(account) {
		own := func(since int) bool {
			x := deadRange{account, to, int64(since), math.MaxInt64}
			copies, left := s.oldest(&x, 1)
			for len(copies) == 0 && left {
				copies, left = s.oldest(&x, deadStep)
			}
			first, failed := s.fill(copies[:min(1, len(copies))])
			err = cmp.Or(err, failed)
			return len(first) == 0 || first[0].ConfigIndex >= createdIndex
		}
		if own(0) {
			continue
		}
		earlier := deadRange{account, to, 0, int64(sort.Search(math.MaxInt, own)) - 1}
		s.mu.Lock()
		for _, place := range s.st.find(earlier) {
			if s.st.graves.At(place).flags&gone == 0 {
				n++
			}
		}
		s.mu.Unlock()
	}
	return n, err
}

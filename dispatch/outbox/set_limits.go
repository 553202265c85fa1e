package outbox

import "slices"

// Allowance returns a group's part of the limit on settled event ids, which holds for all groups together. It is what
// the others leave unused, and at least an equal part or MinEventIDs. Fixed parts would make the first group drop most
// of what it has as soon as others are added.
//
// INV outbox-limits-shared: groups that each stay within their allowance stay within the
// limit together, and none loses anything while all together are below it.
func (set *Set) Allowance(group, eventIDs int) int {
	stores := set.list()
	if len(stores) == 1 || eventIDs == 0 {
		return eventIDs
	}
	var others []int
	for g, s := range stores {
		if g != group {
			s.mu.Lock()
			others = append(others, s.st.parts.count)
			s.mu.Unlock()
		}
	}
	return max(MinEventIDs, allowance(eventIDs, others))
}

// allowance is the max-min fair share of total that one group gets if it asks for everything, beside what others use.
func allowance(total int, others []int) int {
	slices.Sort(others)
	for len(others) > 0 && others[0] <= total/(len(others)+1) {
		total, others = total-others[0], others[1:]
	}
	return total / (len(others) + 1)
}

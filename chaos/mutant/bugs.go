package mutant

import "slices"

// All gives every mutant: those that others have made, and those that belfry
// had.
func All() []Mutant {
	all := slices.Concat(consensus(), delivery(), kept(), foundInCluster(), foundInDispatch(), foundInFiles())
	for _, m := range all {
		for i := range m.Edits {
			if m.Edits[i].At == "" {
				m.Edits[i].At = m.Name
			}
		}
	}
	return all
}

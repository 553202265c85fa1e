package outbox

import (
	"errors"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/codec"
	"example.com/belfry/fsm/model"
)

// Fence is the command that tells an event group its number, and how many groups there
// are. From then on it refuses the events of accounts that belong to a higher one. It
// needs feature level 2. A Count that is not above the current one changes nothing.
type Fence struct{ Group, Count int }

func (c *Fence) valid() bool {
	return c.Group >= 0 && c.Group < c.Count && c.Count <= model.MaxEventGroups
}

func appendFence(b []byte, c *Fence) []byte {
	return codec.AppendCount(codec.AppendCount(b, c.Group), c.Count)
}

func readFence(r *codec.Reader) *Fence {
	c := &Fence{Group: r.Int(maxNumber), Count: r.Int(maxNumber)}
	if !c.valid() {
		r.Fail()
	}
	return c
}

func (st *state) setFence(c *Fence) *model.Error {
	switch {
	case !st.levelTwo():
		return model.Errorf(model.CodeConflict, "several event groups need feature level %d", model.LevelTwo)
	case st.fence.Count > 0 && st.fence.Group != c.Group:
		return model.Errorf(model.CodeInvalid, "this is event group %d, not %d", st.fence.Group, c.Group)
	case c.Count > st.fence.Count:
		st.fence = *c
	}
	return nil
}

// moved reports whether a request has an event of an account that has left this group.
//
// INV outbox-fence-final: behind its fence a group accepts nothing for an account that has moved
// on. So a replica that has the fence has all of that account's events and ids in the group.
func (st *state) moved(events []AcceptedEvent) bool {
	//mutant:fence-ignored
	if st.fence.Count == 0 {
		return false
	}
	for i := range events {
		account := events[i].Event.Account
		if (i == 0 || account != events[i-1].Event.Account) && GroupOf(account, st.fence.Count) != st.fence.Group {
			return true
		}
	}
	return false
}

func (st *state) loadFence(meta *bolt.Bucket) error {
	if meta.Get(metaGroup) == nil && meta.Get(metaGroups) == nil {
		return nil
	}
	group, err := readMeta(meta, metaGroup)
	if err != nil {
		return err
	}
	count, err := readMeta(meta, metaGroups)
	if err != nil {
		return err
	}
	if st.fence = (Fence{int(group), int(count)}); !st.fence.valid() { //nolint:gosec // valid checks the range
		return errors.New("the number of the event group is out of range")
	}
	return nil
}

// Fenced is the Count of the last Fence; 0: there was none. It takes no lock.
func (s *Store) Fenced() int { return int(s.fenced.Load()) }

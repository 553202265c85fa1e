package outbox

import "example.com/belfry/fsm/model"

// Witness is notified of finished deliveries and unmatched events whose command no proposer in this process
// follows (see Set.Follow), so that it can rebuild the history records that were lost with a killed node. It
// changes nothing in the store, and is not called below feature level 3.
type Witness interface {
	// Ended receives the Ends or the Unmatched of one command's Transitions. owner is the node that proposed it, or
	// "" for an Erase. It must not block.
	Ended(s *Store, owner string, ends []Ended)
	// Claimed says that a partition of owner was taken over, perhaps by its next process. It must not block.
	Claimed(s *Store, owner string)
	// Flushing comes before ends are written, after which a restart does not apply them again.
	Flushing()
}

// hasWitness reports whether there is a Witness to notify. The caller holds mu.
func (s *Store) hasWitness() bool { return s.opts.Witness != nil && s.st.level >= model.LevelThree }

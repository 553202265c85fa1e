package outbox

import "example.com/belfry/fsm/model"

// Witness is told of the ends that nobody in this process follows, so that it can make up for records that
// died with their node. It changes nothing in the store, and is told nothing below feature level 3.
type Witness interface {
	// Ended is for those of one command, which owner has proposed; "" for an Erase. It must not block.
	Ended(s *Store, owner string, ends []Ended)
	// Claimed says that a partition of owner was taken over, perhaps by its next process. It must not block.
	Claimed(s *Store, owner string)
	// Flushing comes before ends are written, after which a restart does not apply them again.
	Flushing()
}

func (s *Store) hasWitness() bool { return s.opts.Witness != nil && s.st.level >= model.LevelThree }

package diskguard

import (
	"github.com/hashicorp/raft"

	"example.com/belfry/cluster"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// GuardSnapshots returns store as a state machine that writes no snapshot on a disk without space
// for it. A follower that needs one asks again; a leader whose disk is full would stop.
// usage is that of all outboxes: a node that joins asks every group for a snapshot at once.
func (d Dir) GuardSnapshots(store *outbox.Store, usage func() (boltfile.Usage, error)) cluster.StateMachine {
	return &guardedOutbox{store, usage, d}
}

type guardedOutbox struct {
	*outbox.Store

	usage func() (boltfile.Usage, error)
	dir   Dir
}

// Snapshot implements raft.FSM.
func (s *guardedOutbox) Snapshot() (raft.FSMSnapshot, error) {
	v, err := s.dir.stat()
	u, uerr := s.usage()
	if need := u.Allocated - u.Spare; err == nil && uerr == nil && v.free-need < int64(s.dir.Reserve)/scarceShare {
		return nil, model.Errorf(model.CodeUnavailable,
			"the disk has %s free, too little for a snapshot of %s and for deliveries: a node that is far behind cannot catch up until space is freed", config.Bytes(v.free>>20<<20), config.Bytes(need>>20<<20))
	}
	return s.Store.Snapshot()
}

package repair

import (
	"sync"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
)

// Unmatched is the log of events without deliveries. It is history.Unmatched.
type Unmatched interface {
	Keep(e *event.Event)
	Restore(es []*event.Event)
	AddLosses(losses ...history.Loss)
	Sync() error
}

// own holds the unmatched events of this node that no request has recorded: mostly those of its previous process,
// which a restart applies again. Every flush of the outbox empties it, so the outbox's memory budget bounds it.
type own struct {
	saving sync.Mutex // held from taking the events until they are on the disk

	// Buffer.mu guards these fields.
	nodeID string
	log    Unmatched
	events []*event.Event
}

// Attach gives the Buffer this node's log of unmatched events. Call it before the raft log is applied. Without it,
// the Buffer ignores these events.
func (b *Buffer) Attach(nodeID string, log Unmatched) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.own.nodeID, b.own.log = nodeID, log
}

// SaveUnmatched returns when the unmatched events that this node has accepted are on its disk. It asks no other
// node. Call it before their log is closed.
//
// INV repair-own-before-flush: a node's unmatched events are in its history before the outbox is flushed, after
// which a restart does not apply them again.
func (b *Buffer) SaveUnmatched() {
	b.own.saving.Lock()
	defer b.own.saving.Unlock()
	b.mu.Lock()
	log, events := b.own.log, b.own.events
	b.own.events = nil
	b.mu.Unlock()
	if log != nil {
		log.Restore(events)
		_ = log.Sync() // its own next sync reports the error
	}
}

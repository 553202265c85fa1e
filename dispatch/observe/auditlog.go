package observe

import "example.com/belfry/fsm/model"

// AuditFeed passes on each audit record that this node applies.
type AuditFeed struct {
	// Record must not block. Nil turns the feed off.
	Record func(model.AuditRecord)
}

// Committed implements fsm.Observer.
func (f AuditFeed) Committed(_ model.View, ch model.ChangeSet) {
	if f.Record == nil {
		return
	}
	for _, r := range ch.Audit {
		f.Record(r)
	}
}

// Restored implements fsm.Observer. The records in a snapshot were passed on by the nodes that applied them.
func (AuditFeed) Restored(model.View) {}

package observe

import (
	"testing"

	"example.com/belfry/fsm/model"
)

type tableView struct {
	model.View

	first model.Assignment
}

func (v tableView) Partitions() model.PartitionTable {
	return model.PartitionTable{Slots: [model.Partitions]model.Assignment{v.first}}
}

func TestOwnership_revoked(t *testing.T) {
	t.Parallel()
	o := NewOwnership()
	for _, step := range []struct {
		owner  string
		epoch  uint64
		holder string
	}{{"n1", 1, "n1"}, {"", 1, "n1"}, {"", 1, "n1"}, {"n2", 2, "n2"}, {"", 3, ""}} { // the last is from a snapshot
		o.Restored(tableView{first: model.Assignment{Owner: step.owner, Epoch: step.epoch}})
		if owner, holder := o.Table().Slots[0].Owner, o.Holders().Slots[0].Owner; owner != step.owner || holder != step.holder || o.Owned(holder) == 0 {
			t.Errorf("%+v: owner %q, holder %q of %d", step, owner, holder, o.Owned(holder))
		}
	}
}

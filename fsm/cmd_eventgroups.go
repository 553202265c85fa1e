package fsm

import (
	"context"
	"strconv"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// SetEventGroups raises the number of event groups. It needs feature level two. The
// founders of a group never change, so repeating the command changes no group.
type SetEventGroups struct {
	Header
	Count int `json:"count"`
	// Founders are the first voters of the groups that this command adds.
	Founders []model.Founder `json:"founders"`
}

func (SetEventGroups) tag() tag { return tagSetEventGroups }

func (c SetEventGroups) record() (account, action, object string) {
	return model.DefaultAccount, "cluster.groups", strconv.Itoa(c.Count)
}

func (c SetEventGroups) apply(t *txn) (any, error) {
	groups := readEventGroups(t.tx)
	if err := groups.Allows(c.Count); err != nil {
		return nil, err
	}
	if len(c.Founders) == 0 {
		return nil, model.Invalid("founders", "must not be empty")
	}
	for groups.Count() < c.Count {
		groups.Added = append(groups.Added, c.Founders)
	}
	t.put(bCluster, kEventGroups, encodeRow(groups))
	return nil, nil
}

func readEventGroups(tx *bbolt.Tx) model.EventGroups {
	groups, _ := rowAt[model.EventGroups](tx, bCluster, kEventGroups)
	return groups
}

// EventGroups returns the event groups of the cluster.
func (s *Store) EventGroups() (model.EventGroups, error) { return read(s, readEventGroups) }

// EventGroups implements model.View.
func (v view) EventGroups() model.EventGroups { return readEventGroups(v.tx) }

// Founding names the voters of the cluster, and proposes a command on the condition
// that they still are. It is a cluster.Founding.
type Founding interface {
	Proposer
	Founders() []model.Founder
}

// SetEventGroups raises the number of event groups; if there are that many already, it
// does nothing. The local state should be current. Errors: those of
// model.EventGroups.Allows, and CodeConflict while a node runs an older version.
func (w *Writer) SetEventGroups(ctx context.Context, by model.Actor, count int, f Founding) error {
	groups, err := w.o.Store.EventGroups()
	if err != nil || count == groups.Count() {
		return err
	}
	guarded := Writer{o: w.o}
	guarded.o.Proposer = f
	return guarded.propose(ctx, SetEventGroups{Header: w.head(by), Count: count, Founders: f.Founders()}, nil)
}

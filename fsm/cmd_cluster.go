package fsm

import (
	"encoding/json"
	"fmt"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// The commands of the cluster itself.
type (
	// SetPartitions replaces the partition table when its version is still
	// PrevVersion. It is housekeeping of the leader and leaves no audit record.
	SetPartitions struct {
		Header
		PrevVersion uint64               `json:"prevVersion"`
		Table       model.PartitionTable `json:"table"`
	}
	// SetFeatureLevel allows the commands of a newer version, once every node
	// runs it. It only rises.
	SetFeatureLevel struct {
		Header
		Level uint64 `json:"level"`
	}
)

func (SetPartitions) tag() tag   { return tagSetPartitions }
func (SetFeatureLevel) tag() tag { return tagSetFeatureLevel }

func (SetPartitions) record() (account, action, object string) { return "", "", "" }

func (c SetFeatureLevel) record() (account, action, object string) {
	return model.DefaultAccount, "cluster.feature", fmt.Sprint(c.Level)
}

func (c SetPartitions) apply(t *txn) (any, error) {
	if cur := readPartitions(t.tx).Version; cur != c.PrevVersion {
		return nil, model.Errorf(model.CodeConflict, "the partition table is at version %d, not %d", cur, c.PrevVersion)
	}
	if c.Table.Version <= c.PrevVersion {
		return nil, model.Invalid("version", "must be higher than %d", c.PrevVersion)
	}
	t.put(bCluster, kPartitions, encodeRow(c.Table))
	t.changes = append(t.changes, model.Change{Entity: model.EntityPartitions})
	return nil, nil
}

func readPartitions(tx *bbolt.Tx) model.PartitionTable {
	p, _ := rowAt[model.PartitionTable](tx, bCluster, kPartitions)
	return p
}

func (c SetFeatureLevel) apply(t *txn) (any, error) {
	if c.Level > model.FeatureLevel {
		panic(fmt.Sprintf("fsm: the cluster uses feature level %d, and this version of belfry supports only %d: run the version of the other nodes", c.Level, model.FeatureLevel))
	}
	if cur := t.level(); c.Level <= cur {
		return nil, model.Errorf(model.CodeConflict, "the feature level is already %d", cur)
	}
	if t.level() < model.LevelFour && c.Level >= model.LevelFour {
		t.addLevelFourNames()
	}
	t.redeclared.note("", nil) // the built-in names depend on the level
	t.put(bCluster, kFeature, be64(c.Level))
	t.changes = append(t.changes, model.Change{Entity: model.EntityFeature})
	return nil, nil
}

// level is the feature level in force: what a higher one allows is not to be
// done.
func (t *txn) level() uint64 { return levelIn(t.tx) }

// answer encodes what a command returns.
func answer(v any) []byte {
	if v == nil {
		return nil
	}
	b, err := json.Marshal(v)
	must(err)
	return b
}

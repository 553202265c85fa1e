package fsm

import (
	"strconv"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// HideBuiltIn sets whether built-in channels that the platform has not declared, such as those of a
// later release, are hidden. It leaves the visibility of the present channels as it is, because a
// configuration can show some and hide others along with this command. It needs feature level four.
type HideBuiltIn struct {
	Header
	Hide bool `json:"hide"`
}

func (HideBuiltIn) tag() tag { return tagHideBuiltIn }

func (HideBuiltIn) record() (account, action, object string) {
	return model.DefaultAccount, "channel.update", "built-in channels"
}

func (c HideBuiltIn) apply(t *txn) (any, error) {
	was := hidesBuiltIn(t.tx)
	if was == c.Hide {
		return nil, nil
	}
	for _, ch := range model.BuiltInAt(t.level()).Channels() {
		if _, declared := channelAt(t.tx, ch.Name); !declared && !ch.Reserved {
			t.put(bCluster, key(kChannel, ch.Name), encodeRow(channelRow{Hidden: was}))
		}
	}
	if c.Hide {
		t.put(bCluster, key(kHiding), []byte{1})
	} else {
		t.del(bCluster, key(kHiding))
	}
	t.put(bCluster, key(kDeclared), be64(t.index))
	t.redeclared.note("", nil)
	t.changes = append(t.changes, model.Change{Entity: model.EntityChannel})
	t.notes = append(t.notes, model.AuditChange{Object: "catalogue", Member: "hideBuiltInChannels", Before: strconv.FormatBool(was), After: strconv.FormatBool(c.Hide)})
	return nil, nil
}

// hidesBuiltIn reports whether built-in channels without a row are hidden; see
// model.Catalogue.HidesBuiltIn.
func hidesBuiltIn(tx *bbolt.Tx) bool { return tx.Bucket(bCluster).Get(key(kHiding)) != nil }

// hiddenByDefault reports whether a channel is a built-in one that is hidden unless it has a row.
func hiddenByDefault(tx *bbolt.Tx, name string) bool {
	c, builtIn := model.BuiltInAt(levelIn(tx)).Channel(name)
	return builtIn && !c.Reserved && hidesBuiltIn(tx)
}

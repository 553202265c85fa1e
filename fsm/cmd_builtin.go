package fsm

import (
	"slices"
	"strconv"

	"go.etcd.io/bbolt"

	"example.com/belfry/fsm/model"
)

// HideBuiltIn says whether built-in channels of which nothing is declared are hidden, such as those
// of a later release. It leaves the present ones as they are, because a configuration can show some
// and hide others with it. It needs feature level four.
type HideBuiltIn struct {
	Header
	Hide bool `json:"hide"`
}

func (HideBuiltIn) tag() tag { return tagHideBuiltIn }

func (HideBuiltIn) record() (account, action, object string) {
	return model.DefaultAccount, "channel.update", "built-in channels"
}

func (c HideBuiltIn) apply(t *txn) (any, error) {
	was := hiding(t.tx)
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

// hiding is model.Catalogue.HidesBuiltIn.
func hiding(tx *bbolt.Tx) bool { return tx.Bucket(bCluster).Get(key(kHiding)) != nil }

// hiddenByDefault reports whether a channel is a built-in one that is hidden while nothing is declared of it.
func hiddenByDefault(tx *bbolt.Tx, name string) bool {
	c, builtIn := model.BuiltInAt(levelIn(tx)).Channel(name)
	return builtIn && !c.Reserved && hiding(tx)
}

// allHidden reports whether the platform hides all channels of the contract that release 0.3 had.
func allHidden(tx *bbolt.Tx) bool {
	return !slices.ContainsFunc(model.BuiltInAt(model.LevelThree).Channels(), func(c model.Channel) bool {
		row, _ := channelAt(tx, c.Name)
		return !row.Hidden && !c.Reserved
	})
}

// buildIn brings the names of feature level four into the catalogue. Their channel starts hidden
// where all others are, or it would turn up in the portal of a platform that sends no messages.
// Below that level, hiding them all was the only way to say HideBuiltIn.
func (t *txn) buildIn() {
	if t.level() < model.LevelFour && allHidden(t.tx) {
		t.put(bCluster, key(kHiding), []byte{1})
	}
	if _, declared := channelAt(t.tx, model.ChannelInstagram); !declared && allHidden(t.tx) {
		t.put(bCluster, key(kChannel, model.ChannelInstagram), encodeRow(channelRow{Hidden: true, Version: t.index}))
	}
	t.redeclared.note(model.ChannelInstagram, nil)
}

package datadir

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster"
	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// indexGap is the distance between the last known index of the old cluster and the first
// of the new one. Changes that only lost nodes had used indices in between. Those are
// never reused, so nothing new is mistaken for what a client or an event saw there.
const indexGap = 1_000_000

// The names of files in a data directory.
const (
	ConfigFile = "config.db"
	OutboxFile = "outbox.db"
	// AttemptsFile and UnmatchedFile begin the names of the history's files.
	AttemptsFile  = "attempts.db"
	UnmatchedFile = "unmatched.db"
	// OutboxFiles matches those of all event groups.
	OutboxFiles = "outbox*.db"
)

// GroupConfig and GroupEvents are the raft groups that every node has.
const (
	GroupConfig = "config"
	GroupEvents = "events-0"
)

// states are the state machines of a node that does not run.
type states struct {
	config   *fsm.Store
	outboxes *outbox.Set
}

// openStates opens them in dir, or makes empty ones. Of the outboxes it opens the
// first; see addOutboxes.
func openStates(dir string) (s states, err error) {
	if s.config, err = fsm.Open(fsm.Options{Path: filepath.Join(dir, ConfigFile)}); err != nil {
		return s, err
	}
	first, err := outbox.Open(outbox.Options{Path: filepath.Join(dir, OutboxFile)})
	if err != nil {
		return s, errors.Join(err, s.config.Close())
	}
	s.outboxes = outbox.NewSet(first, nil)
	return s, nil
}

// addOutboxes opens or makes those of all event groups that the configuration has or, if
// that is behind, a fence refers to.
func (s states) addOutboxes() error {
	groups, err := s.config.EventGroups()
	count := groups.Count()
	for _, store := range s.outboxes.Stores() {
		count = max(count, store.Fenced())
	}
	for err == nil && len(s.outboxes.Stores()) < count {
		_, err = s.outboxes.Add()
	}
	return err
}

// missedGroups returns the commands that give the configuration a group for each outbox.
// Without them accounts would be sent to groups that no node opens.
func (s states) missedGroups(h fsm.Header, seed cluster.SeedOptions) (missed []fsm.Command, err error) {
	groups, err := s.config.EventGroups()
	count := len(s.outboxes.Stores())
	if err != nil || groups.Count() == count {
		return nil, err
	}
	level, err := s.config.FeatureLevel()
	if level < model.LevelTwo {
		missed = append(missed, fsm.SetFeatureLevel{Header: h, Level: model.LevelTwo})
	}
	// The groups are seeded, so their founder is only for the record.
	return append(missed, fsm.SetEventGroups{Header: h, Count: count, Founders: []model.Founder{{ServerID: seed.NodeID, Address: seed.PeerAddress}}}), err
}

func (s states) close() error { return errors.Join(s.outboxes.Close(), s.config.Close()) }

// contents reads what the states hold.
func (s states) contents() (backup.Contents, error) {
	c := backup.Contents{ConfigIndex: s.config.AppliedIndex()}
	for g, store := range s.outboxes.Stores() {
		if err := count(&c, g, store); err != nil {
			return c, err
		}
	}
	return c, nil
}

// count adds the events of a group.
func count(c *backup.Contents, group int, store *outbox.Store) error {
	if group == 0 {
		c.EventsIndex = store.AppliedIndex()
	}
	refers, err := store.ConfigIndex()
	st := store.Stats()
	c.Owed, c.DeadLetters, c.RefersTo = c.Owed+st.Pending, c.DeadLetters+st.DeadLetters, max(c.RefersTo, refers)
	return err
}

// founding says of which node the first of a new cluster is made, and after which
// entries of the old one.
type founding struct {
	seed        cluster.SeedOptions
	configIndex uint64
	eventsIndex [model.MaxEventGroups]uint64
	now         time.Time
}

// found makes a cluster of one node of the states in o.seed.DataDir, and closes
// them. All partitions are the node's, at epochs above those that were claimed, for
// it could not claim them else.
//
// INV datadir-new-index-higher: the configuration of a new cluster is newer than what any event was
// matched at, so that every delivery can be judged; and what is created in it is
// newer too, so that no delivery takes it for what it was meant for.
func (s states) found(o founding) (err error) {
	defer func() { err = errors.Join(err, s.close()) }()
	have, err := s.contents()
	if err != nil {
		return err
	}
	c := fsm.SetPartitions{Header: fsm.Header{At: o.now.UTC().Truncate(time.Millisecond), By: job.System}}
	if err := s.config.View(func(v model.View) error { c.Table = v.Partitions(); return nil }); err != nil {
		return err
	}
	c.PrevVersion = c.Table.Version
	c.Table.Version++
	for p := range c.Table.Slots {
		epoch := c.Table.Slots[p].Epoch
		for _, store := range s.outboxes.Stores() {
			epoch = max(epoch, store.Claimed(p).Epoch)
		}
		c.Table.Slots[p] = model.Assignment{Owner: o.seed.NodeID, Epoch: epoch + 1}
	}
	missed, err := s.missedGroups(c.Header, o.seed)
	if err != nil {
		return err
	}
	index := max(o.configIndex, have.ConfigIndex, have.RefersTo) + indexGap - 1
	for _, c := range append(missed, c) {
		b, err := fsm.Encode(c)
		if err != nil {
			return err
		}
		index++
		if err, refused := s.config.Apply(&raft.Log{Type: raft.LogCommand, Index: index, Data: b}).(error); refused {
			return fmt.Errorf("configure the new cluster of %s: %w", o.seed.NodeID, err)
		}
	}
	for g := range s.outboxes.Stores() {
		if err := s.foundEvents(o.seed, g, o.eventsIndex[g]); err != nil {
			return err
		}
	}
	return cluster.Seed(o.seed, GroupConfig, index, func(w io.Writer) error {
		_, err := s.config.Backup(context.Background(), w)
		return err
	})
}

// foundEvents makes an event group of its outbox, after an entry of the old cluster.
//
// INV datadir-groups-fenced: a new cluster starts with the fences of all its event groups. Their
// states are of different moments, so one may lack the fence behind which another accepted events.
func (s states) foundEvents(seed cluster.SeedOptions, group int, after uint64) error {
	store, name := s.outboxes.Store(group), model.EventGroupName(group)
	index := max(after, store.AppliedIndex()) + 1
	store.Apply(&raft.Log{Type: raft.LogNoop, Index: index}) // changes nothing but the index
	if count := len(s.outboxes.Stores()); count > 1 {
		for _, c := range []outbox.Command{&outbox.Raise{Level: model.LevelTwo}, &outbox.Fence{Group: group, Count: count}} {
			index++
			if err, refused := store.Apply(&raft.Log{Type: raft.LogCommand, Index: index, Data: outbox.Encode(c)}).(error); refused {
				return fmt.Errorf("raft group %s: %w", name, err)
			}
		}
	}
	if err := store.Flush(); err != nil {
		return err
	}
	return cluster.SeedMark(seed, name, index)
}

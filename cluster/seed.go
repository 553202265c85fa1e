package cluster

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/raftstore"
)

// seedTerm is the term of the snapshot that Seed writes; the first election has the next.
const seedTerm = 1

var (
	keyCurrentTerm = []byte("CurrentTerm") // raft's name of it

	errNotEmpty = errors.New("the data directory is in use by a cluster: use an empty one")
)

// SeedOptions describe the only node of a new cluster that starts with a given state.
type SeedOptions struct {
	// NodeID and DataDir are those that the node will start with; PeerAddress is
	// the address that other nodes will dial. The data directory has no raft
	// group of these names.
	NodeID, DataDir, PeerAddress string
}

// Seed creates a raft group in a data directory, with the node as its only member and
// the state that write writes, in the format of the state machine's snapshot. index is
// that of the last command in the state. The node uses it when it is opened, with
// Options.Bootstrap for its other groups; its state machine must be empty, or at index
// too.
func Seed(o SeedOptions, group string, index uint64, write func(io.Writer) error) error {
	return seed(o, group, index, snapshotMagic, write)
}

// SeedMark is Seed for a group with GroupSpec.Flush whose state file is already in
// place and complete up to the command at index.
func SeedMark(o SeedOptions, group string, index uint64) error {
	return seed(o, group, index, markMagic, func(io.Writer) error { return nil }) // INV cluster-mark-after-flush
}

func seed(o SeedOptions, group string, index uint64, magic [8]byte, write func(io.Writer) error) (err error) {
	if !nodeIDPattern.MatchString(o.NodeID) || o.PeerAddress == "" {
		return fmt.Errorf("node id %q or peer address %q is not valid", o.NodeID, o.PeerAddress)
	}
	incarnation, err := loadIncarnation(o.DataDir)
	if err != nil {
		return err
	}
	stores, err := raftstore.Open(raftstore.Options{Dir: filepath.Join(o.DataDir, "raft", group), Log: raftstore.LogBolt, Logger: hclog.NewNullLogger()})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stores.Close()) }()
	has, err := raft.HasExistingState(stores.Log, stores.Stable, stores.Snapshots)
	if err != nil {
		return fmt.Errorf("look for existing state: %w", err)
	}
	if has {
		return errNotEmpty
	}
	self := raft.Server{ID: serverID(o.NodeID, incarnation), Address: raft.ServerAddress(o.PeerAddress)}
	members := raft.Configuration{Servers: []raft.Server{self}}
	_, trans := raft.NewInmemTransport(self.Address) // only to encode the address
	if err := stores.Stable.SetUint64(keyCurrentTerm, seedTerm); err != nil {
		return fmt.Errorf("write the term: %w", err)
	}
	sink, err := stores.Snapshots.Create(raft.SnapshotVersionMax, index, seedTerm, members, index, trans)
	if err != nil {
		return fmt.Errorf("make a snapshot: %w", err)
	}
	_, err = sink.Write(binary.BigEndian.AppendUint64(magic[:], index))
	if err == nil {
		err = write(sink)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("write the snapshot: %w", err), sink.Cancel())
	}
	return sink.Close()
}

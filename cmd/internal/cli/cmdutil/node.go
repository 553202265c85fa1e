package cmdutil

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/config"
)

// Node is what serve needs of a node.
type Node interface {
	// Start returns when the node serves. ctx bounds the start only.
	Start(ctx context.Context) error
	// Stop drains and closes; ctx bounds it.
	Stop(ctx context.Context) error
	APIAddr() string
	PeerAddr() string
	AdminAddr() string
	// BootstrapKey is the admin key that this start made and wrote to Config.FirstKeyFile.
	BootstrapKey() (key string, made bool)
	// Done delivers the error of a part that ended by itself.
	Done() <-chan error
	// Alive returns nil while the node works, be it slow or without a quorum. It
	// does not wait.
	Alive() error
	// OnReload has run called at every Reload, and when one of the files has
	// changed. It is called before Start.
	OnReload(name string, run func(ctx context.Context) error, files ...string)
	// Reload reads everything again. What cannot be used changes nothing, and the
	// error says why.
	Reload(ctx context.Context) error
}

// NodeOptions is what a node is made of.
type NodeOptions struct {
	Config  config.Config
	Logger  hclog.Logger
	Version string
	// DroppedLogLines returns how many lines of Logger have not reached the reader.
	DroppedLogLines func() int
}

// Contents says what a backup has, or a node that does not run. It has the fields of datadir.Contents,
// which this package may not import, so that one converts to the other.
type Contents struct {
	// ConfigIndex and EventsIndex are the last entries of the configuration and of
	// the events; EventsIndex is 0 for a backup without any.
	ConfigIndex, EventsIndex uint64
	Owed, DeadLetters        int
	// RefersTo is the newest configuration that an event was matched at.
	RefersTo uint64
	// MissingGroups is how many event groups the node had received nothing of.
	MissingGroups int
	// Level is the feature level that a backup needs.
	Level uint64
	// Founded is when the cluster of a backup was created.
	Founded time.Time
	// Taken is when a backup was taken, or zero if it does not say.
	Taken time.Time
	// Drill says that a backup is one of a drill.
	Drill bool
	// AutoTLS says that a backup has the certificate authority of --auto-tls.
	AutoTLS bool
}

// String says it in the middle of a sentence.
func (c Contents) String() string {
	s := fmt.Sprintf("the configuration after entry %d", c.ConfigIndex)
	if c.EventsIndex > 0 {
		s += fmt.Sprintf(" and the events after entry %d (%d deliveries pending, %d dead letters)", c.EventsIndex, c.Owed, c.DeadLetters)
	}
	if c.RefersTo > c.ConfigIndex {
		s += fmt.Sprintf(", which refer to changes up to entry %d that are missing", c.RefersTo)
	}
	if c.Level > 0 {
		s += fmt.Sprintf(", for feature level %d or higher", c.Level)
	}
	return s
}

// RecoverOptions say which stopped node becomes the only member of a new cluster.
type RecoverOptions struct {
	NodeID, DataDir, PeerAddress string
	// Agree is told what the node has before anything changes; its error ends the
	// command.
	Agree func(Contents) error
}

// RestoreOptions say what becomes of a backup: the first node of a new cluster.
type RestoreOptions struct {
	Backup, NodeID, DataDir, PeerAddress string
	// MasterKeyFile, unless it is empty, must open the secrets of the backup.
	MasterKeyFile string
	// Drill makes it a cluster that sends nothing.
	Drill bool
}

package cmdutil

import (
	"context"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/cmd/internal/backup"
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

// RecoverOptions say which stopped node becomes the only member of a new cluster.
type RecoverOptions struct {
	NodeID, DataDir, PeerAddress string
	// Agree is told what the node has before anything changes; its error ends the
	// command.
	Agree func(backup.Contents) error
}

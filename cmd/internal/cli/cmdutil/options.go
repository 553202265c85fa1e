// Package cmdutil has what all commands of belfry share: their [Options], the connection to a node
// ([Remote]) with the saved contexts, the rules for flags, hints about the account and mistyped names,
// errors, prompts, tables and the log of a node with its bounded queue. See DESIGN.md.
package cmdutil

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"runtime"
	"runtime/debug"
	"strings"

	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/config"
)

// Options says what the commands work with. The functions from NewNode to Recover must be set for the
// commands that call them.
type Options struct {
	// NewNode checks the options and makes a node that is not started.
	NewNode func(NodeOptions) (Node, error)
	// ConfigurationSchema is the JSON schema of configuration files.
	ConfigurationSchema func() ([]byte, error)
	// CheckBackup reads a backup to its end and says what it has.
	CheckBackup func(path string) (backup.Contents, error)
	// CheckCertificates reads the certificates that a configuration names. Its
	// warnings are no reason not to use it.
	CheckCertificates func(config.Config) (warnings []string, err error)
	// CheckMachine looks at the data directory and the addresses of a configuration,
	// and changes nothing.
	CheckMachine func(context.Context, config.Config) (warnings []string, err error)
	// Restore makes a data directory of a backup.
	Restore func(backup.RestoreOptions) (backup.Contents, error)
	// RequestAdminKey asks the node of a data directory for an admin key, and
	// returns the key with a function that tells whether the node has made it.
	RequestAdminKey func(dataDir string) (key string, answered func() bool, err error)
	// Recover makes a stopped node the only one of a new cluster and returns where
	// the old files are.
	Recover func(context.Context, RecoverOptions) (kept string, err error)
	// Version of the binary. Default "dev".
	Version string
	Stdin   io.Reader // nil: empty
	// Terminal says that somebody can answer questions on Stdin.
	Terminal bool
	Stdout   io.Writer // nil: dropped
	Stderr   io.Writer // nil: dropped
	// Environ has the form of os.Environ.
	Environ []string
	// ConfigDir is the folder with the user's contexts. Empty: there are none.
	ConfigDir string
	// Fast is closed when a stop must not wait any longer. nil: never.
	Fast <-chan struct{}
	// Reloads, when set, is called once by a command that can reload, and gives a
	// value for every request to do so.
	Reloads func() <-chan struct{}
	// OwnLog, when set, is called once when the log is to be JSON. It gives a writer
	// for the log, and sees to it that all else that the process writes to its
	// standard error becomes JSON too.
	OwnLog func() (io.Writer, error)
	// SurviveClosedPipes, when set, is called once by a command that must go on when the reader
	// of its output is gone.
	SurviveClosedPipes func()
	// TakeStandardLog redirects the standard library's log to the node's logger. A process has
	// only one such log, so commands that share a process must not take it.
	TakeStandardLog bool

	shown        bool        // progress is on the terminal
	output       *NodeOutput // nil: no node has a log
	flagWarnings []string    // warnings about flags that wait for the node's log
	query        hintQuery   // what the command has asked a node
}

// SetDefaults fills in the version and the standard streams where they are missing.
func (o *Options) SetDefaults() {
	o.Version = cmp.Or(o.Version, "dev")
	o.Stdin = cmp.Or[io.Reader](o.Stdin, strings.NewReader(""))
	o.Stdout = cmp.Or(o.Stdout, io.Discard)
	o.Stderr = cmp.Or(o.Stderr, io.Discard)
}

// Getenv returns a variable of Environ. If it is listed twice, the last value counts.
func (o *Options) Getenv(name string) string {
	value, _ := o.lookupEnv(name)
	return value
}

func (o *Options) lookupEnv(name string) (value string, set bool) {
	for _, e := range o.Environ {
		if k, v, ok := strings.Cut(e, "="); ok && k == name {
			value, set = v, true
		}
	}
	return value, set
}

// VersionLine returns the line that "belfry version" prints.
func VersionLine(o *Options) string {
	revision := ""
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" {
				revision = " revision " + s.Value
			}
		}
	}
	return fmt.Sprintf("belfry %s%s %s %s/%s", o.Version, revision, runtime.Version(), runtime.GOOS, runtime.GOARCH)
}

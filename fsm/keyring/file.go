package keyring

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

const (
	// MethodDevKey is the peer call by which a joining --dev node gets the master
	// keys. It exists only with --dev, where peers are on loopback.
	MethodDevKey = "dev.masterkey"
	// devKeyWait bounds how long that node waits for them.
	devKeyWait = 30 * time.Second
)

// File is the master key file of a node.
type File struct {
	path, label string            // label names it in errors
	dev         bool              // --dev
	checksum    [sha256.Size]byte // when it was read
	read        *seal.Ring        // nil: the file does not exist yet
}

// FileOptions are the flags that say where the master key file is, and whether it may be missing.
type FileOptions struct {
	MasterKeyFile, DataDir string
	Dev, AutoTLS           bool
}

// LoadFile reads the master key file. With --dev or --auto-tls it may be missing,
// and Keyring.Open creates it.
func LoadFile(o FileOptions) (File, error) {
	f := File{path: cmp.Or(o.MasterKeyFile, filepath.Join(o.DataDir, seal.RingFile)), dev: o.Dev}
	switch {
	case o.MasterKeyFile != "":
		f.label = "--master-key-file"
	case o.Dev:
		f.label = "development master key file"
	case o.AutoTLS:
		f.label = "master key file"
	default:
		return f, errors.New("--master-key-file is required without --dev and --auto-tls: create one with \"belfry cluster master-keys create --out FILE\" and give every node the same file")
	}
	if _, err := os.Stat(f.path); (o.MasterKeyFile == "" || o.AutoTLS) && errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	err := f.load()
	return f, err
}

// load reads the file and notes its checksum, so that later changes are detected.
func (f *File) load() (err error) {
	f.checksum = job.Checksum(f.path)
	if f.read, err = seal.LoadRing(f.path); err != nil {
		return fmt.Errorf("%s: %w", f.label, err)
	}
	return nil
}

// create writes the missing file: the first node of a new cluster generates a key,
// and any other --dev node fetches the cluster's.
func (f *File) create(ctx context.Context, hasAccounts bool, o OpenOptions) error {
	if hasAccounts && len(o.Peers()) == 0 {
		return fmt.Errorf("%s %s does not exist, and this node needs it to decrypt its secrets: put the master key file of the old cluster there", f.label, f.path)
	}
	founder, err := o.Founder(ctx)
	switch {
	case err != nil:
		return err
	case founder && !hasAccounts:
		_, err := seal.CreateRing(f.path)
		return err
	case !f.dev && !hasAccounts: // a copy would not help: it lacks the cluster's certificate too
		return fmt.Errorf("%s %s does not exist, and this node has not joined a cluster: %s", f.label, f.path, datafile.AdviceJoin)
	case !f.dev:
		return fmt.Errorf("%s %s does not exist: copy it from another node of the cluster, which has it in its data directory or at --master-key-file", f.label, f.path)
	}
	ctx, cancel := context.WithTimeout(ctx, devKeyWait)
	defer cancel()
	b, err := fetchDevKey(ctx, o.Caller, o.Leader)
	if err != nil {
		return fmt.Errorf("get the development master key from the cluster: %w", err)
	}
	r, err := seal.ParseRing(b)
	if err != nil {
		return fmt.Errorf("development master key from the cluster: %w", err)
	}
	return seal.WriteRing(f.path, r)
}

// fetchDevKey asks the current leader until it responds.
func fetchDevKey(ctx context.Context, c Caller, leader func() (string, bool)) (b []byte, err error) {
	err = model.Errorf(model.CodeUnavailable, "no leader is known")
	if job.Retry(ctx, retryPause, func(ctx context.Context) error {
		if id, ok := leader(); ok {
			b, err = c.Call(ctx, id, MethodDevKey, nil)
		}
		return err
	}) != nil {
		return nil, errors.Join(ctx.Err(), err)
	}
	return b, nil
}

package datadir

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"example.com/belfry/cluster"
	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// recoverRoom is how much of the disk a recovery leaves free beside the copies
// that it makes.
const recoverRoom = 64 << 20

// copyPart is how much of a file is copied before somebody may end that.
const copyPart = 64 << 20

// lastNodeAdvice is the advice for damage that a recovery finds, when there is no cluster to join.
const lastNodeAdvice = "recover another remaining node, or restore a backup: move the data directory aside and keep it, " +
	`then use "belfry backup restore" with the master key file, by default ` + seal.RingFile + " in that directory"

// RecoverOptions say which stopped node becomes the only member of a new cluster.
type RecoverOptions struct {
	// NodeID and DataDir are those that the node had and will be started with;
	// PeerAddress is the one that other nodes dial.
	NodeID, DataDir, PeerAddress string
	// Agree is asked before anything of the old data directory changes, and told
	// what the node holds. Its error ends the recovery. nil: it agrees.
	Agree func(backup.Contents) error
	Now   func() time.Time // nil: time.Now

	moved func() error // after each step of the exchange, for tests
}

// Recovered says what became of a recovery.
type Recovered struct {
	backup.Contents

	// Kept is the directory with the files of the old cluster.
	Kept string `json:"kept"`
}

// Recover makes a stopped node, the last one of its cluster, the only member of a
// new one that has all that the node holds: configuration, pending events, dead
// letters and event ids. It works on copies in the data directory. When they are
// whole, they take the places of the old files, which are kept beside them.
// A recovery that was interrupted while they did is ended by the next call. ctx
// ends one that has not come so far.
func Recover(ctx context.Context, o RecoverOptions) (r Recovered, err error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	if err := checkPeerAddress(o.PeerAddress); err != nil {
		return r, err
	}
	release, err := holdFiles(o.DataDir)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, release()) }()
	x := exchange{dir: o.DataDir, moved: o.moved}
	if ready, err := x.ready(&r); ready || err != nil {
		return r, errors.Join(err, x.run(r.Kept))
	}
	if err := x.clear(); err != nil {
		return r, err
	}
	err = Opened(o.DataDir, func() error {
		if err := CheckFiles(o.DataDir); err != nil {
			return err
		}
		var s unix.Statfs_t
		if err := unix.Statfs(o.DataDir, &s); err == nil { // else writing will tell
			if err := roomFor(o.DataDir, int64(s.Bavail)*int64(s.Bsize)); err != nil { //nolint:gosec,unconvert // far below 2^63
				return err
			}
		}
		r.Contents, err = o.build(ctx, x.fresh())
		return err
	})
	if err != nil {
		err = adviceError{err, datafile.AdviceDamaged, lastNodeAdvice}
		return r, errors.Join(WithRemedy(err, o.DataDir), x.clear())
	}
	if o.Agree != nil {
		if err := o.Agree(r.Contents); err != nil {
			return r, errors.Join(err, x.clear())
		}
	}
	if r.Kept, err = x.unusedKept(o.Now()); err != nil {
		return r, errors.Join(err, x.clear())
	}
	if err := x.commit(r); err != nil {
		return r, err
	}
	return r, x.run(r.Kept)
}

// build makes the new data directory and says what the old one had.
func (o *RecoverOptions) build(ctx context.Context, dir string) (c backup.Contents, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return c, err
	}
	names, err := stateFiles(o.DataDir)
	if err != nil {
		return c, err
	}
	for _, name := range names {
		if err := copyState(ctx, filepath.Join(dir, name), filepath.Join(o.DataDir, name)); err != nil {
			return c, err
		}
	}
	outboxes, err := fs.Glob(os.DirFS(dir), OutboxFiles)
	if err != nil {
		return c, err
	}
	for _, name := range append(outboxes, ConfigFile) {
		if err := boltfile.Check(filepath.Join(dir, name)); err != nil {
			return c, damaged(filepath.Join(o.DataDir, name), err)
		}
	}
	s, err := openStates(dir)
	if err != nil {
		return c, err
	}
	founded := false
	defer func() {
		if !founded {
			err = errors.Join(err, s.close())
		}
	}()
	from := cluster.ReplayOptions{NodeID: o.NodeID, DataDir: o.DataDir}
	conf, err := cluster.Replay(ctx, from, GroupConfig, s.config)
	if err != nil {
		return c, err
	}
	events, err := s.replayEvents(ctx, from)
	if err != nil {
		return c, err
	}
	if c, err = s.contents(); err != nil {
		return c, err
	}
	c.MissingGroups, founded = events.missing, true
	if err := s.found(founding{
		seed:        cluster.SeedOptions{NodeID: o.NodeID, DataDir: dir, PeerAddress: o.PeerAddress},
		configIndex: conf.Index, eventsIndex: events.index, now: o.Now(),
	}); err != nil {
		return c, err
	}
	origin := cluster.Origin{NodeID: o.NodeID, At: o.Now().UTC(), Servers: append(conf.Servers, events.servers...)}
	return c, cluster.WriteOrigin(dir, o.DataDir, origin)
}

// replayedEvents is what a stopped node knew about its event groups.
type replayedEvents struct {
	index   [model.MaxEventGroups]uint64
	servers []string
	missing int // groups that it had received nothing of
}

// replayEvents brings all outboxes to the ends of their logs.
func (s states) replayEvents(ctx context.Context, from cluster.ReplayOptions) (all replayedEvents, err error) {
	for g := 0; g < len(s.outboxes.Stores()); g++ {
		store := s.outboxes.Store(g)
		from.Added = g > 0
		r, err := cluster.Replay(ctx, from, model.EventGroupName(g), store)
		if err == nil {
			err = s.addOutboxes()
		}
		if err != nil {
			return all, err
		}
		all.index[g], all.servers = r.Index, append(all.servers, r.Servers...)
		if from.Added && store.AppliedIndex() == 0 {
			all.missing++
		}
	}
	return all, nil
}

// checkPeerAddress refuses what other nodes cannot dial.
func checkPeerAddress(addr string) error {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return fmt.Errorf("--peer-addr must be HOST:PORT: %w", err)
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if ip := net.ParseIP(host); err != nil || n == 0 || host == "" || ip != nil && ip.IsUnspecified() {
		return fmt.Errorf("--peer-addr %s is not an address that other nodes can dial", addr)
	}
	return nil
}

// holdFiles keeps a node from starting on the data directory, and refuses one that
// runs on it.
func holdFiles(dir string) (release func() error, err error) {
	var held []*os.File
	release = func() error {
		var errs []error
		for _, f := range held {
			errs = append(errs, f.Close())
		}
		return errors.Join(errs...)
	}
	for _, name := range []string{ConfigFile, OutboxFile} {
		f, err := os.OpenFile(filepath.Join(dir, name), os.O_RDWR, 0) //nolint:gosec // a file of the data directory
		if errors.Is(err, fs.ErrNotExist) && (exchange{dir: dir}).begun() {
			continue // its place is empty for the moment
		}
		if datafile.Lacking(err) != nil {
			return nil, errors.Join(WithRemedy(err, dir), release())
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("--data-dir %s is not the data directory of a node: %w", dir, err), release())
		}
		held = append(held, f)
		if free, err := boltfile.Lock(f, unix.LOCK_EX); !free {
			return nil, errors.Join(fmt.Errorf("--data-dir %s is in use: stop the node first", dir), err, release())
		}
	}
	return release, nil
}

// stateFiles are the files of the state machines, with what lies beside them, by
// their names in the data directory.
func stateFiles(dir string) (names []string, err error) {
	for _, pattern := range []string{ConfigFile + "*", OutboxFiles + "*"} {
		found, err := fs.Glob(os.DirFS(dir), pattern)
		if err != nil {
			return nil, err
		}
		for _, name := range found {
			err := fs.WalkDir(os.DirFS(dir), name, func(path string, d fs.DirEntry, err error) error {
				if err == nil && d.Type().IsRegular() && !strings.HasSuffix(path, ".restore") {
					names = append(names, path)
				}
				return err
			})
			if err != nil {
				return nil, err
			}
		}
	}
	return names, nil
}

// roomFor refuses to begin what would fill the disk: the state files are copied,
// and the configuration once more for the nodes that will join.
func roomFor(dir string, free int64) error {
	names, err := stateFiles(dir)
	if err != nil {
		return err
	}
	need := int64(recoverRoom)
	for _, name := range append(names, ConfigFile) {
		st, err := os.Stat(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		need += st.Size()
	}
	if free < need {
		return fmt.Errorf("%s has %s free and a recovery needs %s, because it works on copies: make room first", dir, config.Bytes(free>>20<<20), config.Bytes((need>>20+1)<<20))
	}
	return nil
}

// copyState copies a file that nobody changes, and syncs the copy.
func copyState(ctx context.Context, to, from string) (err error) {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	src, err := os.Open(from) //nolint:gosec // a file of the data directory
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, src.Close()) }()
	dst, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) //nolint:gosec // a file of the data directory
	if err != nil {
		return err
	}
	for err == nil { // by parts, which the kernel copies without this program
		if err = context.Cause(ctx); err == nil {
			_, err = io.CopyN(dst, src, copyPart)
		}
	}
	if errors.Is(err, io.EOF) {
		err = dst.Sync()
	}
	if err = errors.Join(err, dst.Close()); err != nil {
		return fmt.Errorf("copy %s: %w", from, err)
	}
	return nil
}

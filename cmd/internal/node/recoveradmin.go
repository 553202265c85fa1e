package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/model"
)

const (
	// adminRequestFile in the data directory asks the node for an admin key. Who
	// can write there has the disks of the node anyway; no port leads to it.
	adminRequestFile = "admin-key.request"
	// maxAdminRequest is how large it may be, in bytes.
	maxAdminRequest = 4 << 10
	// adminRequestCounts is how long a request may wait for its node. One that
	// comes back with an old copy of the directory makes no key.
	adminRequestCounts = time.Hour
	// adminRequestLook is how often a node looks for one.
	adminRequestLook = 2 * time.Second
	// RecoveredKeyLasts is how long a key counts that was made that way: long
	// enough to make a lasting one.
	RecoveredKeyLasts = 24 * time.Hour
)

// adminRequest is what the file holds. The key itself is nowhere.
type adminRequest struct {
	ID   string    `json:"id"`
	Hash []byte    `json:"hash"` // SHA-256
	At   time.Time `json:"at"`
}

// RequestAdminKey leaves a request for an admin key in the data directory of a
// node, which takes it up when it runs. It returns the key, which is stored
// nowhere, and a function that tells whether the node has answered. A request
// that waits there already is replaced.
func RequestAdminKey(dataDir string) (key string, answered func() bool, err error) {
	switch _, err := os.Stat(filepath.Join(dataDir, "config.db")); {
	case errors.Is(err, fs.ErrPermission):
		return "", nil, fmt.Errorf("--data-dir: %w; run this as root or as the user of the node", err)
	case err != nil:
		return "", nil, fmt.Errorf("--data-dir %s is not the data directory of a node: %w", dataDir, err)
	}
	key, id, hash := api.NewKey()
	b, err := json.Marshal(adminRequest{ID: id, Hash: hash, At: time.Now().UTC()})
	if err != nil {
		return "", nil, err
	}
	path := filepath.Join(dataDir, adminRequestFile)
	if err := writeAsOwner(path, b); err != nil {
		return "", nil, fmt.Errorf("--data-dir: %w; run this as root or as the user of the node", err)
	}
	return key, func() bool {
		r, err := readAdminRequest(path)
		return errors.Is(err, fs.ErrNotExist) || err == nil && r.ID != id
	}, nil
}

// writeAsOwner makes a file whole or not at all, for the owner of its folder
// alone.
func writeAsOwner(path string, b []byte) error {
	info, err := os.Stat(filepath.Dir(path))
	if err != nil {
		return err
	}
	return datafile.Replace(path, b, func(f *os.File) error {
		if st, ok := info.Sys().(*syscall.Stat_t); ok && int(st.Uid) != os.Geteuid() {
			return f.Chown(int(st.Uid), int(st.Gid))
		}
		return nil
	})
}

// readAdminRequest reads a request that nobody but the node's user or root can
// have written. The error wraps fs.ErrNotExist when there is none.
func readAdminRequest(path string) (r adminRequest, err error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0) //nolint:gosec // in the node's own directory
	if err != nil {
		return r, err
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return r, err
	}
	if !info.Mode().IsRegular() || datafile.CheckPrivate(path, info) != nil {
		return r, fmt.Errorf("it has mode %s, but must be a file that only its owner can access, and the node's group read", info.Mode())
	}
	if st, ok := info.Sys().(*syscall.Stat_t); ok && st.Uid != 0 && int(st.Uid) != os.Geteuid() {
		return r, fmt.Errorf("it belongs to user %d, not to the user of the node", st.Uid)
	}
	b, err := io.ReadAll(io.LimitReader(f, maxAdminRequest+1))
	if err != nil {
		return r, err
	}
	if len(b) > maxAdminRequest || json.Unmarshal(b, &r) != nil {
		return r, errors.New("it cannot be read")
	}
	return r, nil
}

// recovery takes requests for admin keys up.
type recovery struct {
	path   string
	nodeID string
	config interface {
		FeatureLevel() (uint64, error)
		Account(id string) (model.Account, error)
	}
	writer *fsm.Writer
	now    func() time.Time
	log    hclog.Logger
}

// run looks until ctx ends.
func (r *recovery) run(ctx context.Context) error {
	tick := time.NewTicker(adminRequestLook)
	defer tick.Stop()
	told := ""
	for {
		said := ""
		if err := r.look(ctx); err != nil && ctx.Err() == nil {
			said = err.Error()
		}
		if said != "" && said != told { // it is tried again every time
			r.log.Error("cannot create the admin key that was requested on this machine", "error", said)
		}
		told = said
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// look answers a waiting request, if any. One that cannot be answered stays
// until it expires.
func (r *recovery) look(ctx context.Context) error {
	req, err := readAdminRequest(r.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("the request %s is not used: %w", r.path, err)
	}
	if age := time.Since(req.At); age > adminRequestCounts || age < -adminRequestCounts {
		return errors.Join(fmt.Errorf("the request of %s expired after %s and is deleted", req.At.Format(time.RFC3339), adminRequestCounts), os.Remove(r.path))
	}
	by := model.Actor{Name: system.Name, From: "node " + r.nodeID, RequestID: "recover-admin"}
	a, err := r.config.Account(model.DefaultAccount)
	if err != nil {
		return err // the state is still on its way
	}
	if a.Disabled { // its keys would be of no use
		if _, err := r.writer.UpdateAccount(ctx, by, a.ID, model.AccountPatch{Disabled: model.Some(false)}); err != nil {
			return err
		}
	}
	level, err := r.config.FeatureLevel()
	if err != nil {
		return err
	}
	_, err = r.writer.CreateKey(ctx, by, model.Key{
		Account: a.ID, ID: req.ID, Hash: req.Hash, Scopes: model.ScopesAt(level), ExpiresAt: r.now().Add(RecoveredKeyLasts).UTC().Truncate(time.Millisecond),
		Name: fmt.Sprintf("recovered on node %s", r.nodeID),
	})
	if code := model.CodeOf(err); err != nil && code != model.CodeExists { // CodeExists: the answer of the last try was lost
		return err
	}
	r.log.Warn("created an admin key, requested by somebody with access to the data directory of this node", "key", req.ID, "expires_in", RecoveredKeyLasts.String())
	return os.Remove(r.path)
}

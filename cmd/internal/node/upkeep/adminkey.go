package upkeep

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
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// requestFile in the data directory asks the node for an admin key. Whoever can write
	// there has the node's disks anyway, and no port gives access to it.
	requestFile = "admin-key.request"
	// maxRequestBytes bounds its size.
	maxRequestBytes = 4 << 10
	// requestLifetime is how long a request is valid, so that one which comes back with
	// an old copy of the directory creates no key.
	requestLifetime = time.Hour
	// pollInterval is how often a node checks for a request.
	pollInterval = 2 * time.Second
	// keyLifetime is how long the key is valid: long enough to create a permanent one.
	keyLifetime = 24 * time.Hour
)

// request is the content of the file, which does not include the key itself.
type request struct {
	ID   string    `json:"id"`
	Hash []byte    `json:"hash"` // SHA-256
	At   time.Time `json:"at"`
}

// RequestAdminKey leaves a request for an admin key in the data directory of a node, replacing any
// pending one. It returns the key, which is stored nowhere, and a function that reports
// whether the node has processed the request.
func RequestAdminKey(dataDir string) (key string, done func() bool, err error) {
	switch _, err := os.Stat(filepath.Join(dataDir, datadir.ConfigFile)); {
	case errors.Is(err, fs.ErrPermission):
		return "", nil, fmt.Errorf("--data-dir: %w; run this as root or as the node's user", err)
	case err != nil:
		return "", nil, fmt.Errorf("--data-dir %s is not the data directory of a node: %w", dataDir, err)
	}
	key, id, hash := api.NewKey()
	b, err := json.Marshal(request{ID: id, Hash: hash, At: time.Now().UTC()})
	if err != nil {
		return "", nil, err
	}
	path := filepath.Join(dataDir, requestFile)
	if err := writeAsOwner(path, b); err != nil {
		return "", nil, fmt.Errorf("--data-dir: %w; run this as root or as the node's user", err)
	}
	return key, func() bool {
		r, err := readRequest(path)
		return errors.Is(err, fs.ErrNotExist) || err == nil && r.ID != id
	}, nil
}

// writeAsOwner writes a file atomically, accessible only to the owner of its directory.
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

// readRequest reads a request that nobody but the node's user or root can
// have written. The error wraps fs.ErrNotExist when there is none.
func readRequest(path string) (r request, err error) {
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
		return r, fmt.Errorf("it has mode %s, but must be a regular file that only its owner can access; the node's group may have read access", info.Mode())
	}
	if st, ok := info.Sys().(*syscall.Stat_t); ok && st.Uid != 0 && int(st.Uid) != os.Geteuid() {
		return r, fmt.Errorf("it belongs to user %d, not to the node's user", st.Uid)
	}
	b, err := io.ReadAll(io.LimitReader(f, maxRequestBytes+1))
	if err != nil {
		return r, err
	}
	if len(b) > maxRequestBytes || json.Unmarshal(b, &r) != nil {
		return r, errors.New("it cannot be read")
	}
	return r, nil
}

// AdminKeyRequests recovers admin access: it creates a temporary admin key for anyone who can write
// a request to the data directory.
type AdminKeyRequests struct {
	DataDir, NodeID string
	Store           *fsm.Store
	Writer          *fsm.Writer
	Now             func() time.Time
	Logger          hclog.Logger
}

// Run polls until ctx ends. A request that fails is retried at every poll, and logged once.
func (w AdminKeyRequests) Run(ctx context.Context) error {
	logged := ""
	return job.Every(ctx, pollInterval, func() error {
		problem := ""
		if err := w.poll(ctx); err != nil && ctx.Err() == nil {
			problem = err.Error()
		}
		if problem != "" && problem != logged {
			w.Logger.Error("cannot create the admin key that was requested on this machine", "error", problem)
		}
		logged = problem
		return nil
	})
}

// poll processes the pending request, if any. One that fails stays until it expires.
func (w AdminKeyRequests) poll(ctx context.Context) error {
	path := filepath.Join(w.DataDir, requestFile)
	req, err := readRequest(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("the request %s is ignored: %w", path, err)
	}
	if age := time.Since(req.At); age > requestLifetime || age < -requestLifetime {
		return errors.Join(fmt.Errorf("the request of %s expired after %s and was deleted", req.At.Format(time.RFC3339), requestLifetime), os.Remove(path))
	}
	by := model.Actor{Name: job.System.Name, From: "node " + w.NodeID, RequestID: "recover-admin"}
	a, err := w.Store.Account(model.DefaultAccount)
	if err != nil {
		return err // the state has not been replicated yet
	}
	if a.Disabled { // its keys would be of no use
		if _, err := w.Writer.UpdateAccount(ctx, by, a.ID, model.AccountPatch{Disabled: model.Some(false)}); err != nil {
			return err
		}
	}
	_, err = w.Writer.CreateKey(ctx, by, model.Key{
		Account: a.ID, ID: req.ID, Hash: req.Hash, Scopes: model.AllScopes(), ExpiresAt: w.Now().Add(keyLifetime).UTC().Truncate(time.Millisecond),
		Name: fmt.Sprintf("recovered on node %s", w.NodeID),
	})
	if code := model.CodeOf(err); err != nil && code != model.CodeExists { // CodeExists: the response to the last try was lost
		return err
	}
	w.Logger.Warn("created an admin key, requested by someone with access to the data directory of this node", "key", req.ID, "expires_in", keyLifetime.String())
	return os.Remove(path)
}

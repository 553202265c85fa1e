package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const (
	backupPath = "/cluster/1/backup"
	// backupTime is how long a backup may take, from its first byte to its last.
	backupTime = 10 * time.Minute
	typeBackup = "application/octet-stream"
)

// backupHandler serves backups.
type backupHandler struct {
	backups  rest.Backup
	now      func() time.Time
	maxBytes int64
	log      hclog.Logger
	running  sync.Mutex // held while a backup is made
}

func (h *backupHandler) routes() []rest.Route {
	return []rest.Route{{Method: http.MethodGet, Path: backupPath, Scope: model.ScopeAdminCluster, Linearize: true, Handle: h.backUp}}
}

// eventsBackupScopes are what a backup with events needs beside the scope of its route.
var eventsBackupScopes = []model.Scope{model.ScopeEventsRead, model.ScopeAdminAccounts}

// withEvents refuses callers that may not read the events of all accounts.
func (h *backupHandler) withEvents(r *rest.Request) (func(context.Context, io.Writer) (uint64, error), error) {
	for _, need := range eventsBackupScopes {
		if !need.Allows(r.Caller.Scopes) {
			return nil, model.Errorf(model.CodeForbidden, "a backup has the events of all accounts, which requires the scopes events:read and admin:accounts: grant them, or leave them out with events=false (--events=false)")
		}
	}
	current := func(context.Context) error { return r.CatchUp() }
	if r.Query.Get("consistency") == "stale" {
		current = func(context.Context) error { return nil }
	}
	return func(ctx context.Context, w io.Writer) (uint64, error) {
		return h.backups.BackupEvents(ctx, current, w)
	}, nil
}

var errBackupSize = errors.New("the backup is larger than the limit")

// backUp sends a backup as a file, one at a time. An error before its first
// byte is an answer; later the connection is broken off, so that the client
// learns that the file is not whole.
func (h *backupHandler) backUp(r *rest.Request) error {
	p := r.StrictQuery()
	p.Knows("consistency", "events")
	if err := p.Err(); err != nil {
		return err
	}
	events, err := r.FlagParam("events")
	if err != nil {
		return err
	}
	write := h.backups.Backup
	var need []model.Scope
	if events || !r.Query.Has("events") {
		need = eventsBackupScopes
		if write, err = h.withEvents(r); err != nil {
			return err
		}
	}
	if !h.running.TryLock() {
		e := model.Errorf(model.CodeLimit, "this node is already making a backup: try again when it is finished")
		e.RetryAfter = 10
		return e
	}
	defer h.running.Unlock()
	ctx, cancel := context.WithTimeoutCause(r.Context(), backupTime, fmt.Errorf("the backup exceeded the time limit of %s", backupTime))
	defer cancel()
	// Not before each part: the writer may hold a transaction of the store that the check reads.
	ctx, stop := r.WhileAllowed(ctx, need...)
	defer stop()
	w := &backupWriter{Stream: rest.NewStream(r), now: h.now, ended: func() error { return context.Cause(ctx) }, left: h.maxBytes}
	defer w.End()
	index, err := write(ctx, w)
	if err == nil {
		h.log.Info("a backup was made", "requestId", r.ID, "index", index, "bytes", h.maxBytes-w.left)
		return nil
	}
	if !w.begun {
		return err
	}
	if r.Context().Err() == nil {
		h.log.Error("a backup was aborted", "requestId", r.ID, "error", err)
	}
	panic(http.ErrAbortHandler)
}

// backupWriter sends the head before the first byte, and no more than left.
type backupWriter struct {
	rest.Stream

	ended func() error // why nothing more may be sent
	now   func() time.Time
	left  int64
	begun bool
}

// Write gives the client StreamPatience for every part.
func (w *backupWriter) Write(b []byte) (int, error) {
	if err := w.ended(); err != nil {
		return 0, err
	}
	if w.left -= int64(len(b)); w.left < 0 {
		return 0, errBackupSize
	}
	if !w.begun {
		w.begun = true
		h := w.Request.Header()
		h.Set("Content-Type", typeBackup)
		h.Set("Content-Disposition", `attachment; filename="belfry-`+w.now().UTC().Format("20060102T150405Z")+`.backup"`)
		w.Request.Response.WriteHeader(http.StatusOK)
	}
	if w.Request.HTTP.Method == http.MethodHead {
		return len(b), nil
	}
	_, _ = w.Buf.Write(b) // a bytes.Buffer never fails
	return len(b), w.Flush()
}

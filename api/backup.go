package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"example.com/belfry/fsm/model"
)

const (
	backupPath = "/cluster/1/backup"
	// backupTime is how long a backup may take, from its first byte to its last.
	backupTime = 10 * time.Minute
	// defaultBackupBytes is how large one may be.
	defaultBackupBytes = 16 << 30
	typeBackup         = "application/octet-stream"
)

// Backup writes the configuration as of one index, with secrets as they are
// stored, sealed. An error ends it wherever it is; what was written then is
// recognisable as incomplete when it is restored.
type Backup interface {
	Backup(ctx context.Context, w io.Writer) (index uint64, err error)
}

// EventsBackup writes a backup with the pending events, dead letters and
// event ids too. It calls current when it has them, before the configuration: that
// returns when the node has all of it that was acknowledged.
type EventsBackup interface {
	BackupEvents(ctx context.Context, current func(context.Context) error, w io.Writer) (index uint64, err error)
}

func (s *Server) backupRoutes() []route {
	return []route{{method: http.MethodGet, path: backupPath, scope: model.ScopeAdminCluster, read: true, handle: s.backUp}}
}

// eventsBackupScopes are what a backup with events needs beside the scope of its route.
var eventsBackupScopes = []model.Scope{model.ScopeEventsRead, model.ScopeAdminAccounts}

// withEvents refuses callers that may not read the events of all accounts.
func (s *Server) withEvents(r *request) (func(context.Context, io.Writer) (uint64, error), error) {
	for _, need := range eventsBackupScopes {
		if !need.Allows(r.caller.scopes) {
			return nil, model.Errorf(model.CodeForbidden, "events=true requires the scope %s, because the backup then contains the events of all accounts", need)
		}
	}
	if s.o.EventsBackup == nil {
		return nil, model.Errorf(model.CodeUnavailable, "this node cannot back up events yet: try again later")
	}
	current := func(context.Context) error { return r.catchUp() }
	if r.query.Get("consistency") == "stale" {
		current = func(context.Context) error { return nil }
	}
	return func(ctx context.Context, w io.Writer) (uint64, error) {
		return s.o.EventsBackup.BackupEvents(ctx, current, w)
	}, nil
}

var errBackupSize = errors.New("the backup is larger than the limit")

// backUp sends a backup as a file, one at a time. An error before its first
// byte is an answer; later the connection is broken off, so that the client
// learns that the file is not whole.
func (s *Server) backUp(r *request) error {
	if s.o.Backup == nil {
		return model.Errorf(model.CodeUnavailable, "this node cannot make backups yet: try again later")
	}
	p := r.strictQuery()
	p.knows("consistency", "events")
	if err := p.err(); err != nil {
		return err
	}
	events, err := r.flagParam("events")
	if err != nil {
		return err
	}
	write := s.o.Backup.Backup
	var need []model.Scope
	if events {
		need = eventsBackupScopes
		if write, err = s.withEvents(r); err != nil {
			return err
		}
	}
	if !s.backingUp.TryLock() {
		e := model.Errorf(model.CodeLimit, "this node is already making a backup: try again when it is finished")
		e.RetryAfter = 10
		return e
	}
	defer s.backingUp.Unlock()
	ctx, cancel := context.WithTimeoutCause(r.ctx(), backupTime, fmt.Errorf("a backup takes up to %s", backupTime))
	defer cancel()
	// Not before each part: the writer may hold a transaction of the store that the check reads.
	ctx, stop := r.whileAllowed(ctx, need...)
	defer stop()
	w := &backupWriter{stream: newStream(r), ended: func() error { return context.Cause(ctx) }, left: s.o.Limits.BackupBytes}
	defer w.end()
	index, err := write(ctx, w)
	if err == nil {
		s.log.Info("a backup was made", "requestId", r.id, "index", index, "bytes", s.o.Limits.BackupBytes-w.left)
		return nil
	}
	if !w.begun {
		return err
	}
	if r.ctx().Err() == nil {
		s.log.Error("a backup was aborted", "requestId", r.id, "error", err)
	}
	panic(http.ErrAbortHandler)
}

// backupWriter sends the head before the first byte, and no more than left.
type backupWriter struct {
	stream

	ended func() error // why nothing more may be sent
	left  int64
	begun bool
}

// Write gives the client streamPatience for every part.
func (w *backupWriter) Write(b []byte) (int, error) {
	if err := w.ended(); err != nil {
		return 0, err
	}
	if w.left -= int64(len(b)); w.left < 0 {
		return 0, errBackupSize
	}
	if !w.begun {
		w.begun = true
		h := w.r.header()
		h.Set("Content-Type", typeBackup)
		h.Set("Content-Disposition", `attachment; filename="belfry-`+w.r.s.o.Now().UTC().Format("20060102T150405Z")+`.backup"`)
		w.r.w.WriteHeader(http.StatusOK)
	}
	if w.r.http.Method == http.MethodHead {
		return len(b), nil
	}
	_, _ = w.buf.Write(b) // a bytes.Buffer never fails
	return len(b), w.flush()
}

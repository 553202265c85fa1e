package rest

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// ActionView is what the audit log calls it when a caller opens another account.
	ActionView = "account.view"
	// viewPause is the least time between two records by one node of the same caller
	// in the same account. An open page asks every few seconds, and would push all
	// changes out of the log.
	viewPause = time.Hour
	// viewPatience is how long a request waits for its record, and the pause between
	// later tries.
	viewPatience = 2 * time.Second
	// maxWaitingViews is how many records may wait for a quorum on a node.
	maxWaitingViews = 1000
	// MaxWaitingSignIns is the same for sign-ins. They have a limit of their own, so that
	// customers cannot take the room that support needs.
	MaxWaitingSignIns = 1000
)

// view says that a caller opened an account that is not their own, or signed in to their own.
type view struct {
	by                      model.Actor
	account, action, object string
	at                      time.Time
}

// viewer is a caller in an account. created tells it from a deleted one with the same id.
type viewer struct {
	actor, account string
	created        uint64
}

// AccessAudit writes audit records of what callers do in other accounts. It remembers who was
// recorded lately, and queues the records that cannot be written yet.
type AccessAudit struct {
	reader ConfigReader
	audit  ConfigWriter
	now    func() time.Time
	log    hclog.Logger

	recent model.Seldom[viewer]
	wake   chan struct{} // has an element when something waits

	mu      sync.Mutex
	waiting []view // oldest first
	signIns int    // how many of them are sign-ins
}

func newAccessAudit(o Options, log hclog.Logger) *AccessAudit {
	return &AccessAudit{reader: o.Reader, audit: o.Writer, now: o.Now, log: log, recent: model.Seldom[viewer]{Pause: viewPause}, wake: make(chan struct{}, 1)}
}

// next returns the oldest view that waits, and how many do.
func (vs *AccessAudit) next() (oldest view, waiting int) {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	if len(vs.waiting) == 0 {
		return view{}, 0
	}
	return vs.waiting[0], len(vs.waiting)
}

// full reports whether no more views of other accounts may wait.
func (vs *AccessAudit) full() bool {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	return len(vs.waiting)-vs.signIns >= maxWaitingViews
}

// push queues v, unless it is a sign-in for which there is no room.
func (vs *AccessAudit) push(v view) (queued bool) {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	if v.action != ActionView {
		if vs.signIns == MaxWaitingSignIns {
			return false
		}
		vs.signIns++
	}
	vs.waiting = append(vs.waiting, v)
	job.Offer(vs.wake, struct{}{})
	return true
}

func (vs *AccessAudit) pop() {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	if vs.waiting[0].action != ActionView {
		vs.signIns--
	}
	vs.waiting = vs.waiting[1:]
}

// recordSignIn writes the record of a sign-in, or else logs and queues it. A sign-in needs no quorum.
func (vs *AccessAudit) recordSignIn(ctx context.Context, v view) {
	if _, waiting := vs.next(); waiting == 0 && vs.record(ctx, v) == nil {
		return
	}
	queued := vs.push(v)
	vs.log.Warn("a sign-in cannot be written to the audit log now", "account", v.account, "actor", v.by.Name, "from", v.by.From, "requestId", v.by.RequestID, "queued", queued)
}

// RecordView records that the caller looks into an account, unless it is their own.
// Support is needed most when there is no quorum, so the request goes on then.
//
// INV api-view-audited: whoever opens another account is named in its audit log, or in
// the node's log until that can be written.
func (vs *AccessAudit) RecordView(r *Request, account string) error {
	if account == r.Caller.OwnAccount() {
		return nil
	}
	v := view{by: r.Caller.Actor, account: account, action: ActionView, object: account, at: vs.now()}
	_, waiting := vs.next()
	if vs.full() {
		return &model.Error{Code: model.CodeUnavailable, Message: "other accounts cannot be opened until this node can write the audit log: try again later", RetryAfter: 1}
	}
	a, _ := vs.reader.Account(account) // a search may find what this node does not know yet
	if _, due := vs.recent.Turn(viewer{v.by.Name, account, a.CreatedIndex}, 1, v.at); !due {
		return nil
	}
	if waiting > 0 || vs.record(r.Context(), v) != nil {
		vs.log.Warn("another account was opened; this will be recorded as soon as its audit log can be written", "account", account, "actor", v.by.Name, "requestId", r.ID)
		vs.push(v)
	}
	return nil
}

func (vs *AccessAudit) record(ctx context.Context, v view) error {
	ctx, cancel := context.WithTimeout(ctx, viewPatience)
	defer cancel()
	return vs.audit.AuditReplay(ctx, v.by, v.account, v.action, v.object)
}

// Run writes the queued records as soon as the audit log can be written. It returns when ctx ends.
func (vs *AccessAudit) Run(ctx context.Context) error {
	for {
		var again <-chan time.Time
		if vs.finish(ctx) {
			again = time.After(viewPatience)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-vs.wake:
		case <-again:
		}
	}
}

// finish records them in order and reports whether some are left.
func (vs *AccessAudit) finish(ctx context.Context) (left bool) {
	for v, n := vs.next(); n > 0; v, n = vs.next() {
		// The record itself is dated when it is written.
		v.object += " at " + v.at.UTC().Format(time.RFC3339)
		err := vs.record(ctx, v)
		if model.CodeOf(err) == model.CodeUnauthorized { // nothing is written in the name of somebody who was removed meanwhile
			v.object, v.by.Name = v.object+" by "+v.by.Name, model.SystemActor
			err = vs.record(ctx, v)
		}
		if err != nil && model.CodeOf(err) != model.CodeNotFound { // else the account was deleted
			return true
		}
		vs.pop()
	}
	return false
}

// RecordInOtherAccount records what the caller is about to do in another account; an
// account's own replays say themselves who began them.
//
// INV api-replay-audited: nothing of another account is sent again before its audit log says by
// whom.
func (vs *AccessAudit) RecordInOtherAccount(ctx context.Context, r *Request, account, action, id string) error {
	if account == r.Caller.OwnAccount() {
		return nil
	}
	return vs.Record(ctx, r, account, action, id)
}

// Record records what the caller is about to do in any account.
func (vs *AccessAudit) Record(ctx context.Context, r *Request, account, action, id string) error {
	return vs.audit.AuditReplay(ctx, r.Caller.Actor, account, action, id)
}

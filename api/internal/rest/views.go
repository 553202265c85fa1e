package rest

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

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
)

// view says that a caller opened an account that is not their own.
type view struct {
	by      model.Actor
	account string
	at      time.Time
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
	audit  ReplayAudit // nil: other accounts cannot be opened
	now    func() time.Time
	log    hclog.Logger

	recent model.Seldom[viewer]
	wake   chan struct{} // has an element when something waits

	mu      sync.Mutex
	waiting []view // oldest first
}

func newAccessAudit(o Options, log hclog.Logger) *AccessAudit {
	return &AccessAudit{reader: o.Reader, audit: o.ReplayAudit, now: o.Now, log: log, recent: model.Seldom[viewer]{Pause: viewPause}, wake: make(chan struct{}, 1)}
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

func (vs *AccessAudit) push(v view) {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	vs.waiting = append(vs.waiting, v)
	select {
	case vs.wake <- struct{}{}:
	default:
	}
}

func (vs *AccessAudit) pop() {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	vs.waiting = vs.waiting[1:]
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
	v := view{r.Caller.Actor, account, vs.now()}
	_, waiting := vs.next()
	if vs.audit == nil || waiting >= maxWaitingViews {
		return &model.Error{Code: model.CodeUnavailable, Message: "other accounts cannot be opened until this node can write the audit log: try again later", RetryAfter: 1}
	}
	a, _ := vs.reader.Account(account) // a search may find what this node does not know yet
	if _, due := vs.recent.Turn(viewer{v.by.Name, account, a.CreatedIndex}, 1, v.at); !due {
		return nil
	}
	if waiting > 0 || vs.record(r.Context(), v, account) != nil {
		vs.log.Warn("another account was opened; this will be recorded as soon as its audit log can be written", "account", account, "actor", v.by.Name, "requestId", r.ID)
		vs.push(v)
	}
	return nil
}

func (vs *AccessAudit) record(ctx context.Context, v view, object string) error {
	ctx, cancel := context.WithTimeout(ctx, viewPatience)
	defer cancel()
	return vs.audit.AuditReplay(ctx, v.by, v.account, ActionView, object)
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
		err := vs.record(ctx, v, v.account+" at "+v.at.UTC().Format(time.RFC3339))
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
	if vs.audit == nil {
		return model.Errorf(model.CodeUnavailable, "this node cannot write the audit log yet: try again later")
	}
	return vs.audit.AuditReplay(ctx, r.Caller.Actor, account, action, id)
}

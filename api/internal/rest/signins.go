package rest

import (
	"cmp"
	"strings"
	"time"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/fsm/model"
)

// The paces are per node. A program may sign in for every request, and would push all changes out of
// the audit log.
const (
	// SessionRecords is how many sessions of one user from one network are recorded per SessionWindow.
	SessionRecords = 10
	// SessionWindow is the period of SessionRecords.
	SessionWindow = 10 * time.Minute
	// ProgramPause is the least time between two records of the same credentials from one network,
	// for Basic authentication and OAuth 2.0 tokens.
	ProgramPause = time.Hour
	// FailurePause is the least time between two lines in the log about failures of one user.
	FailurePause = time.Minute
)

// SignIns records who signs in: successes in the audit log of their account, failures in the node's log.
//
// INV api-sign-ins-recorded: within the paces, every sign-in and every failure of an existing user is
// recorded by name.
type SignIns struct {
	audit              *AccessAudit
	sessions, programs *fairshare.Buckets
	failures           model.Seldom[string]
	now                func() time.Time
	log                *RefusalLog
}

func newSignIns(o Options, audit *AccessAudit, log *RefusalLog) *SignIns {
	pace := func(records int, window time.Duration) *fairshare.Buckets {
		return fairshare.NewBuckets(fairshare.BucketOptions{Quota: records, Seconds: int(window.Seconds()), Size: maxRateBuckets, Now: o.Now})
	}
	return &SignIns{
		audit: audit, sessions: pace(SessionRecords, SessionWindow), programs: pace(1, ProgramPause),
		failures: model.Seldom[string]{Pause: FailurePause}, now: o.Now, log: log,
	}
}

// Session records that u has opened a session.
func (s *SignIns) Session(r *Request, u model.User) { s.record(r, UserCaller(u), s.sessions) }

// Token records that k was exchanged for a token, which is also how a key signs in to the console.
func (s *SignIns) Token(r *Request, k model.Key) { s.record(r, keyCaller(k), s.programs) }

func (s *SignIns) record(r *Request, c Caller, pace *fairshare.Buckets) {
	if pace.Take(fairshare.Network(r.Caller.Remote).String()+" "+c.Actor.Name) > 0 {
		return
	}
	kind, name, _ := strings.Cut(c.Actor.Name, ":")
	by := model.Actor{Name: c.Actor.Name, From: RemoteText(r.Caller.Remote), RequestID: r.ID}
	s.audit.recordSignIn(r.Context(), view{by: by, account: c.Account, action: kind + ".signin", object: name, at: s.now()})
}

// Failed logs why u could not sign in. Failures of the zero user, who is not known, are paced by the
// part of the reason before its first colon, which must be a fixed text.
func (s *SignIns) Failed(r *Request, u model.User, reason string) {
	step, _, _ := strings.Cut(reason, ":")
	leftOut, due := s.failures.Turn(cmp.Or(u.Username, ":"+step), 1, s.now())
	if !due {
		return
	}
	fields := []any{"reason", reason, "from", RemoteText(r.Caller.Remote), "requestId", r.ID, "unloggedFailures", leftOut}
	if u.Username != "" {
		fields = append(fields, "user", u.Username, "account", u.Account)
	}
	if u.DisplayName != "" {
		fields = append(fields, "displayName", u.DisplayName)
	}
	s.log.Warn("a sign-in failed", fields...)
}

// passwordFailed logs the failure if the user exists. Other names stay out of the log: they are often
// passwords in the wrong field.
func (a *Authenticator) passwordFailed(r *Request, username, reason string) {
	u, err := a.reader.User(username)
	switch {
	case err != nil:
		return
	case u.Disabled:
		reason = "the user is disabled"
	case a.accountEnabled(u.Account) != nil:
		reason = "the account is disabled"
	case !a.TakesPassword(u):
		reason = "the user must sign in through the identity provider"
	}
	a.SignIns.Failed(r, u, reason)
}

package rest

import (
	"context"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/fsm/model"
)

// What the tests in package rest_test need of the inside.

const (
	CodeMethod       = codeMethod
	ExportTime       = exportTime
	ExportTurn       = exportTurn
	LookTimeout      = lookTimeout
	MaxIfMatch       = maxIfMatch
	MaxRequestID     = maxRequestID
	MaxWaitingViews  = maxWaitingViews
	MaxWalk          = maxWalk
	MaxWarningBytes  = maxWarningBytes
	MaxWarningLength = maxWarningLength
	NodeLooks        = nodeLooks
	PreflightAge     = preflightAge
	SignOutPause     = signOutPause
	ViewPause        = viewPause
)

var (
	ETagOf         = etagOf
	ExposedHeaders = exposedHeaders
	HeaderText     = headerText
	JSONMedia      = jsonMedia
	Meanings       = meanings
)

type AccountName = accountName

func (r *Request) AccountNames() []AccountName { return r.accountNames() }

func (s *Router) SetBodies(b *fairshare.Bytes) { s.bodies = b }

func (a *Authenticator) Logins() *fairshare.Logins { return a.logins }

func (l *RateLimits) Certificates() *fairshare.Buckets { return l.certificates }

func (ex *Exporter) SetSlots(each, all int) {
	ex.slots = fairshare.NewSlots("export", exportRemedy, each, all)
}

func (ex *Exporter) Turns() *model.Turns { return ex.turns }

func (s *SignOuts) Waiting() int { return len(s.all()) }

// Forget makes each caller's next look the first.
func (vs *AccessAudit) Forget() { vs.recent = model.Seldom[viewer]{Pause: viewPause} }

func (vs *AccessAudit) Queue(account string) { vs.push(view{account: account, action: ActionView}) }

func (vs *AccessAudit) QueueSignIn() { vs.push(view{action: "user.signin"}) }

func (vs *AccessAudit) Finish(ctx context.Context) (left bool) { return vs.finish(ctx) }

package api

import (
	"context"

	"example.com/belfry/api/internal/fairshare"
	"example.com/belfry/api/internal/ratelimit"
	"example.com/belfry/fsm/model"
)

func (s *router) SetBodies(b *fairshare.Bytes) { s.bodies = b }

func (a *authenticator) Logins() *ratelimit.Logins { return a.logins }

func (l *rateLimits) Certificates() *ratelimit.Buckets { return l.certificates }

func (ex *exporter) SetSlots(each, all int) {
	ex.slots = fairshare.NewSlots("export", exportRemedy, each, all)
}

func (ex *exporter) Turns() *model.Turns { return ex.turns }

func (s *signOuts) Waiting() []signOut { return s.all() }

// Forget makes each caller's next look the first.
func (vs *views) Forget() { vs.recent = model.Seldom[viewer]{Pause: viewPause} }

func (vs *views) Queue(account string) { vs.push(view{account: account}) }

func (vs *views) Finish(ctx context.Context) (left bool) { return vs.finish(ctx) }

package subscriptions

import (
	"context"
	"fmt"
	"time"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// maxDropCountTime bounds the count of pending deliveries before a single deletion.
const maxDropCountTime = 250 * time.Millisecond

// warner adds the warnings about dropped deliveries and client certificates to those of a review.
type warner struct {
	*rest.Reviewer
	drops rest.Drops
}

// warnOfDrops counts the pending deliveries of a subscription or profile that is about to be deleted.
func (w *warner) warnOfDrops(r *rest.Request, subject string, object any) {
	ctx, cancel := context.WithTimeout(r.Context(), maxDropCountTime)
	defer cancel()
	effect := "its pending deliveries are dropped"
	if _, is := object.(model.Subscription); is {
		effect = "the pending deliveries that no other subscription of its profile matches become dead letters"
	}
	switch each, all := w.drops.Drops(ctx, r.Caller.Account, []model.ObjectOutcome{{Before: object}}); {
	case !all:
		r.Warn(fmt.Sprintf("%s: %s (%d or more)", subject, effect, each[0]))
	case each[0] > 0:
		r.Warn(fmt.Sprintf("%s: %s (%d)", subject, effect, each[0]))
	}
}

func (w *warner) warnOfUse(r *rest.Request, p model.Profile, c model.Certificate) {
	if problem := p.CertificateProblem(c, w.Now()); problem != "" {
		r.WarnOfProfile(p.ID, problem.Text(c.ID))
	}
}

// certificateProblem says why a stored profile cannot deliver with its client certificate. One that
// cannot be read was deleted after the profile was read, and is no reason for a warning.
func (w *warner) certificateProblem(p model.Profile) model.CertificateProblem {
	if p.CertificateID == "" {
		return ""
	}
	c, err := w.Config.Certificate(p.Account, p.CertificateID)
	if err != nil {
		return ""
	}
	return p.CertificateProblem(c, w.Now())
}

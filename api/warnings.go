package api

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"example.com/belfry/api/internal/advice"
	"example.com/belfry/fsm/model"
)

const (
	// headerWarning names a setting that is valid, and probably not what was meant. It is a
	// header so that the bodies of the contract stay as they are.
	headerWarning = "Belfry-Warning"
	// maxWarnings is how many an answer has before one that says that there are more.
	maxWarnings  = 10
	moreWarnings = "there are more warnings: correct these and repeat the request"
	// maxWarningBytes bounds all of them together, and maxWarningLength each one. By default,
	// nginx turns a response with more than 4 KiB of headers into a 502.
	maxWarningBytes, maxWarningLength = 2500, 1000
	// maxReviewTime bounds the search for warnings.
	maxReviewTime = 2 * time.Second
)

// maxDropCountTime bounds the count of pending deliveries before a single deletion.
const maxDropCountTime = 250 * time.Millisecond

// reviewer gives responses the warnings that the console shows.
type reviewer struct {
	config advice.Config
	level  featureLevel
	now    func() time.Time
}

// warner adds the warnings about dropped deliveries and client certificates to those of a review.
type warner struct {
	*reviewer
	reader ConfigReader
	drops  Drops
	now    func() time.Time
}

// review warns of a stored object.
func (w *reviewer) review(r *request, entity model.Entity, channel, id string) {
	w.reviewChanges(r, nil, []advice.Ref{{Entity: entity, Channel: channel, ID: id}}, r.catalogue())
}

// reviewChanges warns of changes, which need not be stored yet, and of the named objects.
func (w *reviewer) reviewChanges(r *request, changes []model.ObjectOutcome, named []advice.Ref, catalogue *model.Catalogue) {
	if !model.ScopeSubscriptionsRead.Allows(r.caller.scopes) {
		return
	}
	ctx, cancel := context.WithTimeout(r.ctx(), maxReviewTime)
	defer cancel()
	v := advice.Review{Config: w.config, Account: r.caller.account, Catalogue: catalogue, Now: w.now(), KeepsMissed: !w.level.belowThree()}
	v.Warn = func(text string) {
		r.warn(text)
		if slices.Contains(r.header().Values(headerWarning), moreWarnings) {
			cancel()
		}
	}
	v.Run(ctx, changes, named)
}

// warnOfDrops counts the pending deliveries of a subscription or profile that is about to be deleted.
func (w *warner) warnOfDrops(r *request, subject string, object any) {
	if w.drops == nil {
		return
	}
	ctx, cancel := context.WithTimeout(r.ctx(), maxDropCountTime)
	defer cancel()
	switch each, all := w.drops.Drops(ctx, r.caller.account, []model.ObjectOutcome{{Before: object}}); {
	case !all:
		r.warn(fmt.Sprintf("%s: its pending deliveries are dropped (%d or more)", subject, each[0]))
	case each[0] > 0:
		r.warn(fmt.Sprintf("%s: its pending deliveries are dropped (%d)", subject, each[0]))
	}
}

func (w *warner) warnOfUse(r *request, p model.Profile, c model.Certificate) {
	if problem := p.CertificateProblem(c, w.now()); problem != "" {
		r.warnOfProfile(p.ID, problem.Text(c.ID))
	}
}

// certificateProblem says why a stored profile cannot deliver with its client certificate.
func (w *warner) certificateProblem(p model.Profile) model.CertificateProblem {
	if c, ok := w.certificateOf(p); ok {
		return p.CertificateProblem(c, w.now())
	}
	return ""
}

// certificateOf reads the client certificate of a profile. One that cannot be read was deleted
// after the profile was read, and is no reason for a warning.
func (w *warner) certificateOf(p model.Profile) (model.Certificate, bool) {
	if p.CertificateID == "" {
		return model.Certificate{}, false
	}
	c, err := w.reader.Certificate(p.Account, p.CertificateID)
	return c, err == nil
}

func (r *request) warnOfProfile(profileID, warning string) {
	if warning != "" && model.CheckID(profileID) == "" {
		r.warn("profile " + url.PathEscape(profileID) + ": " + warning)
	}
}

// warn adds a warning, once and unless it is empty.
func (r *request) warn(warning string) {
	warning = headerText(warning)
	switch have := r.header().Values(headerWarning); {
	case warning == "", slices.Contains(have, warning), slices.Contains(have, moreWarnings):
	case len(have) == maxWarnings, len(strings.Join(have, ""))+len(warning) > maxWarningBytes:
		r.header().Add(headerWarning, moreWarnings)
	default:
		r.header().Add(headerWarning, warning)
	}
}

// headerText escapes all but printable ASCII, and cuts the result to maxWarningLength.
func headerText(text string) string {
	var b []byte
	for _, c := range text {
		if ' ' <= c && c <= '~' {
			b = utf8.AppendRune(b, c)
		} else {
			b = append(b, strings.Trim(strconv.QuoteRuneToASCII(c), "'")...)
		}
	}
	if len(b) > maxWarningLength {
		return string(b[:maxWarningLength-len("...")]) + "..."
	}
	return string(b)
}

package api

import (
	"net/url"
	"slices"
	"time"

	"example.com/belfry/fsm/model"
)

const (
	// headerWarning names a setting that is valid, and probably not what was meant. It is a
	// header so that the bodies of the contract stay as they are.
	headerWarning = "Belfry-Warning"
	// maxWarnings is how many an answer has before one that says that there are more.
	maxWarnings  = 10
	moreWarnings = "there are more warnings: correct these and repeat the request"
)

// warnOfRegex warns of a responseRegex that takes failures for deliveries.
func (r *request) warnOfRegex(profileID, responseRegex string) {
	if len(r.header().Values(headerWarning)) <= maxWarnings { // the check takes time
		r.warnOfProfile(profileID, model.ResponseRegexWarning(responseRegex))
	}
}

// certificateWarner finds profiles that cannot deliver with their client certificate.
type certificateWarner struct {
	reader ConfigReader
	now    func() time.Time
}

// warnOfCertificate warns of a stored profile that cannot deliver with its client certificate.
func (w *certificateWarner) warnOfCertificate(r *request, profileID string) {
	if p, err := w.reader.Profile(r.caller.account, profileID); err == nil {
		if c, ok := w.certificateOf(p); ok {
			w.warnOfUse(r, p, c)
		}
	}
}

// warnOfCertificates is warnOfCertificate for the profiles of a configuration, which like their
// certificates need not be stored yet.
func (w *certificateWarner) warnOfCertificates(r *request, in []profileIn, outcomes []model.ObjectOutcome) {
	planned := map[string]model.Certificate{}
	for _, o := range outcomes {
		if c, ok := o.After.(model.Certificate); ok {
			planned[c.ID] = c
		}
	}
	for i := range in {
		x := &in[i]
		p := model.Profile{Account: r.caller.account, ID: x.ProfileID, Delivery: x.Delivery.Value, URL: trimmed(x.Webhook.Value.NotifyURL.Value), CertificateID: x.ClientCertificateID.Value}
		c, ok := planned[p.CertificateID]
		if !ok {
			c, ok = w.certificateOf(p)
		}
		if ok {
			w.warnOfUse(r, p, c)
		}
	}
}

func (w *certificateWarner) warnOfUse(r *request, p model.Profile, c model.Certificate) {
	if problem := p.CertificateProblem(c, w.now()); problem != "" {
		r.warnOfProfile(p.ID, problem.Text(c.ID))
	}
}

// certificateProblem says why a stored profile cannot deliver with its client certificate.
func (w *certificateWarner) certificateProblem(p model.Profile) model.CertificateProblem {
	if c, ok := w.certificateOf(p); ok {
		return p.CertificateProblem(c, w.now())
	}
	return ""
}

// certificateOf reads the client certificate of a profile. One that cannot be read was deleted
// after the profile was read, and is no reason for a warning.
func (w *certificateWarner) certificateOf(p model.Profile) (model.Certificate, bool) {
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

// warn adds a warning in ASCII, once.
func (r *request) warn(warning string) {
	switch have := r.header().Values(headerWarning); {
	case len(have) > maxWarnings, slices.Contains(have, warning):
	case len(have) == maxWarnings:
		r.header().Add(headerWarning, moreWarnings)
	default:
		r.header().Add(headerWarning, warning)
	}
}

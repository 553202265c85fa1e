package setup

import (
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// certificateTrouble explains why a profile's client certificate cannot work.
type certificateTrouble struct {
	Words, Text string
	// Renewable reports whether another certificate would solve the problem.
	Renewable bool
}

// troubleOfCertificate returns the problem with a profile's client certificate, or nil if there is none.
func troubleOfCertificate(p client.Profile) *certificateTrouble {
	t := &certificateTrouble{Words: "unusable", Text: format.Sentence(p.ClientCertificateProblem.Text(p.ClientCertificateID)) + ".", Renewable: true}
	switch p.ClientCertificateProblem {
	case "":
		return nil
	case model.ProblemExpired:
		t.Words = "expired"
	case model.ProblemNotYetValid:
		t.Words = "not yet valid"
	case model.ProblemHTTP:
		t.Words, t.Renewable = "requires HTTPS", false
	}
	return t
}

// calmUnused removes the warning colour from expiring and expired certificates that no profile
// uses. If their use cannot be determined, the colours stay.
func calmUnused(v *web.Visit, rows []certificateRow) {
	ends := func(r certificateRow) bool {
		return time.UnixMilli(r.ValidUntil).Sub(v.Now()) < health.ExpiringWithin-time.Second
	}
	if !slices.ContainsFunc(rows, ends) {
		return
	}
	used, err := health.ExpiringCertificates(v, client.Read{Stale: true})
	if err != nil || used.Paging.TotalResults > len(used.Results) {
		return
	}
	for i, r := range rows {
		if ends(r) && !slices.ContainsFunc(used.Results, func(c client.Certificate) bool { return c.CertificateID == r.CertificateID }) {
			rows[i] = r.calmed()
		}
	}
}

// calmed returns the row marked as unused, so that its expiry is not shown as a warning.
func (r certificateRow) calmed() certificateRow {
	r.Unused = true
	if r.Life.Tone != "ok" {
		r.Life.Tone = ""
	}
	return r
}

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

// certificateTrouble is what pages say of a profile whose client certificate cannot work.
type certificateTrouble struct {
	Words, Text string
	// Renewable: another certificate would help.
	Renewable bool
}

// troubleOfCertificate is nil for a profile whose certificate can work.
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

// calmUnused takes the warning colours off the certificates that end and that no profile uses.
// Where that is not known they stay.
func calmUnused(v *web.Visit, rows []certificateRow) {
	ends := func(r certificateRow) bool {
		return time.UnixMilli(r.ValidUntil).Sub(v.Now()) < health.ExpiringWithin-time.Second
	}
	if !slices.ContainsFunc(rows, ends) {
		return
	}
	used, err := health.EndingCertificates(v, client.Read{Stale: true})
	if err != nil || used.Paging.TotalResults > len(used.Results) {
		return
	}
	for i, r := range rows {
		if ends(r) && !slices.ContainsFunc(used.Results, func(c client.Certificate) bool { return c.CertificateID == r.CertificateID }) {
			rows[i] = r.calmed()
		}
	}
}

// calmed marks a certificate that no profile uses: its end is no reason for a warning.
func (r certificateRow) calmed() certificateRow {
	if r.Unused = true; r.Life.Tone != "ok" {
		r.Life.Tone = ""
	}
	return r
}

package console

import (
	"net/http"
	"regexp"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const (
	// fieldNewCertificate names a certificate that is uploaded already.
	fieldNewCertificate = "newCertificateId"
	// fieldAnyway has the ETag of a failed test, in spite of which the profiles are to be moved.
	fieldAnyway = "anyway"
	// renewalRows is how many tests a page lists, and renewalNames how many profiles of each.
	renewalRows  = 1_000
	renewalNames = 5
)

func renewalScreens() []screen {
	return []screen{{path: "/certificates/{id}/renew", file: "renewal.html", title: "Renew", scope: model.ScopeSubscriptionsManage, get: askRenewal, post: renewCertificate}}
}

// renewalView is the form that begins a renewal, or with New what came of it.
type renewalView struct {
	Form       *form
	Old        certificateRow
	Users      []client.Profile
	UsersTotal int
	UsersHref  string

	New *certificateRow
	// Warnings are those of the upload.
	Warnings string
	client.Renewal
}

// renewalRow is a test with the first of its profiles.
type renewalRow struct {
	client.RenewalConnection
	Words, Tone string
	More        int
}

// Rows are the tests, worst first.
func (r *renewalView) Rows() (rows []renewalRow) {
	for _, t := range r.Test.Tests[:min(len(r.Test.Tests), renewalRows)] {
		row := renewalRow{RenewalConnection: t, Words: "not tested", Tone: "warn", More: max(0, len(t.ProfileIDs)-renewalNames)}
		row.ProfileIDs = t.ProfileIDs[:len(t.ProfileIDs)-row.More]
		switch t.Result {
		case "SUCCESS":
			row.Words, row.Tone = "works", "ok"
		case "FAIL":
			row.Words, row.Tone = "failed", "bad"
		}
		rows = append(rows, row)
	}
	return rows
}

// Unlisted counts the tests that Rows leaves out.
func (r *renewalView) Unlisted() int { return max(0, len(r.Test.Tests)-renewalRows) }

// Doubtful counts the profiles whose test failed or was not made.
func (r *renewalView) Doubtful() (n int) {
	for _, t := range r.Test.Tests {
		if t.Result != "SUCCESS" {
			n += len(t.ProfileIDs)
		}
	}
	return n
}

func (v *visit) renewalPage(f *form) (*renewalView, error) {
	r := v.reading()
	c, err := v.api.Certificate(v.ctx(), v.param("id"), r.part(0, 0))
	if err != nil {
		return nil, err
	}
	users, err := r.profilesWith(client.ProfileFilter{ClientCertificateID: c.CertificateID})
	return &renewalView{
		Form: f, Old: certificateRow{Certificate: c, Life: v.lifeOf(c)},
		Users: users.first(usersShown), UsersTotal: users.Total, UsersHref: list("/profiles", "clientCertificateId", c.CertificateID),
	}, err
}

func (v *visit) renewalAnswer(a *answer, err error) (*answer, error) {
	if err != nil {
		return nil, err
	}
	id := v.param("id")
	return a.titled("Renew %s", id).under("Certificates", at("/certificates")).under(id, at("/certificates/{}", id)), nil
}

// idDate is the year or the date at the end of an id.
var idDate = regexp.MustCompile(`[-_.]20\d\d(-\d\d){0,2}$`)

func askRenewal(v *visit) (*answer, error) {
	f, old := v.blank(), v.param("id")
	id := idDate.ReplaceAllString(old, "") + v.c.now().UTC().Format("-2006-01-02")
	if id == old {
		id += "-2"
	}
	f.set("certificateId", id)
	view, err := v.renewalPage(f)
	return v.renewalAnswer(v.show(view), err)
}

// renewCertificate uploads the new certificate unless the form names one, tests it, and moves the
// profiles if all is well.
func renewCertificate(v *visit) (*answer, error) {
	f := v.form()
	view, err := v.renewalPage(f)
	if err != nil {
		return nil, err
	}
	id, uploaded := f.Text(fieldNewCertificate), false
	switch {
	case id == "":
		id = f.Text("certificateId")
		view.Warnings, err = v.createCertificate(f, id)
		uploaded = err == nil
	case v.sentCertificate(f):
		f.forget(fieldPasted, fieldPassphrase)
		err = model.Invalid(fieldNewCertificate, "must be empty when a new certificate is uploaded")
	case id == view.Old.CertificateID:
		err = model.Invalid(fieldNewCertificate, "must differ from the certificate being renewed")
	}
	var c client.Certificate
	if err == nil {
		c, err = v.api.Certificate(v.ctx(), id, client.Read{Stale: true})
	}
	switch {
	case uploaded: // whatever follows, the page has to say that it is there
		c.CertificateID = id
	case model.CodeOf(err) == model.CodeNotFound:
		err = model.Invalid(fieldNewCertificate, "no certificate found with this ID")
		fallthrough
	case err != nil:
		return v.renewalAnswer(v.invalid(view, f, err, append(slices.Clone(uploadFields), fieldNewCertificate)...))
	}
	view.New = &certificateRow{Certificate: c, Life: v.lifeOf(c)}
	if err := view.renew(v); err != nil {
		return v.renewalAnswer(v.invalid(view, f, err))
	}
	if view.Moved == nil {
		return v.renewalAnswer(v.show(view).with(http.StatusUnprocessableEntity), nil)
	}
	return v.renewalAnswer(v.show(view), nil)
}

// sentCertificate reports whether anything of an upload came with the form.
func (v *visit) sentCertificate(f *form) bool {
	return f.Text(fieldPasted) != "" || v.r.MultipartForm != nil && len(v.r.MultipartForm.File) > 0
}

// renew tests and moves. Who has seen a failed test may skip that, unless the webhooks have changed since.
func (r *renewalView) renew(v *visit) (err error) {
	oldID, newID := r.Old.CertificateID, r.New.CertificateID
	if tag := r.Form.Value(fieldAnyway); tag != "" {
		moved, err := v.api.MoveProfiles(client.IfMatch(v.ctx(), tag), oldID, newID)
		if err == nil {
			r.Moved = &moved
		}
		if model.CodeOf(err) != model.CodeChanged {
			return err
		}
		r.Warnings = "The profiles changed after the test, so the test was run again."
	}
	r.Renewal, err = v.api.Renew(v.ctx(), oldID, newID, nil)
	return err
}

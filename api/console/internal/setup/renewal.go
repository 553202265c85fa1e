package setup

import (
	"net/http"
	"regexp"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

const (
	// fieldNewCertificate holds the ID of a certificate that is already uploaded.
	fieldNewCertificate = "newCertificateId"
	// fieldAnyway holds the ETag of a failed test when the user moves the profiles despite it.
	fieldAnyway = "anyway"
	// renewalRows is how many tests a page lists, and renewalNames how many profiles of each.
	renewalRows  = 1_000
	renewalNames = 5
)

func renewalScreens() []web.Screen {
	return []web.Screen{{Path: "/certificates/{id}/renew", File: "renewal.html", Title: "Renew", Scope: model.ScopeSubscriptionsManage, Get: askRenewal, Post: renewCertificate}}
}

// renewalView is the form that starts a renewal or, if New is set, the renewal's result.
type renewalView struct {
	Form       *web.Form
	Old        certificateRow
	Users      []client.Profile
	UsersTotal int
	UsersHref  string

	New *certificateRow
	// Warnings has the warnings of the upload, or says that the test had to be repeated.
	Warnings string
	client.Renewal
}

// renewalRow is a connection test with the first of the profiles that it covers.
type renewalRow struct {
	client.RenewalConnection
	Words, Tone string
	More        int
}

// Rows returns the first renewalRows tests, worst first.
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

// Doubtful counts the profiles whose test failed or was not run.
func (r *renewalView) Doubtful() (n int) {
	for _, t := range r.Test.Tests {
		if t.Result != "SUCCESS" {
			n += len(t.ProfileIDs)
		}
	}
	return n
}

func renewalPage(v *web.Visit, f *web.Form) (*renewalView, error) {
	c, users, err := readCertificate(v)
	return &renewalView{
		Form: f, Old: certificateRow{Certificate: c, Life: lifeOf(v, c)},
		Users: users.first(usersShown), UsersTotal: users.Total, UsersHref: usersList(v, "clientCertificateId", c.CertificateID),
	}, err
}

func renewalAnswer(v *web.Visit, a *web.Answer, err error) (*web.Answer, error) {
	id := v.Param("id")
	return a.Titled("Renew %s", id).Under("Certificates", web.At("/certificates")).Under(id, web.At("/certificates/{}", id)), err
}

// idDate matches a year or a date at the end of an ID.
var idDate = regexp.MustCompile(`[-_.]20\d\d(-\d\d){0,2}$`)

func askRenewal(v *web.Visit) (*web.Answer, error) {
	f, old := web.NewForm(), v.Param("id")
	id := idDate.ReplaceAllString(old, "") + v.Now().UTC().Format("-2006-01-02")
	if id == old {
		id += "-2"
	}
	f.Set("certificateId", id)
	view, err := renewalPage(v, f)
	return renewalAnswer(v, v.Show(view), err)
}

// renewCertificate uploads the new certificate unless the form names one, tests it, and moves the
// profiles to it if the tests pass.
func renewCertificate(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	view, err := renewalPage(v, f)
	if err != nil {
		return nil, err
	}
	id, uploaded := f.Text(fieldNewCertificate), false
	switch {
	case id == "":
		id = f.Text("certificateId")
		view.Warnings, err = createCertificate(v, f, id)
		uploaded = err == nil
	case sentCertificate(v, f):
		f.Forget(fieldPasted, fieldPassphrase)
		err = model.Invalid(fieldNewCertificate, "must be empty when a new certificate is uploaded")
	case id == view.Old.CertificateID:
		err = model.Invalid(fieldNewCertificate, "must differ from the certificate being renewed")
	}
	var c client.Certificate
	if err == nil {
		c, err = v.API.Certificate(v.Ctx(), id, client.Read{Stale: true})
	}
	switch {
	case uploaded: // even after an error, the page must say that the certificate was uploaded
		c.CertificateID = id
	case model.CodeOf(err) == model.CodeNotFound:
		err = model.Invalid(fieldNewCertificate, "no certificate found with this ID")
		fallthrough
	case err != nil:
		a, err := v.Invalid(view, f, err, append(slices.Clone(uploadFields), fieldNewCertificate)...)
		return renewalAnswer(v, a, err)
	}
	view.New = &certificateRow{Certificate: c, Life: lifeOf(v, c)}
	if err := view.renew(v); err != nil {
		a, err := v.Invalid(view, f, err)
		return renewalAnswer(v, a, err)
	}
	if view.Moved == nil {
		return renewalAnswer(v, v.Show(view).With(http.StatusUnprocessableEntity), nil)
	}
	return renewalAnswer(v, v.Show(view), nil)
}

// sentCertificate reports whether the form has an uploaded file or a pasted certificate.
func sentCertificate(v *web.Visit, f *web.Form) bool {
	return f.Text(fieldPasted) != "" || v.Request.MultipartForm != nil && len(v.Request.MultipartForm.File) > 0
}

// renew tests the new certificate and moves the profiles to it. A user who has seen a failed test
// may skip the test, unless the webhooks have changed since.
func (r *renewalView) renew(v *web.Visit) (err error) {
	oldID, newID := r.Old.CertificateID, r.New.CertificateID
	if tag := r.Form.Value(fieldAnyway); tag != "" {
		moved, err := v.API.MoveProfiles(client.IfMatch(v.Ctx(), tag), oldID, newID)
		if err == nil {
			r.Moved = &moved
		}
		if model.CodeOf(err) != model.CodeChanged {
			return err
		}
		r.Warnings = "The settings changed after the test, so the test was run again."
	}
	r.Renewal, err = v.API.Renew(v.Ctx(), oldID, newID, nil)
	return err
}

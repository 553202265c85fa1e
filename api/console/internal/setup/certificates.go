package setup

import (
	"net/http"
	"net/url"
	"strconv"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func certificateScreens() []web.Screen {
	const read, manage = model.ScopeSubscriptionsRead, model.ScopeSubscriptionsManage
	return []web.Screen{
		{Path: "/certificates", File: "certificates.html", Title: "Certificates", Scope: read, Get: listCertificates},
		{Path: "/new-certificate", File: "certificate_form.html", Title: "Upload certificate", Scope: manage, Get: newCertificate, Post: uploadCertificate},
		{Path: "/certificates/{id}", File: "certificate.html", Title: "Certificate", Scope: read, Get: showCertificate, Post: testCertificate, PostScope: manage, Anytime: true},
		{Path: "/certificates/{id}/delete", File: "setup_delete.html", Title: "Delete", Scope: manage, Get: askDeleteCertificate, Post: deleteCertificate},
	}
}

// lifetime describes how much of a certificate's validity period has passed.
type lifetime struct {
	// Percent is the elapsed share of the period, from 0 to 100.
	Percent int
	// Text describes the period, such as "expires in 12 days", and Tone is its colour.
	Text, Tone string
}

// certificateRow is a certificate with its lifetime.
type certificateRow struct {
	client.Certificate
	Life lifetime
	// Unused reports whether the certificate is known to be used by no profile.
	Unused bool
}

func lifeOf(v *web.Visit, c client.Certificate) lifetime {
	now, from, until := v.Now(), time.UnixMilli(c.ValidFrom), time.UnixMilli(c.ValidUntil)
	left, whole := until.Sub(now), until.Sub(from)
	l := lifetime{Text: "expires in " + days(left), Tone: "ok"}
	switch {
	case left <= 0:
		l.Text, l.Tone, l.Percent = "expired "+days(-left)+" ago", "bad", 100
		return l
	case now.Before(from):
		l.Text, l.Tone = "valid in "+days(from.Sub(now)), "warn"
		return l
	case left <= health.ExpiringWithin:
		l.Tone = "warn"
	}
	if whole > 0 {
		l.Percent = int(100 * float64(now.Sub(from)) / float64(whole))
	}
	return l
}

// days formats d like [format.Duration], but in whole days from three days on.
func days(d time.Duration) string {
	if n := int(d / (24 * time.Hour)); n > 2 {
		return strconv.Itoa(n) + " days"
	}
	return format.Duration(d)
}

// StatusTone returns the colour of the certificate's status.
func (r certificateRow) StatusTone() string {
	switch model.CertificateStatus(r.Status) {
	case model.CertificateReady:
		return "ok"
	case model.CertificateExpired:
		if r.Unused {
			return ""
		}
		return "bad"
	case model.CertificateProcessing:
	}
	return "warn"
}

type certificatesView struct {
	Pager  web.Pager
	Filter *web.Form
	Rows   []certificateRow
}

func listCertificates(v *web.Visit) (*web.Answer, error) {
	f, q := v.Filters("q"), url.Values{}
	view := certificatesView{Filter: f}
	if s := f.Text("q"); s != "" {
		q.Set("search", s)
	}
	p, err := v.API.Certificates(v.Ctx(), q, v.SortedPage())
	if err != nil {
		return v.BadFilter(&view, f, web.MoveErrors(err, "search", "q"), "q")
	}
	view.Pager = web.PagerOf(p)
	for _, c := range p.Results {
		view.Rows = append(view.Rows, certificateRow{Certificate: c, Life: lifeOf(v, c)})
	}
	calmUnused(v, view.Rows)
	return v.Show(&view), nil
}

// certificateView is the page of a certificate.
type certificateView struct {
	certificateRow
	YAML       string // as written in a configuration file
	Form       *web.Form
	Users      []client.Profile
	UsersTotal int
	UsersHref  string
	Picture    *picture
	Test       *client.ConnectionTest
	OK         bool
}

// readCertificate reads the certificate named in the URL, and the first profiles that use it.
func readCertificate(v *web.Visit) (c client.Certificate, users beginning[client.Profile], err error) {
	r := newReading(v)
	if c, err = v.API.Certificate(v.Ctx(), v.Param("id"), r.part(0, 0)); err == nil {
		users, err = r.profilesWith(client.ProfileFilter{ClientCertificateID: c.CertificateID})
	}
	return c, users, err
}

func certificatePage(v *web.Visit, f *web.Form) (certificateView, error) {
	c, users, err := readCertificate(v)
	if err != nil {
		return certificateView{}, err
	}
	view := certificateView{certificateRow: certificateRow{Certificate: c, Life: lifeOf(v, c)}, YAML: v.YAML(configfile.Objects{Certificates: []client.Certificate{c}}), Form: f, Users: users.first(usersShown), UsersTotal: users.Total, UsersHref: usersList(v, "clientCertificateId", c.CertificateID), Picture: certificatePicture(v, c.CertificateID, users)}
	if users.Total == 0 {
		view.certificateRow = view.calmed()
	}
	if f.Text("webhookUrl") == "" && users.Total > 0 && v.Request.Method == http.MethodGet {
		f.Set("webhookUrl", web.WebhookURL(users.Rows[0]))
	}
	return view, nil
}

func certificatePicture(v *web.Visit, id string, users beginning[client.Profile]) *picture {
	return pictureOfUsed(node{Kind: kindCertificate, ID: id, Href: web.At("/certificates/{}", id)}, users, usersList(v, "clientCertificateId", id))
}

func certificateAnswer(v *web.Visit, a *web.Answer) *web.Answer {
	return a.Titled("%s", v.Param("id")).Under("Certificates", web.At("/certificates"))
}

func showCertificate(v *web.Visit) (*web.Answer, error) {
	view, err := certificatePage(v, web.NewForm())
	if err != nil {
		return nil, err
	}
	return certificateAnswer(v, v.Show(view)), nil
}

func certificateQuestion(id string) web.Confirmation {
	return web.Confirmation{Question: "Delete certificate " + id + "?", Name: id, Verb: "Delete certificate", Cancel: web.At("/certificates/{}", id)}
}

func askDeleteCertificate(v *web.Visit) (*web.Answer, error) {
	c, users, err := readCertificate(v)
	if err != nil {
		return nil, err
	}
	k := certificateQuestion(c.CertificateID)
	k.Effects = []string{"The private key is permanently deleted. To use the certificate again, upload it again.", "It is not in use, so deliveries are not affected."}
	refuse(v, &k, users, usersList(v, "clientCertificateId", c.CertificateID), "certificate")
	return askDeletion(v, k, certificatePicture(v, c.CertificateID, users)), nil
}

func deleteCertificate(v *web.Visit) (*web.Answer, error) {
	id := v.Param("id")
	return confirmDeletion(v, certificateQuestion(id), web.At("/certificates"), "The certificate "+id+" was deleted.", func() error { return v.API.DeleteCertificate(v.Ctx(), id) })
}

package setup

import "example.com/belfry/api/console/internal/web"

// testCertificate tests a connection to a webhook with the certificate and shows the result.
func testCertificate(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	view, err := certificatePage(v, f)
	if err != nil {
		return nil, err
	}
	res, err := v.API.TestConnectionFor(v.Ctx(), view.CertificateID, f.Text("webhookUrl"), f.Text("profileId"))
	if err != nil {
		a, err := v.Invalid(view, f, err, "webhookUrl", "profileId")
		return certificateAnswer(v, a), err
	}
	view.Test, view.OK = &res, res.Result == "SUCCESS"
	return certificateAnswer(v, v.Show(view)), nil
}

package console

// testCertificate tries a certificate with a webhook and shows what came of it.
func testCertificate(v *visit) (*answer, error) {
	f := v.form()
	view, err := v.certificatePage(f)
	if err != nil {
		return nil, err
	}
	res, err := v.api.TestConnectionFor(v.ctx(), view.CertificateID, f.Text("webhookUrl"), f.Text("profileId"))
	if err != nil {
		a, err := v.invalid(view, f, err, "webhookUrl", "profileId")
		if err != nil {
			return nil, err
		}
		return v.certificateAnswer(a), nil
	}
	view.Test, view.OK = &res, res.Result == "SUCCESS"
	return v.certificateAnswer(v.show(view)), nil
}

package subscriptions

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"example.com/belfry/api/certfile"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// upload is a new certificate as it is stored.
type upload struct {
	model.CertificateDraft
	warnings []string
}

// readCertificate reads the members of a new certificate. PEM is also taken as it is, without Base64.
func (dr *drafter) readCertificate(r *rest.Request, files *certfile.Reader, certificateID, text string, phrase model.Secret) (upload, error) {
	var v model.Violations
	rest.CheckNewID(&v, "certificateId", certificateID)
	if certificateID == "status" || certificateID == "test" {
		v.Add("certificateId", "must not be status or test: these names are reserved")
	}
	content, ok := []byte(text), true
	if !strings.Contains(text, "-----BEGIN ") {
		content, ok = certfile.DecodeBase64(strings.Join(strings.Fields(text), ""))
	}
	if !ok {
		v.Add(certfile.MemberContent, "must be a PEM or PKCS#12 file in Base64")
	}
	passphrase, ok := certfile.DecodeBase64(phrase.Reveal())
	if !ok {
		v.Add(certfile.MemberPassphrase, "must be Base64")
	}
	if err := v.Err(); err != nil {
		return upload{}, err
	}
	now := dr.now()
	id, err := files.Read(content, passphrase, now)
	if err != nil {
		return upload{}, err
	}
	draft, err := id.Draft(r.Caller.Account, certificateID)
	return upload{draft, id.Warnings(now)}, err
}

// warnOfUpload says where a new certificate cannot work. A header is ASCII, so other bytes of a
// subject are escaped as RFC 4514 says.
func warnOfUpload(r *rest.Request, u upload) {
	for _, warning := range u.warnings {
		text := []byte("certificate " + u.Certificate.ID + ": ")
		for _, c := range []byte(warning) {
			if c < utf8.RuneSelf {
				text = append(text, c)
			} else {
				text = fmt.Appendf(text, `\%02X`, c)
			}
		}
		r.Warn(string(text))
	}
}

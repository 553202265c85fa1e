package api

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"example.com/belfry/api/certfile"
	"example.com/belfry/fsm/model"
)

// upload is a new certificate as it is stored.
type upload struct {
	model.CertificateDraft
	warnings []string
}

// readCertificate reads the members of a new certificate. PEM is also taken as it is, without Base64.
func (r *request) readCertificate(files *certfile.Reader, certificateID, text string, phrase model.Secret) (upload, error) {
	var v model.Violations
	checkNewID(&v, "certificateId", certificateID)
	if certificateID == "status" || certificateID == "test" {
		v.Add("certificateId", "must not be status or test, which are paths of this API")
	}
	content, ok := []byte(text), true
	if !strings.Contains(text, "-----BEGIN ") {
		content, ok = decodeBase64(strings.Join(strings.Fields(text), ""))
	}
	if !ok {
		v.Add(certfile.MemberContent, "must be a PEM or PKCS#12 file in Base64")
	}
	passphrase, ok := decodeBase64(phrase.Reveal())
	if !ok {
		v.Add(certfile.MemberPassphrase, "must be Base64")
	}
	if err := v.Err(); err != nil {
		return upload{}, err
	}
	now := r.s.o.Now()
	id, err := files.Read(content, passphrase, now)
	if err != nil {
		return upload{}, err
	}
	key, err := x509.MarshalPKCS8PrivateKey(id.Key)
	if err != nil {
		return upload{}, model.Invalid(certfile.MemberContent, "contains a private key of an unsupported type")
	}
	leaf := id.Chain[0]
	c := model.Certificate{
		Account: r.caller.account, ID: certificateID, IssuedBy: certfile.Name(leaf.RawIssuer), IssuedTo: certfile.Name(leaf.RawSubject),
		ValidFrom: leaf.NotBefore.UTC(), ValidUntil: leaf.NotAfter.UTC(), SerialNumber: leaf.SerialNumber.String(),
	}
	for _, x := range id.Chain {
		c.ChainPEM = append(c.ChainPEM, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: x.Raw})...)
	}
	return upload{model.CertificateDraft{Certificate: c, Key: model.NewSecret(string(key))}, id.Warnings(now)}, nil
}

// warnOfUpload says where a new certificate cannot work. A header is ASCII, so other bytes of a
// subject are escaped as RFC 4514 says.
func (r *request) warnOfUpload(u upload) {
	for _, warning := range u.warnings {
		text := []byte("certificate " + u.Certificate.ID + ": ")
		for _, c := range []byte(warning) {
			if c < utf8.RuneSelf {
				text = append(text, c)
			} else {
				text = fmt.Appendf(text, `\%02X`, c)
			}
		}
		r.warn(string(text))
	}
}

// sameChain reports whether two stored chains have the same leaf and the same issuers, whose order
// depends on the time of the upload.
func sameChain(a, b []byte) bool {
	sorted := func(chain []byte) [][]byte {
		blocks := bytes.SplitAfter(chain, []byte("-----END CERTIFICATE-----\n"))
		slices.SortFunc(blocks[1:], bytes.Compare)
		return blocks
	}
	return slices.EqualFunc(sorted(a), sorted(b), bytes.Equal)
}

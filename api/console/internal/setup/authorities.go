package setup

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/base64"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

const (
	fieldCAs    = "caCertificates"
	fieldCAFile = "caFile"
)

// authorityRow is a certificate authority that a profile trusts.
type authorityRow struct {
	Subject string
	Life    lifetime
}

// authoritiesOf returns the certificate authorities of a profile, omitting any that cannot be parsed.
func authoritiesOf(v *web.Visit, p client.Profile) []authorityRow {
	blocks, err := model.PEMBlocks([]byte(p.CACertificates))
	if err != nil {
		return nil
	}
	var rows []authorityRow
	for _, b := range blocks {
		c, err := x509.ParseCertificate(b.Bytes)
		if err != nil {
			continue
		}
		subject := cmp.Or(c.Subject.String(), "serial number "+c.SerialNumber.String())
		life := lifeOf(v, client.Certificate{ValidFrom: c.NotBefore.UnixMilli(), ValidUntil: c.NotAfter.UnixMilli()})
		rows = append(rows, authorityRow{subject, life})
	}
	return rows
}

// takeAuthorities copies the uploaded CA file, if any, into the field fieldCAs. A file that is not
// PEM is sent to the API in Base64.
func takeAuthorities(v *web.Visit, f *web.Form) error {
	content, err := v.Upload(fieldCAFile)
	if err != nil || len(content) == 0 {
		return err
	}
	text := string(content)
	if !bytes.Contains(content, []byte("-----BEGIN ")) {
		text = base64.StdEncoding.EncodeToString(content)
	}
	f.Set(fieldCAs, text)
	return nil
}

// forgetKeys prepares a form to be shown again. It clears the signing secret, and the CA field if
// that may contain a private key, because people upload the wrong file.
func forgetKeys(f *web.Form, prefix string) {
	forgetSigningSecret(f, prefix)
	if s := f.Value(prefix + fieldCAs); s != "" && !strings.Contains(s, "-----BEGIN ") || strings.Contains(s, "PRIVATE KEY") {
		f.Forget(prefix + fieldCAs)
		f.AddError(prefix+fieldCAs, "Enter the certificates again. The field was cleared because it may have contained a private key.")
	}
}

package setup

import (
	"bytes"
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

// authorityRow is an authority that a profile trusts.
type authorityRow struct {
	Subject string
	Life    lifetime
}

// authoritiesOf are those of a profile; what cannot be read is left out.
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
		subject := c.Subject.String()
		if subject == "" {
			subject = "serial number " + c.SerialNumber.String()
		}
		life := lifeOf(v, client.Certificate{ValidFrom: c.NotBefore.UnixMilli(), ValidUntil: c.NotAfter.UnixMilli()})
		rows = append(rows, authorityRow{subject, life})
	}
	return rows
}

// takeAuthorities puts a chosen file into the field of authorities. One that is not
// PEM goes to the API in Base64.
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

// forgetKeys drops what may have a private key from a form that is shown again:
// people take the wrong file.
func forgetKeys(f *web.Form, prefix string) {
	forgetSigningSecret(f, prefix)
	if s := f.Value(prefix + fieldCAs); s != "" && !strings.Contains(s, "-----BEGIN ") || strings.Contains(s, "PRIVATE KEY") {
		f.Forget(prefix + fieldCAs)
		f.AddError(prefix+fieldCAs, "Enter the certificates again. The field was cleared because it may have contained a private key.")
	}
}

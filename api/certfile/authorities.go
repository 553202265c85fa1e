package certfile

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// ParseCAs reads the CA certificates of a profile: PEM, or a file with certificates in
// Base64. Duplicates are dropped. Errors never quote the text, because people
// pick the wrong file, which may contain a private key.
func ParseCAs(text string) ([]model.CACertificate, error) {
	content := []byte(text)
	if !strings.Contains(text, "-----BEGIN ") {
		if file, ok := DecodeBase64(strings.TrimSpace(text)); ok {
			content = file
		}
	}
	blocks, err := model.PEMBlocks(content)
	if err != nil {
		// Only the certificates are needed of a key store.
		return nil, errors.New(strings.Replace(err.Error(), " -nodes ", " -nokeys ", 1))
	}
	var out []model.CACertificate
	for _, b := range blocks {
		if strings.HasSuffix(b.Type, "PRIVATE KEY") {
			return nil, errors.New("contains a private key, which was not stored: provide only the certificates")
		}
		if b.Type != "CERTIFICATE" {
			return nil, errors.New("contains a PEM block that is not a certificate")
		}
		c, err := x509.ParseCertificate(b.Bytes)
		if err != nil {
			return nil, errors.New("contains a CERTIFICATE block that cannot be read")
		}
		if !slices.ContainsFunc(out, func(o model.CACertificate) bool { return bytes.Equal(o.DER, c.Raw) }) {
			out = append(out, model.CACertificate{Subject: caName(c), ValidUntil: c.NotAfter.UTC(), DER: c.Raw})
		}
	}
	if len(out) == 0 {
		return nil, errors.New("contains no certificate: provide it in PEM format, with the lines BEGIN CERTIFICATE and END CERTIFICATE")
	}
	return out, nil
}

// caName names an authority; some have no subject.
func caName(c *x509.Certificate) string {
	if s := Name(c.RawSubject); s != "" {
		return s
	}
	return "serial number " + c.SerialNumber.String()
}

// EncodeCAs returns CA certificates as PEM.
func EncodeCAs(cas []model.CACertificate) string {
	var out bytes.Buffer
	for _, c := range cas {
		_ = pem.Encode(&out, &pem.Block{Type: "CERTIFICATE", Bytes: c.DER}) // a bytes.Buffer never fails
	}
	return out.String()
}

// DecodeBase64 accepts the standard and the URL alphabet, with or without
// padding and line breaks.
func DecodeBase64(s string) ([]byte, bool) {
	for _, e := range []*base64.Encoding{base64.StdEncoding, base64.RawStdEncoding, base64.URLEncoding, base64.RawURLEncoding} {
		if b, err := e.DecodeString(s); err == nil {
			return b, true
		}
	}
	return nil, false
}

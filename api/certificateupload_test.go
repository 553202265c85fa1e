package api

import (
	"crypto/x509"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"
)

func TestCertificate_forms(t *testing.T) {
	t.Parallel()
	h, f := newHarness(t), fixtures()
	issuers := []*x509.Certificate{must(x509.ParseCertificate(f.root)), must(x509.ParseCertificate(f.inter))}
	p12 := func(passphrase string) string {
		return string(must(pkcs12.LegacyRC2.Encode(f.key, must(x509.ParseCertificate(f.leaf)), issuers, passphrase)))
	}
	for id, body := range map[string]string{
		"p12":   uploadBody("p12", p12("Šifra"), "Šifra"),
		"open":  uploadBody("open", p12(""), ""),
		"plain": jsonf(`{"certificateId":"plain","certificateContent":%q}`, testPEM()),
	} {
		scenario{method: "POST", url: certs, key: keyManage, body: body, status: 201, headers: map[string]string{headerWarning: ""}}.on(t, h)
		c := must(h.config.Certificate(accAcme, id))
		if string(c.ChainPEM) != certPEM(f.leaf)+certPEM(f.inter)+certPEM(f.root) || c.IssuedTo != `CN=leaf.acme.example,O=Acme\, Ltd.,C=HR` || c.SerialNumber != "3" || !c.ValidUntil.Equal(fixtureEnd) {
			t.Errorf("%s is stored as %+v", id, c)
		}
	}

	old := certTemplate("Müller", 4, false)
	old.NotBefore, old.NotAfter = time.Unix(0, 0), time.Unix(1, 0)
	body := uploadBody("old", keyPEM(f.key)+certPEM(certificate(old, f.inter, f.key.Public(), f.interKey)), "")
	const warning = `certificate old: "CN=M\C3\BCller.acme.example,O=Acme\, Ltd.,C=HR" expired on 1970-01-01T00:00:01Z, so servers reject it`
	scenario{method: "POST", url: certs, key: keyManage, body: body, status: 201, headers: map[string]string{headerWarning: warning}}.on(t, h)
}

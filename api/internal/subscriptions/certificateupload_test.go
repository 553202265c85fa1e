package subscriptions_test

import (
	"crypto/x509"
	"fmt"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"example.com/belfry/api/internal/apitest"
)

func TestCertificate_forms(t *testing.T) {
	t.Parallel()
	h, f := apitest.New(t), apitest.Fixtures()
	issuers := []*x509.Certificate{apitest.Must(x509.ParseCertificate(f.Root)), apitest.Must(x509.ParseCertificate(f.Inter))}
	p12 := func(passphrase string) string {
		return string(apitest.Must(pkcs12.LegacyRC2.Encode(f.Key, apitest.Must(x509.ParseCertificate(f.Leaf)), issuers, passphrase)))
	}
	for id, body := range map[string]string{
		"p12":   apitest.UploadBody("p12", p12("Šifra"), "Šifra"),
		"open":  apitest.UploadBody("open", p12(""), ""),
		"plain": fmt.Sprintf(`{"certificateId":"plain","certificateContent":%q}`, apitest.TestPEM()),
	} {
		apitest.Scenario{Method: "POST", URL: apitest.Certs, Key: apitest.KeyManage, Body: body, Status: 201, Headers: map[string]string{apitest.HeaderWarning: ""}}.On(t, h)
		c := apitest.Must(h.Config.Certificate(apitest.Acme, id))
		if string(c.ChainPEM) != apitest.CertPEM(f.Leaf)+apitest.CertPEM(f.Inter)+apitest.CertPEM(f.Root) || c.IssuedTo != `CN=leaf.acme.example,O=Acme\, Ltd.,C=HR` || c.SerialNumber != "3" || !c.ValidUntil.Equal(apitest.FixtureEnd) {
			t.Errorf("%s is stored as %+v", id, c)
		}
	}

	old := apitest.CertTemplate("Müller", 4, false)
	old.NotBefore, old.NotAfter = time.Unix(0, 0), time.Unix(1, 0)
	body := apitest.UploadBody("old", apitest.KeyPEM(f.Key)+apitest.CertPEM(apitest.Certificate(old, f.Inter, f.Key.Public(), f.InterKey)), "")
	const warning = `certificate old: "CN=M\C3\BCller.acme.example,O=Acme\, Ltd.,C=HR" expired on 1970-01-01T00:00:01Z, so servers reject it`
	apitest.Scenario{Method: "POST", URL: apitest.Certs, Key: apitest.KeyManage, Body: body, Status: 201, Headers: map[string]string{apitest.HeaderWarning: warning}}.On(t, h)
}

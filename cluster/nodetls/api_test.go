package nodetls

import (
	"crypto/tls"
	"crypto/x509"
	"testing"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/config"
)

// The API has the best certificate that there is at each moment of a start.
func TestAPI_ServerTLS(t *testing.T) {
	t.Parallel()
	var a API
	c := config.Config{NodeID: "n1", DataDir: t.TempDir(), AutoTLS: true, Bootstrap: true}
	if a.ServerTLS(c) != nil {
		t.Error("TLS without a setting")
	}
	c.APITLS = "auto"
	server := a.ServerTLS(c)
	forLocalhost := func() bool {
		pair, err := server.GetCertificate(nil)
		if err != nil {
			t.Fatal(err)
		}
		leaf, err := x509.ParseCertificate(pair.Certificate[0])
		if err != nil {
			t.Fatal(err)
		}
		return leaf.VerifyHostname("localhost") == nil
	}
	if forLocalhost() {
		t.Error("the stand-in names a host")
	}
	if _, err := Prepare(t.Context(), c, hclog.NewNullLogger()); err != nil || !forLocalhost() {
		t.Errorf("the certificate in the file is not used: %v", err)
	}
	loaded, current := &Certificates{}, &tls.Certificate{}
	a.Use(loaded)
	loaded.forAPI.Store(current)
	if got, err := server.GetCertificate(nil); got != current {
		t.Errorf("the loaded certificate is not used: %v", err)
	}
}

package node

import (
	"crypto/x509"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/cluster/nodetls"
	"example.com/belfry/config"
	"example.com/belfry/fsm/job"
)

// The API has the best certificate that there is at each moment of a start.
func TestAPITLS(t *testing.T) {
	t.Parallel()
	var a apiTLS
	c := config.Config{NodeID: "n1", DataDir: t.TempDir(), AutoTLS: true, Bootstrap: true}
	if a.config(c) != nil {
		t.Error("TLS without a setting")
	}
	c.APITLS = "auto"
	server := a.config(c)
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
	c, err := prepareTLS(t.Context(), c, hclog.NewNullLogger())
	if err != nil || !forLocalhost() {
		t.Fatalf("the certificate in the file is not used: %v", err)
	}
	loaded, err := nodetls.Load(nodetls.Options{Settings: tlsSettings(c), Reloader: &job.Reloader{}, Registerer: prometheus.NewRegistry()})
	if err != nil {
		t.Fatal(err)
	}
	a.use(loaded)
	if got, err := server.GetCertificate(nil); got != loaded.ForAPI() {
		t.Errorf("the loaded certificate is not used: %v", err)
	}
}

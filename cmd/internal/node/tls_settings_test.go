package node

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/seal"
)

// No master key is ever overwritten.
func TestSaveMasterKeys(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), seal.RingFile)
	ring, err := seal.NewRing()
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second time it is there
		if err := saveMasterKeys(path, ring.Bytes()); err != nil {
			t.Fatal(err)
		}
	}
	more, err := ring.Rotated()
	if err != nil {
		t.Fatal(err)
	}
	if err := saveMasterKeys(path, more.Bytes()); err == nil || !strings.Contains(err.Error(), "does not match the cluster") {
		t.Errorf("got %v", err)
	}
	if r, err := seal.LoadRing(path); err != nil || len(r.Keys()) != 1 {
		t.Errorf("the file was changed: %v", err)
	}
}

// The authorities of --webhook-ca join those of the system. A file that cannot be
// used ends the start, and "config check" names it.
func TestTrustedCAs(t *testing.T) {
	t.Parallel()
	if pool, err := trustedCAs(""); pool != nil || err != nil {
		t.Errorf("without a file: %v, %v", pool, err)
	}
	ca, c := dispatchtest.NewCA(t), config.Default()
	c.WebhookCA = filepath.Join(t.TempDir(), "ca.pem")
	write := func(content []byte) {
		if err := os.WriteFile(c.WebhookCA, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Certificate().Raw}))
	pool, err := trustedCAs(c.WebhookCA)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := ca.Server(t, "hooks.example").Leaf.Verify(x509.VerifyOptions{Roots: pool, DNSName: "hooks.example"}); err != nil {
		t.Error(err)
	}
	if _, err := CheckCertificates(c); err != nil {
		t.Error(err)
	}
	write([]byte("junk"))
	if _, err := CheckCertificates(c); err == nil || !strings.Contains(err.Error(), "--webhook-ca: ") {
		t.Errorf("got %v", err)
	}
}

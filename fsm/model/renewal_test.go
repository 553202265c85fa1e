package model

import "testing"

func TestCertificate_Fingerprint(t *testing.T) {
	t.Parallel()
	// The leaf is "abc", whose SHA-256 is in FIPS 180-2.
	chain := "-----BEGIN CERTIFICATE-----\nYWJj\n-----END CERTIFICATE-----\n-----BEGIN CERTIFICATE-----\nYWJk\n-----END CERTIFICATE-----\n"
	const want = "BA:78:16:BF:8F:01:CF:EA:41:41:40:DE:5D:AE:22:23:B0:03:61:A3:96:17:7A:9C:B4:10:FF:61:F2:00:15:AD"
	if got := (Certificate{ChainPEM: []byte(chain)}).Fingerprint(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

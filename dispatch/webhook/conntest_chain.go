package webhook

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"time"
)

// chain is a client certificate with the others that are sent behind it.
type chain []*x509.Certificate

func chainOf(c *tls.Certificate) chain {
	var out chain
	for _, der := range c.Certificate {
		if parsed, err := x509.ParseCertificate(der); err == nil { // else the receiver will say so
			out = append(out, parsed)
		}
	}
	return out
}

// flaws says for what a receiver that verifies would refuse the chain: dates and usage.
func (ch chain) flaws(now time.Time) []string {
	var out []string
	for i, c := range ch {
		if ch.spare(c, now) {
			continue
		}
		name := "the client certificate"
		if i > 0 {
			name = fmt.Sprintf("certificate %d of the chain (%s)", i+1, c.Subject)
		}
		switch {
		case now.Before(c.NotBefore):
			out = append(out, name+" is not valid before "+c.NotBefore.UTC().Format(time.RFC3339))
		case now.After(c.NotAfter):
			out = append(out, name+" expired at "+c.NotAfter.UTC().Format(time.RFC3339))
		}
		if len(c.ExtKeyUsage)+len(c.UnknownExtKeyUsage) > 0 && !slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageClientAuth) {
			out = append(out, name+" is not for client authentication: its extended key usage lacks clientAuth")
		}
		if i == 0 && c.KeyUsage != 0 && c.KeyUsage&x509.KeyUsageDigitalSignature == 0 {
			out = append(out, name+" cannot be used for signing: its key usage lacks digitalSignature")
		}
	}
	return out
}

// foreignTo reports whether a receiver names authorities, and none of the chain. That is
// only a hint: it may know the intermediates that lead to one, or trust others too.
func (ch chain) foreignTo(authorities [][]byte) bool {
	return len(authorities) > 0 && !slices.ContainsFunc(ch, func(c *x509.Certificate) bool {
		return slices.ContainsFunc(authorities, func(name []byte) bool { return bytes.Equal(name, c.RawIssuer) || bytes.Equal(name, c.RawSubject) })
	})
}

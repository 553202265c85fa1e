package webhook

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"slices"
	"time"
)

// presented is cert for a receiver that names authorities. An issuer may have been signed by
// several, and OpenSSL follows only the first version that it is sent: so the way to one that is
// named comes first. Nothing is left out, as the names are only a hint.
func presented(cert *tls.Certificate, authorities [][]byte, now time.Time) *tls.Certificate {
	if len(cert.Certificate) < 3 || len(authorities) == 0 {
		return cert
	}
	ch := chainOf(cert)
	if len(ch) != len(cert.Certificate) {
		return cert
	}
	// Breadth first, each certificate once.
	ways, rest := []chain{ch[:1]}, slices.Clone(ch[1:])
	for i := 0; i < len(ways); i++ {
		way := ways[i]
		last := way[len(way)-1]
		if slices.ContainsFunc(authorities, func(name []byte) bool { return bytes.Equal(name, last.RawIssuer) }) {
			out := *cert
			out.Certificate = nil
			for _, c := range slices.Concat(way, slices.DeleteFunc(slices.Clone(ch), func(c *x509.Certificate) bool { return slices.Contains(way, c) })) {
				out.Certificate = append(out.Certificate, c.Raw)
			}
			return &out
		}
		rest = slices.DeleteFunc(rest, func(c *x509.Certificate) bool {
			next := bytes.Equal(c.RawSubject, last.RawIssuer) && validAt(c, now)
			if next {
				ways = append(ways, append(slices.Clip(way), c))
			}
			return next
		})
	}
	return cert
}

// spare reports whether a certificate is off the way to a root that a receiver takes first: that
// has the first valid version of each issuer.
func (ch chain) spare(c *x509.Certificate, now time.Time) bool {
	way := ch[:1:1]
	for last := ch[0]; !bytes.Equal(last.RawIssuer, last.RawSubject); last = way[len(way)-1] {
		versions := slices.DeleteFunc(slices.Clone(ch), func(o *x509.Certificate) bool {
			return !bytes.Equal(o.RawSubject, last.RawIssuer) || slices.Contains(way, o)
		})
		if len(versions) == 0 {
			break
		}
		way = append(way, versions[max(0, slices.IndexFunc(versions, func(o *x509.Certificate) bool { return validAt(o, now) }))])
	}
	return !slices.Contains(way, c)
}

func validAt(c *x509.Certificate, now time.Time) bool {
	return !now.Before(c.NotBefore) && !now.After(c.NotAfter)
}

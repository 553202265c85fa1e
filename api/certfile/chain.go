package certfile

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

// identify finds the certificate of key and its issuers.
func identify(certs []*x509.Certificate, key any, now time.Time) (Identity, error) {
	leaf := leafOf(certs, key)
	signer, err := checkKey(key)
	if e, ok := errors.AsType[*model.Error](err); ok {
		return Identity{}, refuse("%s, and have the certificate %s reissued for the new key", e.Message, named(cmp.Or(leaf, likelyLeaf(certs))))
	}
	if leaf == nil {
		return Identity{}, refuse("contains a private key that does not match any of the certificates: %s was issued for another key; use the key from its signing request", named(likelyLeaf(certs)))
	}
	id := Identity{Key: signer, Others: slices.DeleteFunc(slices.Clone(certs), leaf.Equal)}
	id.follow(leaf, now)
	if len(id.Chain) > maxChain {
		return Identity{}, refuse("contains more than %d issuers of the certificate %s: at most %d certificates are sent", maxChain-1, named(leaf), maxChain)
	}
	for _, c := range id.Others {
		if !ofKey(c, key) && issued(leaf, c) {
			return Identity{}, refuse("contains the private key of the certificate authority %s: use the key of the client certificate %s instead", named(leaf), named(c))
		}
	}
	return id, nil
}

func ofKey(c *x509.Certificate, key any) bool {
	pub, ok := c.PublicKey.(interface {
		Equal(other crypto.PublicKey) bool
	})
	signer, signs := key.(crypto.Signer)
	return ok && signs && pub.Equal(signer.Public())
}

// leafOf is the certificate of key, or nil. Of several it is the first if the file is its chain
// and nothing else; or else one of an authority, and then the one that lasts longest.
func leafOf(certs []*x509.Certificate, key any) *x509.Certificate {
	own := slices.DeleteFunc(slices.Clone(certs), func(c *x509.Certificate) bool { return !ofKey(c, key) })
	if len(own) == 0 {
		return nil
	}
	if len(own) > 1 && len(certs) <= maxChain {
		if chain, others := model.OrderChain(certs, own[0].PublicKey); len(others) == 0 {
			return chain[0]
		}
	}
	return slices.MinFunc(own, func(a, b *x509.Certificate) int {
		return cmp.Or(falseFirst(selfIssued(a), selfIssued(b)), b.NotAfter.Compare(a.NotAfter))
	})
}

// likelyLeaf is the certificate that a message names when the key does not tell.
func likelyLeaf(certs []*x509.Certificate) *x509.Certificate {
	issues := func(c *x509.Certificate) bool {
		return slices.ContainsFunc(certs, func(o *x509.Certificate) bool { return bytes.Equal(o.RawIssuer, c.RawSubject) })
	}
	return slices.MinFunc(certs, func(a, b *x509.Certificate) int {
		return cmp.Or(falseFirst(a.IsCA, b.IsCA), falseFirst(issues(a), issues(b)))
	})
}

// follow puts c into the chain, and behind it every way from it to a root. OpenSSL takes the first
// issuer that it is sent and never goes back, so a root comes after its cross-signed versions: a
// server that trusts the root itself needs neither.
func (id *Identity) follow(c *x509.Certificate, now time.Time) {
	if id.Chain = append(id.Chain, c); len(id.Chain) > maxChain {
		return
	}
	var issuers []*x509.Certificate
	id.Others = slices.DeleteFunc(id.Others, func(o *x509.Certificate) bool {
		is := issued(o, c)
		if is {
			issuers = append(issuers, o)
		}
		return is
	})
	slices.SortStableFunc(issuers, func(a, b *x509.Certificate) int {
		return cmp.Or(falseFirst(dates(a, now) != "", dates(b, now) != ""), falseFirst(selfIssued(a), selfIssued(b)))
	})
	for _, issuer := range issuers {
		id.follow(issuer, now)
	}
}

// issued reports whether c is signed by issuer. What to trust is up to the server, so a signature
// that Go does not check counts by the names.
func issued(issuer, c *x509.Certificate) bool {
	if !bytes.Equal(c.RawIssuer, issuer.RawSubject) && !strings.EqualFold(c.Issuer.String(), issuer.Subject.String()) {
		return false
	}
	err := issuer.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature)
	_, insecure := errors.AsType[x509.InsecureAlgorithmError](err)
	return err == nil || insecure || errors.Is(err, x509.ErrUnsupportedAlgorithm)
}

func selfIssued(c *x509.Certificate) bool { return bytes.Equal(c.RawIssuer, c.RawSubject) }

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// dates says why a certificate is not valid at now, or "".
func dates(c *x509.Certificate, now time.Time) string {
	switch {
	case now.After(c.NotAfter):
		return "expired on " + c.NotAfter.UTC().Format(time.RFC3339)
	case now.Before(c.NotBefore):
		return "is not valid before " + c.NotBefore.UTC().Format(time.RFC3339)
	}
	return ""
}

// Warnings say why servers will refuse the certificate at now, and what of the file is not sent.
func (id *Identity) Warnings(now time.Time) (out []string) {
	leaf := id.Chain[0]
	if why := dates(leaf, now); why != "" {
		out = append(out, fmt.Sprintf("%s %s, so servers reject it", named(leaf), why))
	}
	if len(leaf.ExtKeyUsage)+len(leaf.UnknownExtKeyUsage) > 0 && !slices.Contains(leaf.ExtKeyUsage, x509.ExtKeyUsageClientAuth) {
		out = append(out, named(leaf)+" is not for client authentication (its extended key usage lacks clientAuth), so most servers reject it")
	}
	if leaf.KeyUsage != 0 && leaf.KeyUsage&x509.KeyUsageDigitalSignature == 0 {
		out = append(out, named(leaf)+" is not for signatures (its key usage lacks digitalSignature), so most servers reject it")
	}
	// Behind the first way to a root come those that only some servers need.
	for i := 1; i < len(id.Chain) && !selfIssued(id.Chain[i-1]) && issued(id.Chain[i], id.Chain[i-1]); i++ {
		if why := dates(id.Chain[i], now); why != "" {
			out = append(out, fmt.Sprintf("its issuer %s %s, so servers that have no other version of it reject the chain", named(id.Chain[i]), why))
			break
		}
	}
	if n := len(id.Others); n == 1 {
		out = append(out, fmt.Sprintf("%s is not sent: no chain in the upload leads to it from %s", named(id.Others[0]), named(leaf)))
	} else if n > 1 {
		out = append(out, fmt.Sprintf("%s and %d more are not sent: no chain in the upload leads to them from %s", named(id.Others[0]), n-1, named(leaf)))
	}
	return out
}

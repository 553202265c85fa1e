package nodetls

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"example.com/belfry/cluster/transport"
)

// A certificate expires soon in the last sixth of its lifetime, but at most 30 days ahead.
const (
	soonAtMost = 30 * 24 * time.Hour
	soonShare  = 6
)

// Health describes a certificate that a node presents or depends on.
type Health struct {
	// Use is "peer", "peerAuthority" or "api".
	Use     string
	Subject string
	// NotAfter is the earliest expiry time in the certificate's chain.
	NotAfter time.Time
	// EndsSoon reports whether the certificate is due for renewal.
	EndsSoon bool
	// Problem explains why others reject the certificate.
	Problem string
}

// Check checks the certificates that the settings name, as a start does. The error
// lists what makes one unusable, the warnings what may.
func Check(c Settings) (warnings []string, err error) {
	now := time.Now()
	var errs []error
	fail := func(flag string, err error) { errs = append(errs, fmt.Errorf("%s: %w", flag, err)) }
	report := func(flag string, found ...Health) {
		for _, f := range found {
			switch {
			case f.Problem != "":
				fail(flag, errors.New(f.Problem))
			case f.EndsSoon:
				warnings = append(warnings, fmt.Sprintf("%s: the certificate %s expires on %s, in %s: renew it", flag, f.Subject, formatTime(f.NotAfter), f.NotAfter.Sub(now).Round(time.Minute)))
			}
		}
	}
	if !c.JoinToken.IsZero() {
		if _, err := ParseToken(c.JoinToken); err != nil {
			errs = append(errs, fmt.Errorf("--join-token %w", err))
		}
	}
	// With --auto-tls the first start creates the certificate.
	if t := c.PeerTLS(); t != nil && (!c.AutoTLS || !missing(c.OwnCertificate)) {
		switch creds, err := t.Read(); {
		case c.AutoTLS && err != nil:
			warnings = append(warnings, fmt.Sprintf("--auto-tls: %v; a member that has its master key file issues a new certificate when it starts", err))
		case c.AutoTLS:
			report("--auto-tls", checkPeer(creds, c.peerHost(), now)...)
		case err != nil:
			fail("--peer-tls-cert", err)
		default:
			report("--peer-tls-cert", checkPeer(creds, c.peerHost(), now)...)
		}
	}
	if c.APICert != "" {
		if pair, err := transport.ReadKeyPair(c.APICert, c.APIKey); err != nil {
			fail("--api-tls-cert", err)
		} else {
			if w := checkAPIName(c, pair.Leaf); w != "" {
				warnings = append(warnings, "--api-tls-cert: "+w)
			}
			report("--api-tls-cert", checkAPI(&pair, now))
		}
	}
	return warnings, errors.Join(errs...)
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 MST") }

// checkPeer verifies the certificate of a node as its peers will, which trust the same
// CAs. It also reports on the CAs that the certificate depends on.
func checkPeer(c *transport.Credentials, host string, now time.Time) []Health {
	own, chain := earliest(usePeer, &c.Certificate, now)
	leaf := c.Certificate.Leaf
	roots, intermediates := x509.NewCertPool(), x509.NewCertPool()
	for _, a := range c.Authorities {
		roots.AddCert(a)
	}
	for _, i := range chain[1:] {
		intermediates.AddCert(i)
	}
	verify := func(usage x509.ExtKeyUsage) ([][]*x509.Certificate, error) {
		return leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{usage}})
	}
	var chains [][]*x509.Certificate
	problems := []string{own.Problem}
	if own.Problem == "" { // otherwise Verify would only complain about the dates
		var err error
		if chains, err = verify(x509.ExtKeyUsageAny); err != nil {
			problems = append(problems, "it is not signed by a CA in --peer-tls-ca ("+strings.TrimPrefix(err.Error(), "x509: ")+")")
		}
	}
	if len(chains) > 0 {
		for usage, name := range map[x509.ExtKeyUsage]string{x509.ExtKeyUsageServerAuth: "serverAuth", x509.ExtKeyUsageClientAuth: "clientAuth"} {
			if _, err := verify(usage); err != nil {
				problems = append(problems, "it lacks the extended key usage "+name+": request it with both serverAuth and clientAuth, because nodes act as servers and clients")
			}
		}
	}
	if err := leaf.VerifyHostname(host); err != nil {
		problems = append(problems, fmt.Sprintf("it does not contain %s, the name that peers use for this node: request it with that name, or change --peer-advertise", host))
	}
	problems = slices.DeleteFunc(problems, func(p string) bool { return p == "" })
	slices.Sort(problems)
	own.Problem = strings.Join(problems, "; ")
	found := []Health{own}
	for _, a := range c.Authorities {
		// An authority that nothing here depends on may be about to be removed.
		if slices.ContainsFunc(chains, func(chain []*x509.Certificate) bool { return chain[len(chain)-1].Equal(a) }) {
			found = append(found, checkDates(usePeerAuthority, a, now))
		}
	}
	return found
}

// checkAPI checks the certificate of the API. Whether to trust it is up to the clients.
func checkAPI(pair *tls.Certificate, now time.Time) Health {
	own, chain := earliest(useAPI, pair, now)
	leaf := pair.Leaf
	for i, c := range chain[1:] {
		if err := chain[i].CheckSignatureFrom(c); err != nil && own.Problem == "" {
			own.Problem = fmt.Sprintf("certificate %d of the file is not the issuer of the one before it: put the chain in order, starting with the API's certificate", i+2)
		}
	}
	server := func(u x509.ExtKeyUsage) bool { return u == x509.ExtKeyUsageServerAuth || u == x509.ExtKeyUsageAny }
	if len(leaf.ExtKeyUsage)+len(leaf.UnknownExtKeyUsage) > 0 && !slices.ContainsFunc(leaf.ExtKeyUsage, server) && own.Problem == "" {
		own.Problem = "it lacks the extended key usage serverAuth, so clients reject it"
	}
	return own
}

// checkAPIName warns when the certificate does not carry the advertised name; a load
// balancer may have another.
func checkAPIName(c Settings, leaf *x509.Certificate) string {
	host, _, err := net.SplitHostPort(c.APIAddress)
	if err != nil || leaf.VerifyHostname(host) == nil {
		return ""
	}
	return fmt.Sprintf("the certificate does not contain %s, which is advertised for the API: clients that use that name will reject it", host)
}

// earliest reports on the certificate of a chain that expires first.
func earliest(use string, pair *tls.Certificate, now time.Time) (Health, []*x509.Certificate) {
	chain := []*x509.Certificate{pair.Leaf}
	for _, der := range pair.Certificate[1:] {
		if c, err := x509.ParseCertificate(der); err == nil { // ReadKeyPair has parsed it
			chain = append(chain, c)
		}
	}
	return checkDates(use, slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }), now), chain
}

func checkDates(use string, c *x509.Certificate, now time.Time) Health {
	h := Health{Use: use, Subject: subject(c), NotAfter: c.NotAfter.UTC()}
	soon := min(soonAtMost, c.NotAfter.Sub(c.NotBefore)/soonShare)
	switch {
	case now.After(c.NotAfter):
		h.Problem = fmt.Sprintf("the certificate %s expired on %s: renew it", h.Subject, formatTime(c.NotAfter))
	case now.Before(c.NotBefore):
		h.Problem = fmt.Sprintf("the certificate %s is not valid before %s: check the clock of this machine", h.Subject, formatTime(c.NotBefore))
	case c.NotAfter.Sub(now) < soon:
		h.EndsSoon = true
	}
	return h
}

// subject names a certificate; many have nothing but alternative names.
func subject(c *x509.Certificate) string {
	if s := c.Subject.String(); s != "" {
		return s
	}
	if len(c.DNSNames) > 0 {
		return c.DNSNames[0]
	}
	return "with the serial number " + c.SerialNumber.String()
}

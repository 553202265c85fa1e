package model

import (
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"strings"
	"time"
)

// Fingerprint returns the SHA-256 of the leaf as "openssl x509 -fingerprint -sha256" prints
// it, or "" if there is no leaf.
func (c Certificate) Fingerprint() string {
	leaf, _ := pem.Decode(c.ChainPEM)
	if leaf == nil {
		return ""
	}
	return strings.ReplaceAll(fmt.Sprintf("% X", sha256.Sum256(leaf.Bytes)), " ", ":")
}

// CertificateProblem says why a profile cannot deliver with its client certificate.
type CertificateProblem string

// The reasons why a profile cannot deliver with its client certificate.
const (
	ProblemExpired     CertificateProblem = "EXPIRED"
	ProblemNotYetValid CertificateProblem = "NOT_YET_VALID"
	ProblemHTTP        CertificateProblem = "HTTP_URL"
)

// CertificateProblem returns why p cannot deliver with c now, or "". A profile that is polled
// makes no connection, so it has none.
func (p Profile) CertificateProblem(c Certificate, now time.Time) CertificateProblem {
	scheme, _, _ := strings.Cut(p.URL, ":")
	switch {
	case p.Pulls():
	case now.After(c.ValidUntil):
		return ProblemExpired
	case strings.EqualFold(scheme, "http"):
		return ProblemHTTP
	case now.Before(c.ValidFrom):
		return ProblemNotYetValid
	}
	return ""
}

// Text says what is wrong with the certificate of that id, and what to do about it.
func (p CertificateProblem) Text(certificateID string) string {
	subject := "the client certificate " + certificateID
	switch p {
	case ProblemExpired:
		return subject + " has expired, so nothing can be delivered: renew it"
	case ProblemNotYetValid:
		return subject + " is not valid yet, so the webhook will reject it: use another certificate until then"
	case ProblemHTTP:
		return subject + " cannot be presented to an http URL, so nothing can be delivered: use an https URL, or no certificate"
	}
	return subject + " cannot be used"
}

// Renewal is what replacing one client certificate by another would change, as of one moment.
type Renewal struct {
	Old, New Certificate
	// Profiles are those that use Old, in the order of their ids.
	Profiles []RenewedProfile
}

// RenewedProfile is a profile of a Renewal.
type RenewedProfile struct {
	ID      string
	Version uint64
	// URL is empty for a profile that is polled.
	URL string
	// Connection is the same for profiles that a connection test cannot tell apart.
	Connection [sha256.Size]byte
}

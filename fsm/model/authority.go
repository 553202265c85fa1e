package model

import (
	"strings"
	"time"
)

// Limits of the authorities of a profile. A bundle for all webhooks of a node is
// for --webhook-ca.
const (
	MaxCACertificates = 32
	MaxCABytes        = 64 << 10 // of all certificates of a profile, in DER form
)

// CACertificate is an authority that a profile trusts, beside those of the system
// and the node. Subject and ValidUntil are read from DER before it is stored: what
// a library makes of a certificate may differ between nodes.
type CACertificate struct {
	Subject    string    `json:"subject"`
	ValidUntil time.Time `json:"validUntil"`
	DER        []byte    `json:"der"`
}

// CAText names authorities for people.
func CAText(cas []CACertificate) string {
	names := make([]string, len(cas))
	for i, c := range cas {
		names[i] = c.Subject + ", valid until " + c.ValidUntil.UTC().Format(time.DateOnly)
	}
	return strings.Join(names, "; ")
}

// authorities records what is wrong with the authorities of a profile as they are
// stored.
func (v *Violations) authorities(at string, cas []CACertificate) {
	size := 0
	for _, c := range cas {
		size += len(c.DER)
		if len(c.DER) == 0 {
			v.Add(at, "must hold certificates")
			return
		}
	}
	switch {
	case len(cas) > MaxCACertificates:
		v.Add(at, "must contain at most %d certificates: include only the CAs of this webhook, or ask the operator to add them for all webhooks with --webhook-ca", MaxCACertificates)
	case size > MaxCABytes:
		v.Add(at, "must contain at most %d bytes of certificates in total (DER size)", MaxCABytes)
	}
}

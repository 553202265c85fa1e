package web

import (
	"cmp"
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
)

// NodeCertificate describes one of a node's own certificates. Words says when it expires or why it is
// rejected.
type NodeCertificate struct{ NodeID, Label, Words, Tone string }

// certificateUses maps each use of a node's certificate to its label.
var certificateUses = map[string]string{"peer": "Peer certificate", "peerAuthority": "Peer CA", "api": "API certificate"}

// FirstNodeCertificate returns the certificate that most needs attention: one that others reject, then
// one that expires soon, then the one that expires first. It returns nil if there is none.
func FirstNodeCertificate(now time.Time, h client.ClusterHealth) (found *NodeCertificate) {
	var first *client.CertificateHealth
	for _, n := range h.Nodes {
		for _, c := range n.Certificates {
			if first != nil && !earlier(c, *first) {
				continue
			}
			first = &c
			found = &NodeCertificate{NodeID: n.NodeID, Label: cmp.Or(certificateUses[c.Use], c.Use), Words: "expires in " + format.Duration(c.NotAfter.Sub(now)), Tone: "ok"}
			switch {
			case c.Problem != "":
				found.Words, found.Tone = c.Problem, "bad"
			case c.EndsSoon:
				found.Tone = "warn"
			}
		}
	}
	return found
}

// earlier reports whether a needs attention before b.
func earlier(a, b client.CertificateHealth) bool {
	rank := func(c client.CertificateHealth) int {
		return slices.Index([]bool{c.Problem != "", c.EndsSoon, true}, true)
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), a.NotAfter.Compare(b.NotAfter)) < 0
}

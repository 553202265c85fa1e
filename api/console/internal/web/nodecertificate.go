package web

import (
	"cmp"
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
)

// NodeCertificate is one of the certificates that nodes work with.
type NodeCertificate struct{ NodeID, Label, Words, Tone string }

// certificateUses are the labels of what nodes use certificates for.
var certificateUses = map[string]string{"peer": "Peer certificate", "peerAuthority": "Peer CA", "api": "API certificate"}

// FirstNodeCertificate finds the one that others refuse, or else the one that ends
// first; nil: there is none.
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

// earlier reports whether a needs a look before b.
func earlier(a, b client.CertificateHealth) bool {
	rank := func(c client.CertificateHealth) int {
		return slices.Index([]bool{c.Problem != "", c.EndsSoon, true}, true)
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), a.NotAfter.Compare(b.NotAfter)) < 0
}

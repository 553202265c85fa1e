package web

import (
	"testing"
	"time"

	"example.com/belfry/api/client"
)

// The status line names the certificate of a node that needs a look first.
func TestOverview_nodeCertificate(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC)
	cert := func(use string, days int, soon bool, problem string) client.CertificateHealth {
		return client.CertificateHealth{Use: use, NotAfter: now.AddDate(0, 0, days), EndsSoon: soon, Problem: problem}
	}
	fine, soon := cert("peer", 60, false, ""), cert("peerAuthority", 90, true, "")
	refused := cert("api", 100, false, "it lacks a name")
	for name, c := range map[string]struct {
		n1, n2 []client.CertificateHealth
		want   NodeCertificate
	}{
		"all fine":       {[]client.CertificateHealth{fine}, []client.CertificateHealth{cert("api", 50, false, "")}, NodeCertificate{"n2", "API certificate", "expires in 50 d 0 h", "ok"}},
		"one ends soon":  {[]client.CertificateHealth{fine, soon}, []client.CertificateHealth{fine}, NodeCertificate{"n1", "Peer CA", "expires in 90 d 0 h", "warn"}},
		"one is refused": {[]client.CertificateHealth{fine, soon}, []client.CertificateHealth{refused, soon}, NodeCertificate{"n2", "API certificate", "it lacks a name", "bad"}},
		"an unknown use": {[]client.CertificateHealth{cert("else", 1, true, "")}, nil, NodeCertificate{"n1", "else", "expires in 1 d 0 h", "warn"}},
		"without TLS":    {nil, nil, NodeCertificate{}},
	} {
		first := FirstNodeCertificate(now, client.ClusterHealth{Nodes: []client.NodeHealth{{NodeID: "n1", Certificates: c.n1}, {NodeID: "n2", Certificates: c.n2}}})
		got := NodeCertificate{}
		if first != nil {
			got = *first
		}
		if got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

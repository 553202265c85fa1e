package nodes_test

import (
	"regexp"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
)

// The status line names a node's certificate only when it is in trouble, so this page says when it expires.
func TestCluster_certificate(t *testing.T) {
	t.Parallel()
	h := fakeapi.HealthOfNodes([]client.Node{{NodeID: "n1", Live: true}})
	h.Nodes[0].Certificates = []client.CertificateHealth{{Use: "peer", NotAfter: fakeapi.Now.Add(60 * 24 * time.Hour)}}
	api := fakeapi.New().Set("GET /cluster/1/health", h).Set("GET /cluster/1/event-groups", fakeapi.TwoEventGroups())
	api.Set("GET /cluster/1/partitions", map[string]any{"partitions": []client.Partition{}})
	page := consoletest.Get(t, consoletest.New(t, api), "/cluster").Body.String()
	if !regexp.MustCompile(`data-label="Certificate">.*expires in 60 d.*Peer certificate`).MatchString(page) {
		t.Error(page)
	}
}

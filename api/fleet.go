package api

import (
	"context"
	"net/http"
	"slices"

	"example.com/belfry/fsm/model"
)

// GroupConfig and GroupEvents name what GET /cluster/1/digests sums up: the
// configuration, and pending deliveries with dead letters. GroupEvents is the
// first event group; each also goes by its model.EventGroupName.
const (
	GroupConfig = "config"
	GroupEvents = "events"
)

// Fleet asks all nodes of the cluster, and names those that did not answer.
// It works without a quorum.
type Fleet interface {
	// Health says how every node is.
	Health(ctx context.Context) ClusterHealth
	// Digests sums up the replicated state of a group (see
	// GroupConfig) on every node, or on one; "" is every. Nodes whose rows have
	// an equal index must have an equal digest.
	Digests(ctx context.Context, group, nodeID string) ClusterDigests
}

// fleetHandler serves the health and digests of all nodes.
type fleetHandler struct {
	cluster Cluster
	fleet   Fleet
}

func (h *fleetHandler) routes() []route {
	const admin = model.ScopeAdminCluster
	return requires(h.fleet, noFleet, []route{
		{method: http.MethodGet, path: "/cluster/1/health", scope: admin, noQuery: true, handle: h.showHealth},
		{method: http.MethodGet, path: "/cluster/1/digests", scope: admin, handle: h.listDigests},
	})
}

func (h *fleetHandler) showHealth(r *request) error {
	out := h.fleet.Health(r.ctx())
	out.Nodes, out.Unreachable = listOf(out.Nodes), listOf(out.Unreachable)
	for i := range out.Nodes {
		out.Nodes[i].Groups = listOf(out.Nodes[i].Groups)
	}
	return r.json(http.StatusOK, out)
}

func (h *fleetHandler) listDigests(r *request) error {
	p := r.strictQuery()
	group := choice(p, "group", stateNames()...)
	id := p.text("nodeId")
	if err := p.err(); err != nil {
		return err
	}
	if group == "" {
		group = GroupConfig
	}
	if id != "" && !knowsNode(h.cluster, id) {
		return errNoNode()
	}
	d := h.fleet.Digests(r.ctx(), group, id)
	return r.json(http.StatusOK, ClusterDigests{Digests: listOf(d.Digests), Unreachable: listOf(d.Unreachable)})
}

func knowsNode(c Cluster, id string) bool {
	return slices.ContainsFunc(c.Nodes(), func(n NodeStatus) bool { return n.NodeID == id })
}

func errNoNode() error { return model.Errorf(model.CodeNotFound, "there is no such node") }

const noFleet = "this node cannot query the other nodes yet: try again later"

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

func (s *Server) fleetRoutes() []route {
	const admin = model.ScopeAdminCluster
	return []route{
		{method: http.MethodGet, path: "/cluster/1/health", scope: admin, handle: s.showHealth},
		{method: http.MethodGet, path: "/cluster/1/digests", scope: admin, handle: s.listDigests},
	}
}

func (s *Server) fleet() (Fleet, error) {
	if s.o.Fleet == nil {
		return nil, model.Errorf(model.CodeUnavailable, "this node cannot query the other nodes yet: try again later")
	}
	return s.o.Fleet, nil
}

func (s *Server) showHealth(r *request) error {
	fleet, err := s.fleet()
	if err != nil {
		return err
	}
	if err := r.noQuery(); err != nil {
		return err
	}
	h := fleet.Health(r.ctx())
	h.Nodes, h.Unreachable = listOf(h.Nodes), listOf(h.Unreachable)
	for i := range h.Nodes {
		h.Nodes[i].Groups = listOf(h.Nodes[i].Groups)
	}
	return r.json(http.StatusOK, h)
}

func (s *Server) listDigests(r *request) error {
	fleet, err := s.fleet()
	if err != nil {
		return err
	}
	p := r.strictQuery()
	group := choice(p, "group", stateNames()...)
	id := p.text("nodeId")
	if err := p.err(); err != nil {
		return err
	}
	if group == "" {
		group = GroupConfig
	}
	if id != "" && !s.knowsNode(id) {
		return errNoNode()
	}
	d := fleet.Digests(r.ctx(), group, id)
	return r.json(http.StatusOK, ClusterDigests{listOf(d.Digests), listOf(d.Unreachable)})
}

func (s *Server) knowsNode(id string) bool {
	return slices.ContainsFunc(s.o.Cluster.Nodes(), func(n NodeStatus) bool { return n.NodeID == id })
}

func errNoNode() error { return model.Errorf(model.CodeNotFound, "there is no such node") }

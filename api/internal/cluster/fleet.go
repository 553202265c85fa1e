package cluster

import (
	"net/http"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// GroupConfig and GroupEvents name what GET /cluster/1/digests sums up: the
// configuration, and pending deliveries with dead letters. GroupEvents is the
// first event group; each also goes by its model.EventGroupName.
const (
	GroupConfig = "config"
	GroupEvents = "events"
)

// fleetHandler serves the health and digests of all nodes.
type fleetHandler struct {
	cluster rest.Cluster
	fleet   rest.Fleet
}

func (h *fleetHandler) routes() []rest.Route {
	const admin = model.ScopeAdminCluster
	return []rest.Route{
		{Method: http.MethodGet, Path: "/cluster/1/health", Scope: admin, NoQuery: true, Handle: h.showHealth},
		{Method: http.MethodGet, Path: "/cluster/1/digests", Scope: admin, Handle: h.listDigests},
	}
}

func (h *fleetHandler) showHealth(r *rest.Request) error {
	out := h.fleet.Health(r.Context())
	out.Nodes, out.Unreachable = rest.NonNil(out.Nodes), rest.NonNil(out.Unreachable)
	for i := range out.Nodes {
		out.Nodes[i].Groups = rest.NonNil(out.Nodes[i].Groups)
	}
	return r.JSON(http.StatusOK, out)
}

func (h *fleetHandler) listDigests(r *rest.Request) error {
	p := r.StrictQuery()
	group := rest.Choice(p, "group", stateNames()...)
	id := p.Text("nodeId")
	if err := p.Err(); err != nil {
		return err
	}
	if group == "" {
		group = GroupConfig
	}
	if id != "" && !knowsNode(h.cluster, id) {
		return errNoNode()
	}
	d := h.fleet.Digests(r.Context(), group, id)
	return r.JSON(http.StatusOK, client.Digests{Digests: rest.NonNil(d.Digests), Unreachable: rest.NonNil(d.Unreachable)})
}

func knowsNode(c rest.Cluster, id string) bool {
	return slices.ContainsFunc(c.Nodes(), func(n client.Node) bool { return n.NodeID == id })
}

func errNoNode() error { return model.Errorf(model.CodeNotFound, "there is no such node") }

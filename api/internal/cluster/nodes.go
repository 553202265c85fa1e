package cluster

import (
	"net/http"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const drainPath = "/cluster/1/nodes/{nodeId}/drain"

// clusterHandler serves nodes, partitions and leadership.
type clusterHandler struct{ cluster rest.Cluster }

func (h *clusterHandler) routes() []rest.Route {
	const admin = model.ScopeAdminCluster
	return []rest.Route{
		{Method: http.MethodGet, Path: "/cluster/1/nodes", Scope: admin, Handle: h.listNodes},
		{Method: http.MethodGet, Path: "/cluster/1/partitions", Scope: admin, Handle: h.listPartitions},
		{Method: http.MethodPost, Path: "/cluster/1/leader/transfer", Scope: admin, NoBody: true, Handle: h.transferLeader},
		{Method: http.MethodDelete, Path: "/cluster/1/nodes/{nodeId}", Scope: admin, Handle: h.removeNode},
		{Method: http.MethodPost, Path: drainPath, Scope: admin, NoBody: true, Handle: func(r *rest.Request) error { return h.setDraining(r, true) }},
		{Method: http.MethodDelete, Path: drainPath, Scope: admin, Handle: func(r *rest.Request) error { return h.setDraining(r, false) }},
	}
}

type (
	nodesOut struct {
		Nodes []client.Node `json:"nodes"`
	}
	partitionsOut struct {
		Partitions []client.Partition `json:"partitions"`
	}
)

// listNodes answers without a quorum too, like listPartitions.
func (h *clusterHandler) listNodes(r *rest.Request) error {
	r.ShowStaleness()
	return r.JSON(http.StatusOK, nodesOut{Nodes: rest.NonNil(h.cluster.Nodes())})
}

func (h *clusterHandler) listPartitions(r *rest.Request) error {
	r.ShowStaleness()
	return r.JSON(http.StatusOK, partitionsOut{Partitions: rest.NonNil(h.cluster.Partitions())})
}

// transferLeader moves leadership to a node of the cluster's choice. It
// answers when another node leads.
func (h *clusterHandler) transferLeader(r *rest.Request) error {
	ctx, cancel := r.WriteContext()
	defer cancel()
	if err := h.cluster.TransferLeadership(ctx); err != nil {
		return err
	}
	return r.NoContent()
}

func (h *clusterHandler) removeNode(r *rest.Request) error {
	id := r.Param("nodeId")
	if !knowsNode(h.cluster, id) {
		return errNoNode()
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	if err := h.cluster.RemoveNode(ctx, id); err != nil {
		return err
	}
	return r.NoContent()
}

// setDraining answers when the node has noted it. Its partitions move after
// that.
func (h *clusterHandler) setDraining(r *rest.Request, on bool) error {
	id := r.Param("nodeId")
	if !knowsNode(h.cluster, id) {
		return errNoNode()
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	if err := h.cluster.SetDraining(ctx, id, on); err != nil {
		return err
	}
	return r.NoContent()
}

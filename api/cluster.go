package api

import (
	"net/http"
	"strconv"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const drainPath = "/cluster/1/nodes/{nodeId}/drain"

// clusterHandler serves nodes, partitions and leadership.
type clusterHandler struct{ cluster Cluster }

func (h *clusterHandler) routes() []route {
	const admin = model.ScopeAdminCluster
	return []route{
		{method: http.MethodGet, path: "/cluster/1/nodes", scope: admin, handle: h.listNodes},
		{method: http.MethodGet, path: "/cluster/1/partitions", scope: admin, handle: h.listPartitions},
		{method: http.MethodPost, path: "/cluster/1/leader/transfer", scope: admin, noBody: true, handle: h.transferLeader},
		{method: http.MethodDelete, path: "/cluster/1/nodes/{nodeId}", scope: admin, handle: h.removeNode},
		{method: http.MethodPost, path: drainPath, scope: admin, noBody: true, handle: func(r *request) error { return h.setDraining(r, true) }},
		{method: http.MethodDelete, path: drainPath, scope: admin, handle: func(r *request) error { return h.setDraining(r, false) }},
	}
}

// staleUnknown is what is said of the age of an answer when there is no bound.
// A word and not a number or nothing, which a client may take for no age at all.
const staleUnknown = "unknown"

// showStaleness says how old what follows may be at most, in whole
// milliseconds, rounded up. It must come before the local state is read.
func (r *request) showStaleness() {
	said := staleUnknown
	if age, known := r.router.o.Cluster.StateAge(); known {
		ms := age.Milliseconds()
		if age%time.Millisecond > 0 {
			ms++
		}
		said = strconv.FormatInt(ms, 10)
	}
	r.header().Set(headerStaleness, said)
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
func (h *clusterHandler) listNodes(r *request) error {
	r.showStaleness()
	return r.json(http.StatusOK, nodesOut{Nodes: listOf(h.cluster.Nodes())})
}

func (h *clusterHandler) listPartitions(r *request) error {
	r.showStaleness()
	return r.json(http.StatusOK, partitionsOut{Partitions: listOf(h.cluster.Partitions())})
}

// listOf never gives null.
func listOf[T any](in []T) []T {
	if in == nil {
		return []T{}
	}
	return in
}

// transferLeader moves leadership to a node of the cluster's choice. It
// answers when another node leads.
func (h *clusterHandler) transferLeader(r *request) error {
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := h.cluster.TransferLeadership(ctx); err != nil {
		return err
	}
	return r.empty()
}

func (h *clusterHandler) removeNode(r *request) error {
	id := r.param("nodeId")
	if !knowsNode(h.cluster, id) {
		return errNoNode()
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := h.cluster.RemoveNode(ctx, id); err != nil {
		return err
	}
	return r.empty()
}

// setDraining answers when the node has noted it. Its partitions move after
// that.
func (h *clusterHandler) setDraining(r *request, on bool) error {
	id := r.param("nodeId")
	if !knowsNode(h.cluster, id) {
		return errNoNode()
	}
	ctx, cancel := r.writeCtx()
	defer cancel()
	if err := h.cluster.SetDraining(ctx, id, on); err != nil {
		return err
	}
	return r.empty()
}
